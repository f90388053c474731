"""The processes of one cluster on this machine: made, started, looked at, broken, stopped."""

import ctypes
import functools
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path

SITE_NAMES = ["amsterdam", "boston", "chennai", "dakar"]
LATENCY_MS = 50
# Servers of a site that tolerates one fault, and sites of a cluster that tolerates one.
SERVERS = {"pbft": 4, "paxos": 3, "single": 1, "trusted": 6}
TRUSTED_NODES = 3  # the first servers of a trusted site; the others are its executors
SITES = {"pbft": 4, "paxos": 3, "steward": 3}
# Wide-area crossings that a client waits for, in the leader site and elsewhere. Of three sites two
# are a majority, so elsewhere the leader's proposal and the own site's accept are enough.
CROSSINGS = {"paxos": (2, 2), "pbft": (3, 4), "steward": (2, 2)}
OPERATOR = "operator"


class ClusterError(Exception):
    """Something that the demo cannot go on after; one sentence."""


class ServerStatus:
    """One server as `steward status --json` shows it."""

    def __init__(self, fields):
        self.id = (fields["site"], fields["server"])
        self.sequence = fields["sequence"]
        self.digest = fields["state_digest"]
        self.stable = fields["local_stable"]
        self.local_view = fields["local_view"]
        self.local_leader = fields["local_leader"]
        self.local_changing = fields["local_changing"]
        self.wide_view = fields["wide_view"]
        self.leader_site = fields["leader_site"]
        self.wide_changing = fields["wide_changing"]
        self.updates = fields["updates_executed"]
        self.rules = fields["rules"]
        self.resident_bytes = fields["resident_bytes"]
        self.counters = fields["counters"]
        self.share_epoch = fields["site_key"]["share_epoch"]
        self.own_share_epoch = fields["site_key"]["own_share_epoch"]
        self.evidence = fields["evidence"]
        self.silent = fields["silent"]
        self.site_silent = fields["site_silent"]
        self.peers = fields["peers"]
        self.transfer = fields["transfer"]
        self.records = fields.get("records")
        self.graph = fields.get("graph")  # where there is accountability

    def clock_reports(self):
        """How many this server has made since its start. Each is an update."""
        return self.counters.get("server.clock: reported", 0)

    def connected(self):
        """To all other servers, and its site to the other sites."""
        return all(peer["connected"] for peer in self.peers) and not self.site_silent


_reservations: list[socket.socket] = []


def _reserve(port: int) -> bool:
    """Claims a free port for as long as this process lives. The claim is a name in the abstract
    socket namespace, so it also keeps other clusters away while the port's server is down."""
    claim = socket.socket(socket.AF_UNIX)
    try:
        claim.bind(f"\0steward-port-{port}")
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", port))
    except OSError:
        claim.close()
        return False
    _reservations.append(claim)
    return True


def free_ports(count):
    """Ports that nobody listens on, and that no other cluster of these tools gets. None is of the
    range from which the kernel takes the ports of outgoing connections: while a server is down, such
    a connection could take its port. All lie above 10080, the highest port that browsers refuse."""
    end = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    candidates = range(10081, end if end > 12000 else 60000)
    ports = []
    while len(ports) < count:
        if _reserve(port := random.choice(candidates)):
            ports.append(port)
    return ports


