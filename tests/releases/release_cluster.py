"""A cluster that the programs of several releases run, and whose files can be archived."""

import json
import os
import re
import signal
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any, Optional

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tests" / "cluster")]

from changing_cluster import ChangingCluster  # type: ignore[import]  # noqa: E402
from cluster_case import PATIENCE_S, Writer, wait_for  # type: ignore[import]  # noqa: E402
from demolib.cluster import ClusterError, free_ports  # noqa: E402
from demolib.resp import Redis, ReplyError  # noqa: E402

FIXTURES = Path(__file__).resolve().parent / "fixtures"
OWN_NETWORK = "STEWARD_TEST_HAS_OWN_NETWORK"

Json = dict[str, Any]
ServerId = tuple[int, int]


class ReleaseCluster(ChangingCluster):  # type: ignore[misc]
    """Subcommands and new processes use the program `steward`, which a test may replace."""

    @classmethod
    def unpack(cls, steward: str, archive: Path, directory: Path) -> tuple["ReleaseCluster", Json]:
        """The cluster that pack() archived, not started, and its record. It gets free ports unless
        operators have signed its ports, in a chain file or in a pending change."""
        with tarfile.open(archive) as tar:
            tar.extractall(directory)
        record = json.loads((directory / "record.json").read_text())
        cluster = cls(steward, directory, record["wide"], record["local"], record["sites"],
                      shaped=False)
        cluster.logs.mkdir()
        if not any(directory.rglob("cluster.chain")) and "pending" not in record:
            cluster._move_to_free_ports()
        ports = re.findall(r"gateway_port = (\d+)", cluster.file.read_text())
        cluster.gateway_ports = [int(one) for one in ports]
        return cluster, record

    def pack(self, archive: Path, record: Json) -> None:
        """Archives the files of a stopped cluster, and `record` with them."""
        shape = {"wide": self.wide, "local": self.local, "sites": len(self.sites)}
        (self.directory / "record.json").write_text(json.dumps(shape | record, indent=1) + "\n")

        def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
            member.uid = member.gid = 0
            member.uname = member.gname = ""
            return member

        # The dictionary of this preset reaches from the files of one server to those of the next.
        with tarfile.open(archive, "w:xz", preset=9) as tar:
            for name in ("record.json", "cluster.toml", "cluster.chain", "keys", "data", "snapshot",
                         "backup.resp", "rules.acl"):
                if (self.directory / name).exists():
                    tar.add(self.directory / name, name, filter=without_owner)

    def _move_to_free_ports(self) -> None:
        """Changes the ports in the cluster file, and leaves the rest as the release read it."""
        port = re.compile(r"(127\.0\.0\.1:|gateway_port = )\d+")
        text = self.file.read_text()
        ports = free_ports(len(port.findall(text)))
        text = port.sub(lambda match: f"{match[1]}{ports.pop()}", text)
        self.file.write_text(text)

    def all_servers(self) -> list[ServerId]:
        return [one for site in range(len(self.sites)) for one in self.servers_of(site)]

    def servers_of(self, site: int) -> list[ServerId]:
        return [(site, server) for server in range(self.servers_at(site))]

    def holders(self) -> list[ServerId]:
        """All servers but the trusted nodes, which hold no state."""
        return [one for one in self.all_servers() if not self.is_trusted_node(*one)]

    def live_servers(self) -> list[ServerId]:
        """Servers that were never started are left out too."""
        return [(site, server) for site, server in super().live_servers()
                if f"server-{site}.{server}" in self._processes]

    def start_servers(self, servers: Optional[list[ServerId]] = None) -> None:
        for server in self.all_servers() if servers is None else servers:
            self.start_server(*server)

    def start_gateways(self) -> None:
        """Starts the gateway of each site."""
        for site in range(len(self.sites)):
            self.start_site_gateway(site)

    def start_site_gateway(self, site: int) -> None:
        client = f"gateway-{self.sites[site]}"
        self.start_gateway_of(client, site, self.gateway_ports[site])

    def start_gateway_of(self, client: str, site: int, port: int) -> None:
        """Starts a gateway with the key of `client`, and returns when it listens."""
        self._spawn(client, "gateway", "--keys", str(self.folder(f"client-{client}")),
                    "--site", str(site), "--client", client, "--port", str(port))
        self._expected_dead.discard(client)

        def listens() -> bool:
            self.check_alive()
            try:
                connect(port).close()
            except OSError:
                return False
            return True

        wait_for(f"the gateway of {client} listens", listens)

    def stop_gateway_of(self, client: str, how: signal.Signals = signal.SIGTERM) -> int:
        """Returns the exit code."""
        self._expected_dead.add(client)
        self._signal(self._processes[client], how)
        return self._processes[client].wait(timeout=PATIENCE_S)

    def kill_processes(self, names: Optional[list[str]] = None) -> None:
        """By default, this kills all servers and gateways."""
        names = list(self._processes) if names is None else names
        self._expected_dead.update(names)
        running = [self._processes[name] for name in names if self._processes[name].poll() is None]
        for process in running:
            self._signal(process, signal.SIGKILL)
        for process in running:
            process.wait()

    def declare_gone(self, waiting: list[ServerId], site: int, server: Optional[int] = None) -> None:
        """Runs `steward gone` for a site or one of its servers. The statement counts only for the
        servers that wait already, so this first waits until `waiting` await nobody else."""
        kind, awaited = ("sites", site) if server is None else ("servers", server)

        def all_wait() -> bool:
            reports = self.reports()
            return all(one in reports and reports[one]["waits_for"][kind] == [awaited]
                       for one in waiting)

        wait_for(f"{waiting} wait for the {kind} [{awaited}]", all_wait)
        self.run_as("operator", "gone", f"--site={site}",
                    *([] if server is None else [f"--server={server}"]))

    def stored_commands(self, site: int, server: int) -> bytes:
        """What `steward backup --data` finds in the directory of a stopped server."""
        copy = self.logs / "stored.resp"
        self.run_as("operator", "backup", "--data", str(self.data(site, server)), "--out", str(copy),
                    timeout_s=PATIENCE_S)
        return Path(copy).read_bytes()

    def reports(self) -> dict[ServerId, Json]:
        """What `steward status --json` says of each server that answers. Unlike status(), this
        expects no field that the first release lacked."""
        self.check_alive()
        return {(one["site"], one["server"]): one
                for one in self.health()[1]["servers"] if one["reachable"]}

    def wait_connected(self) -> None:
        """Waits until all servers run, are connected to each other, and take part."""
        def connected() -> bool:
            reports = self.reports()
            return set(reports) == set(self.live_servers()) and all(
                all(peer["connected"] for peer in one["peers"])
                and not one["silent"] and not one.get("site_silent") for one in reports.values())

        wait_for("all servers are connected", connected)

    def wait_equal(self, sequence: int = 0) -> dict[ServerId, Json]:
        """Waits until all running servers have the same state, at `sequence` or later, and returns
        their reports. Trusted nodes hold no state, and are left out."""
        states: dict[ServerId, tuple[Any, ...]] = {}

        def equal() -> Optional[dict[ServerId, Json]]:
            reports = {server: one for server, one in self.reports().items()
                       if not self.is_trusted_node(*server)}
            holders = set(self.holders()) & set(self.live_servers())
            states.clear()
            for server, one in reports.items():
                states[server] = (one["sequence"], one["state_digest"], one["updates_executed"],
                                  one.get("graph", {}).get("digest"))
            if set(reports) != holders or len(set(states.values())) != 1:
                return None
            return reports if all(one["sequence"] >= sequence for one in reports.values()) else None

        try:
            return wait_for(f"all servers have the same digest at sequence {sequence} or later",
                            equal)
        except AssertionError as error:
            error.add_note("\n".join(f"{server}: {state}" for server, state in states.items()))
            raise

    def wait_upgraded(self) -> None:
        """Waits until all running servers have raised the cluster version to that of `steward`, and
        have moved their data to records."""
        def upgraded() -> bool:
            reports = self.reports()
            if set(reports) != set(self.live_servers()):
                return False
            newest = int(re.findall(r"the newest are (\d+)", self.rules())[0])
            return all(one["rules"] == newest and not one["unmoved_bytes"]
                       for one in reports.values())

        wait_for("all running servers are upgraded", upgraded)


def enter_own_network() -> None:
    """Runs this script again in a network namespace, for a cluster whose ports cannot be changed."""
    if OWN_NETWORK not in os.environ:
        os.environ[OWN_NETWORK] = "yes"
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, "-B", *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def connect(port: int, user: Optional[str] = None) -> Redis:
    """A connection to a gateway. The Accountability Graph tells its users apart by `user`."""
    redis = Redis("127.0.0.1", port, timeout_s=PATIENCE_S)
    if user:
        redis.command("CLIENT", "SETNAME", user)
    return redis


__all__ = ["ClusterError", "FIXTURES", "Json", "PATIENCE_S", "ROOT", "Redis", "ReleaseCluster",
           "ReplyError", "ServerId", "Writer", "connect", "enter_own_network", "free_ports",
           "wait_for"]