def die_with_parent():
    """Runs in the child: SIGKILL when the demo is gone, whatever ended it (PR_SET_PDEATHSIG)."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)


def cpu_seconds_of(pid: int) -> float:
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    except OSError:
        return 0.0
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@functools.cache
def has_founding(steward: str) -> bool:
    """Releases before 0.6 lack the command, and their clusters need none."""
    usage = subprocess.run([steward, "cluster", "--help"], text=True, stdin=subprocess.DEVNULL,
                           capture_output=True, check=False).stdout
    return re.search(r"^\s+found\b", usage, re.MULTILINE) is not None


class Cluster:
    """Everything is started as its own process group and stopped by stop(), which never fails.
    A new cluster is founded as soon as all its voters run, unless `needs_founding` is cleared."""

    needs_founding = True
    gateway_options: tuple[str, ...] = ()  # of the gateways that start_site starts

    def __init__(self, steward, directory, wide, local, sites=None, shaped=True, ordering=(),
                 crypto=(), timeouts=(), topology=(), top=()):
        """`local`: one protocol for all sites, or "pbft+single+…" for one after the other, and
        again. `sites`: how many, when not as many as tolerate one that is lost. `ordering`, `crypto`,
        `timeouts`, `topology`: lines of those sections of the cluster file; the last one replaces
        what `shaped` stands for. `top`: lines before all sections."""
        self.steward = str(Path(steward).resolve())
        self.directory = Path(directory)
        self.wide = wide
        self.local = local
        self.sites = SITE_NAMES[:sites or SITES[wide]]
        self.shaped = shaped
        self.ordering = ordering
        self.crypto = crypto
        self.timeouts = timeouts
        self.topology = topology
        self.top = top
        locals_in_turn = local.split("+")
        self.locals = [locals_in_turn[site % len(locals_in_turn)] for site in range(len(self.sites))]
        self.file = self.directory / "cluster.toml"
        self.keys = self.directory / "keys"
        self.logs = self.directory / "logs"
        self.environment = None  # of servers and gateways, if it differs from this process's
        self.gateway_ports = []
        self.server_ports = {}
        self._processes = {}
        self._expected_dead = set()
        self._has_started = set()
        self._cpu_of_dead_s = 0.0

    def servers_at(self, site):
        """How many."""
        return SERVERS[self.locals[site]]

    def voters_at(self, site):
        """How many of them order updates: all but the executors."""
        return TRUSTED_NODES if self.locals[site] == "trusted" else self.servers_at(site)

    def voters(self) -> list[tuple[int, int]]:
        return [(site, server) for site in range(len(self.sites))
                for server in range(self.voters_at(site))]

    def is_trusted_node(self, site, server):
        return self.locals[site] == "trusted" and server < TRUSTED_NODES

    def trusted_program(self):
        return str(Path(self.steward).with_name("steward-trusted"))

    def name(self):
        """As the files in examples/ are named."""
        if "+" in self.local:
            return f"{self.wide}-mixed-{len(self.sites)}"
        if self.local == "single":
            return f"flat-{self.wide}-{len(self.sites)}"
        form = f"{len(self.sites)}x{self.voters_at(0)}"
        return f"steward-{form}" if self.wide == "steward" else f"{self.wide}-{self.local}-{form}"

    def write_file(self):
        ports = free_ports(sum(SERVERS[one] + 1 for one in self.locals))
        site_faults = 1 if len(self.sites) >= SITES[self.wide] else 0
        lines = [f'name = "{self.name()}"', f'wide = "{self.wide}"',
                 f"site_faults = {site_faults}", *self.top]
        if self.shaped and not self.topology:
            lines.append('topology = "symmetric-50ms-10mbps"')
        for number, site in enumerate(self.sites):
            local = self.locals[number]
            servers = [ports.pop() for _ in range(self.servers_at(number))]
            self.server_ports.update({(number, i): port for i, port in enumerate(servers)})
            self.gateway_ports.append(ports.pop())
            faults = 0 if local == "single" else 1
            addresses = [f"127.0.0.1:{port}" for port in servers]
            voters = self.voters_at(number)
            lines += ["", "[[site]]", f'name = "{site}"', f'protocol = "{local}"',
                      f"faults = {faults}", f"servers = {json.dumps(addresses[:voters])}",
                      f"gateway_port = {self.gateway_ports[-1]}"]
            if addresses[voters:]:
                lines += ["executor_faults = 1", f"executors = {json.dumps(addresses[voters:])}"]
        for section, keys in (("crypto", self.crypto), ("ordering", self.ordering),
                              ("timeouts", self.timeouts), ("topology", self.topology)):
            if keys:
                lines += ["", f"[{section}]", *keys]
        self.file.write_text("\n".join(lines) + "\n")
        self.logs.mkdir()

    def make_keys(self, *more):
        self._run("keygen", "--out", str(self.keys), *more, timeout_s=300)

    def folder(self, party, keys=None):
        """The folder of keys of "server-S-I" or "client-NAME"."""
        return (keys or self.keys) / party

    def start(self, programs=None):
        """`programs`: what to start in place of `steward server`, for some servers."""
        for site in range(len(self.sites)):
            self.start_site(site, programs)

    def start_site(self, site, programs=None):
        """Starts its servers and its gateway."""
        for server in range(self.servers_at(site)):
            self.start_server(site, server, (programs or {}).get((site, server), ()))
        name = f"gateway-{self.sites[site]}"
        self._spawn(name, "gateway", "--keys", str(self.folder(f"client-{name}")), "--site",
                    str(site), "--client", name, *self.gateway_options)

    def start_server(self, site, server, program=(), keys=None, more=()):
        """Also again, on the same data. `keys`: of another ceremony. `more`: arguments."""
        name = f"server-{site}.{server}"
        if not program and self.is_trusted_node(site, server):
            program = [self.trusted_program()]
        if self.needs_founding and not self._is_new(site, server):
            self.needs_founding = False
        self._spawn(name, "server", "--keys", str(self.folder(f"server-{site}-{server}", keys)),
                    "--site", str(site), "--server", str(server), "--data",
                    str(self.data(site, server)), *more, program=program)
        self._expected_dead.discard(name)
        self._has_started.add((site, server))
        if self.needs_founding and self._has_started & set(self.live_servers()) >= set(self.voters()):
            self.found()

    def _is_new(self, site: int, server: int) -> bool:
        """Whether nothing shows, before this server's start, that the cluster has run before."""
        has_old_data = (site, server) not in self._has_started and any(self.data(site, server).glob("*"))
        files = [self.file.with_suffix(".chain"), *self.founding_records()]
        return has_founding(self.steward) and not has_old_data and not any(map(Path.exists, files))

    def founding_records(self) -> list[Path]:
        return [self.file.with_suffix(".founded"), self.folder(f"client-{OPERATOR}") / "cluster.founded"]

    def found(self, *more: str) -> str:
        """Runs `steward cluster found`, and returns what it says once the servers are admitted."""
        self.needs_founding = False
        command = [self.steward, "cluster", "found", "--cluster", str(self.file), *self._operator(),
                   *(() if "--timeout" in more else ("--timeout", "120")), *more]
        with subprocess.Popen(command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as process:
            try:
                while True:
                    try:
                        said, remarks = process.communicate(timeout=1)
                        break
                    except subprocess.TimeoutExpired:
                        self.check_alive()
            finally:
                process.kill()
        if process.returncode != 0:
            raise ClusterError(f"steward cluster found ended with code {process.returncode}: "
                               f"{remarks.strip()}")
        return said

    def start_gateway(self, site, client, *more):
        """One more, with the key of this client and more arguments; its port."""
        port = free_ports(1)[0]
        self._spawn(f"gateway-of-{client}", "gateway", "--keys",
                    str(self.folder(f"client-{client}")), "--site", str(site), "--client", client,
                    "--port", str(port), *more)
        return port

    def kill_gateway(self, client: str) -> None:
        """Kills one that start_gateway has started."""
        process = self._processes.pop(f"gateway-of-{client}")
        self._signal(process, signal.SIGKILL)
        process.wait()

    def start_dashboard(self) -> int:
        """Returns its port."""
        port: int = free_ports(1)[0]
        self._spawn("dashboard", "dashboard", *self._operator(), "--port", str(port))
        return port

    def dashboard_pid(self) -> int:
        return self._processes["dashboard"].pid

    def data(self, site, server):
        return self.directory / "data" / f"{site}.{server}"

    def status(self):
        """The servers that answer, by id."""
        _, report = self.health()
        try:
            return {one.id: one for one in
                    (ServerStatus(fields) for fields in report["servers"] if fields["reachable"])}
        except (KeyError, TypeError) as error:
            raise ClusterError(f"steward status --json lacks something: {error!r}") from error

    def health(self):
        """The exit code of `steward status --json`, and all that it says."""
        result = self._run("status", *self._operator(), "--json", timeout_s=20, accept=(0, 2, 5))
        try:
            return result.returncode, json.loads(result.stdout)
        except ValueError as error:
            raise ClusterError(f"steward status --json answered what makes no sense: {error!r} in "
                               f"{result.stdout[:200]!r}") from error

    def member(self, site: int, server: int) -> dict:
        """What `steward status --json` says of the server that has this number now."""
        return next(one for one in self.health()[1]["servers"]
                    if (one["site"], one["server"]) == (site, server))

    def label(self, site: int, server: int) -> str:
        """How messages name that server."""
        return "{name} ({site}.{server} at {address})".format(**self.member(site, server))

    def refresh_keys(self, site, *more):
        """Has the servers of the site renew their key shares; what the command said."""
        return self._run("keys refresh", *self._operator(), "--site", str(site), *more,
                         timeout_s=120).stdout

    def rules(self, *more):
        """What `steward rules` says."""
        return self._run("rules", *self._operator(), *more, timeout_s=120).stdout

    def maxmemory(self, *size, client=OPERATOR):
        """What `steward maxmemory` says."""
        return self._run("maxmemory", "--keys", str(self.folder(f"client-{client}")),
                         "--client", client, *size, timeout_s=120).stdout

    def budget(self, *factor: str, client: str = OPERATOR) -> str:
        """What `steward budget` says."""
        return self._run("budget", "--keys", str(self.folder(f"client-{client}")),
                         "--client", client, *factor, timeout_s=120).stdout

    def scripts(self, *options: str, client: str = OPERATOR) -> str:
        """What `steward scripts` says."""
        return self._run("scripts", "--keys", str(self.folder(f"client-{client}")),
                         "--client", client, *options, timeout_s=120).stdout

    def set_rule(self, kind: str, name: str, words: str) -> None:
        """`kind` is "--user" or "--key"."""
        self._run("acl set", *self._operator(), kind, name, "--", *words.split(), timeout_s=120)

    def backup(self, *more, site=0):
        """What `steward backup` writes."""
        return subprocess.run([self.steward, "backup", "--cluster", str(self.file),
                               *self._operator(), "--site", str(site), *more],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, timeout=120,
                              check=True).stdout

    def graph(self, verb, *arguments):
        """Of `steward graph`, what a verb that asks the cluster says."""
        return self._run(f"graph {verb}", *self._operator(), *arguments, timeout_s=120).stdout

    def live_servers(self):
        return [(site, server) for site in range(len(self.sites))
                for server in range(self.servers_at(site))
                if f"server-{site}.{server}" not in self._expected_dead]

    def kill_server(self, site, server):
        self.kill_servers([(site, server)])

    def kill_servers(self, servers):
        """All before the first is waited for."""
        names = [f"server-{site}.{server}" for site, server in servers]
        self._expected_dead.update(names)
        for name in names:
            self._cpu_of_dead_s += cpu_seconds_of(self._processes[name].pid)
            self._signal(self._processes[name], signal.SIGKILL)
        for name in names:
            self._processes[name].wait()

    def stop_server(self, site, server):
        """As an operator does it; the exit code."""
        name = f"server-{site}.{server}"
        self._expected_dead.add(name)
        self._signal(self._processes[name], signal.SIGTERM)
        return self._processes[name].wait(timeout=60)

    def expect_end_of_server(self, site, server):
        """Returns its process, which may now end by itself."""
        name = f"server-{site}.{server}"
        self._expected_dead.add(name)
        return self._processes[name]

    def pause_server(self, site, server):
        """It is there and does nothing until it is resumed."""
        self._signal(self._processes[f"server-{site}.{server}"], signal.SIGSTOP)

    def resume_server(self, site, server):
        self._signal(self._processes[f"server-{site}.{server}"], signal.SIGCONT)

    def wipe_server(self, site, server):
        """Of one that is not running: all that it remembers."""
        shutil.rmtree(self.data(site, server))

    def leaders(self):
        """For each site (view, index) of who leads it, as most of its servers say; None while they
        change. Asked for all at once, as servers that are down are waited for."""
        servers = self.status()
        out = []
        for site in range(len(self.sites)):
            said = [(one.local_view, one.local_leader) for (of, index), one in servers.items()
                    if of == site and index < self.voters_at(site) and not one.local_changing]
            most = max(said, key=said.count, default=None)
            out.append(most if said.count(most) > self.voters_at(site) // 2 else None)
        return out

    def ended(self, site, server):
        """The exit code of a server that ended by itself, which is then expected; else None."""
        name = f"server-{site}.{server}"
        code = self._processes[name].poll()
        if code is not None:
            self._expected_dead.add(name)
        return code

    def log(self, site, server):
        """What a server said."""
        return (self.logs / f"server-{site}.{server}.log").read_text(errors="replace")

    def cut(self, site, heal=False):
        self._run("cut", *self._operator(), "--site", str(site), *(["--heal"] if heal else []),
                  timeout_s=20)

    def run_as(self, client, verb, *arguments, timeout_s=20):
        return self._run(verb, "--keys", str(self.folder(f"client-{client}")), "--client", client,
                         *arguments, timeout_s=timeout_s).stdout

    def check_alive(self):
        """Raises when a process ended that nobody ended."""
        for name, process in self._processes.items():
            if process.poll() is not None and name not in self._expected_dead:
                raise ClusterError(f"{name} ended by itself with code {process.returncode}: "
                                   f"{self._last_line(name)}")

    def cpu_seconds(self):
        """What all processes have used so far, the dead ones included."""
        return self._cpu_of_dead_s + sum(cpu_seconds_of(process.pid)
                                         for process in self._processes.values()
                                         if process.poll() is None)

    def pid(self, site: int, server: int) -> int:
        return self._processes[f"server-{site}.{server}"].pid

    def pids(self) -> list[int]:
        """Of all running processes, gateways included."""
        return [process.pid for process in self._processes.values() if process.poll() is None]

    def server_cpu_seconds(self, site: int, server: int) -> float:
        return cpu_seconds_of(self.pid(site, server))

    def stop(self):
        running = [one for one in self._processes.values() if one.poll() is None]
        for process in running:
            self._signal(process, signal.SIGTERM)
        deadline = time.monotonic() + 5
        for process in running:
            try:
                process.wait(timeout=max(0.0, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                pass
            # The whole group, so that nothing that a process started outlives it.
            self._signal(process, signal.SIGKILL)
            process.wait()
        self._processes.clear()

    @staticmethod
    def _signal(process, number):
        try:
            os.killpg(process.pid, number)
        except ProcessLookupError:
            pass

    def _last_line(self, name):
        lines = (self.logs / f"{name}.log").read_text(errors="replace").splitlines()
        return lines[-1] if lines else "(it said nothing)"

    def _operator(self):
        return ["--keys", str(self.folder(f"client-{OPERATOR}")), "--client", OPERATOR]

    def _spawn(self, name, verb, *arguments, program=()):
        command = [self.steward, verb, "--cluster", str(self.file)]
        if program:
            command[:2] = program
        with open(self.logs / f"{name}.log", "ab") as log:
            self._processes[name] = subprocess.Popen(
                [*command, *arguments], stdin=subprocess.DEVNULL, stdout=log, env=self.environment,
                stderr=subprocess.STDOUT, start_new_session=True, preexec_fn=die_with_parent)

    def _run(self, verb, *arguments, timeout_s, accept=(0,)):
        """A verb that ends. It is in our process group, so Ctrl-C reaches it."""
        command = [self.steward, *verb.split(), "--cluster", str(self.file), *arguments]
        try:
            result = subprocess.run(command, text=True, stdin=subprocess.DEVNULL,
                                    capture_output=True, timeout=timeout_s, check=False)
        except subprocess.TimeoutExpired as error:
            raise ClusterError(f"steward {verb} took longer than {timeout_s} s") from error
        if result.returncode not in accept:
            said = (result.stderr or result.stdout).strip() or "(it said nothing)"
            raise ClusterError(f"steward {verb} ended with code {result.returncode}: {said}")
        return result
