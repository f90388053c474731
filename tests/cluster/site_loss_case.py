"""What the tests of lost sites share: a cluster that `steward init` makes, and checks of a return."""

import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for
from demolib.cluster import free_ports

AMSTERDAM, BOSTON, CHENNAI = range(3)
GONE_BOSTON = "gone --site boston"
READMIT_BOSTON = "cluster readmit --site boston"
SHORT_TIMEOUTS = ('view_change = "1s"', 'client_retry = "500ms"', 'link = "500ms"')


def is_served(port: int, *command: str) -> bool:
    """A gateway that serves nothing stays silent, or says that the cluster is down. Reads are
    local, because a linearizable one would fail already for lack of an order."""
    with Redis("127.0.0.1", port, timeout_s=3) as redis:
        redis.command("READONLY")
        try:
            redis.command(*command)
        except TimeoutError:
            return False
        except ReplyError as error:
            return not str(error).startswith("CLUSTERDOWN")
    return True


class InitCluster(ChangingCluster):
    """Its sites are of the protocol "pbft" or "trusted", and all settings are those of `init`."""

    def write_file(self) -> None:
        sites = []
        for number, name in enumerate(self.sites):
            ports = free_ports(self.servers_at(number))
            self.server_ports.update({(number, i): port for i, port in enumerate(ports)})
            hosts, voters = [f"127.0.0.1:{port}" for port in ports], self.voters_at(number)
            groups = [",".join(group) for group in (hosts[:voters], hosts[voters:]) if group]
            sites.append(f"--site={name}={'/'.join(groups)}")
        archives, root = self.directory / "archives", self.directory / "root"
        subprocess.run([self.steward, "init", "--out", archives, *sites], check=True,
                       capture_output=True, timeout=PATIENCE_S)
        for folder in root, self.keys, self.logs:
            folder.mkdir()
        for archive in archives.glob("*.tar"):
            subprocess.run(["tar", "-C", root, "--no-same-owner", "-xf", archive], check=True)
        shutil.move(root / "etc/steward/cluster.toml", self.file)
        shutil.move(root / "etc/steward/client-operator", self.keys)
        for home in (root / "var/lib/steward").iterdir():
            party = home.name.replace("gateway-", "client-gateway-").replace("trusted-", "server-")
            shutil.move(home / "keys", self.folder(party))

    def make_keys(self, *more: str) -> None:
        """They have come with the archives."""

    def start(self, programs: None = None) -> None:
        for site, name in enumerate(self.sites):
            for server in range(self.servers_at(site)):
                self.start_server(site, server)
            self.gateway_ports.append(self.start_gateway(site, f"gateway-{name}"))


class SiteLossCase(ClusterCase):
    cluster_type = ChangingCluster

    def servers(self, site: int) -> list[tuple[int, int]]:
        return [(site, server) for server in range(self.cluster.servers_at(site))]

    def count(self, site: int, times: int = 1) -> Any:
        wait_for("the gateway listens", lambda: self.listens(self.cluster.gateway_ports[site]))
        with self.redis(site) as redis:
            return [redis.command("INCR", "counter") for _ in range(times)][-1]

    def problem_with(self, words: str) -> str:
        def find() -> str:
            self.cluster.check_alive()
            return next((one for one in self.cluster.health()[1]["problems"] if words in one), "")

        line: str = wait_for(f"status says '{words}'", find)
        return line

    def problem_codes(self) -> set[str]:
        self.cluster.check_alive()
        return {one["code"] for one in self.cluster.health()[1]["problem_codes"]}

    def printed_commands(self) -> set[str]:
        self.cluster.check_alive()
        return set(re.findall("`steward (.*?)`", " ".join(self.cluster.health()[1]["problems"])))

    def wait_for_advice(self, *commands: str) -> str:
        """Waits until `status` prints one of these commands and no other, and returns it."""
        def advice() -> str:
            printed = self.printed_commands()
            return printed.pop() if len(printed) == 1 and printed <= set(commands) else ""

        command: str = wait_for(f"status prints only one of {commands}", advice)
        return command

    def follow_status(self, *commands: str) -> str:
        return self.cluster.follow(self.cluster.command(self.wait_for_advice(*commands)))

    def wait_healthy(self) -> None:
        wait_for("status reports no problem", lambda: not self.problem_codes())

    def expect_no_write(self, site: int) -> None:
        """The write may take effect later, so it has a key of its own."""
        self.assertFalse(is_served(self.cluster.gateway_ports[site], "SET", "probe", "written"))
        self.assertEqual(self.cluster.health()[0], 5)

    def copy_disks(self, site: int) -> None:
        """Copies the disks of running servers at one moment, as a snapshot of their volumes does."""
        for server in self.servers(site):
            self.cluster.pause_server(*server)
        for server in self.servers(site):
            shutil.copytree(self.cluster.data(*server), self.copy_of(*server))
        for server in self.servers(site):
            self.cluster.resume_server(*server)

    def copy_of(self, site: int, server: int) -> Path:
        return Path(self.directory / f"copy-{site}-{server}")

    def put_copies_back(self, site: int) -> None:
        self.lose_disks(site, self.cluster.servers_at(site))
        for server in self.servers(site):
            self.copy_of(*server).rename(self.cluster.data(*server))

    def count_in_new_cluster(self, verb: str, backup: Path) -> Any:
        """Loads the backup into a cluster with new keys, and increments the counter there."""
        new = ChangingCluster(self.cluster.steward, tempfile.mkdtemp(dir=self.directory), "paxos",
                              "single", 1, shaped=False)
        self.addCleanup(new.stop)
        new.write_file()
        new.make_keys()
        new.start()
        new.follow(new.command(verb, str(backup)))
        wait_for("its gateway listens", lambda: self.listens(new.gateway_ports[0]))
        with Redis("127.0.0.1", new.gateway_ports[0], timeout_s=PATIENCE_S) as redis:
            return redis.command("INCR", "counter")

    def lose_disks(self, site: int, disks: int) -> None:
        self.cluster.kill_servers(self.servers(site))
        for server in self.servers(site)[:disks]:
            self.cluster.wipe_server(*server)

    def start_site(self, site: int, *options: str) -> None:
        for server in self.servers(site):
            self.cluster.start_server(*server, more=options)

    def lose_with_keys(self, site: int) -> None:
        self.lose_disks(site, self.cluster.servers_at(site))
        for _, server in self.servers(site):
            shutil.rmtree(self.cluster.folder(f"server-{site}-{server}"))

    def run_printed_command(self) -> None:
        self.wait_for_advice(READMIT_BOSTON)
        # The advice is withdrawn while a restarted site of the quorum catches up.
        wait_for("JSON names the site",
                 lambda: self.cluster.health()[1]["sites_to_readmit"] == [BOSTON])
        self.assertIn("Site boston has caught up, and votes.", self.follow_status(READMIT_BOSTON))

    def bring_boston_back(self) -> None:
        """Restarted sites first need a statement, unless Boston has confirmed them in time."""
        while self.wait_for_advice(GONE_BOSTON, READMIT_BOSTON) == GONE_BOSTON:
            self.cluster.follow(self.cluster.command(GONE_BOSTON))
        self.run_printed_command()

    def refusal(self, *arguments: str, code: int = 3) -> Any:
        return self.cluster.ask("cluster readmit", "--site", "boston", *arguments, code=code)["error"]

    def check_that_it_counts(self, site: int, lost_next: int, count: int) -> None:
        """The site has every write, and is part of the only quorum that remains."""
        self.wait_healthy()
        wait_for("the gateway listens", lambda: self.listens(self.cluster.gateway_ports[site]))
        with self.redis(site) as redis:
            own = f"steward_site:{self.cluster.sites[site]}".encode()
            wait_for("the gateway uses its own site", lambda: own in redis.command("INFO", "steward"))
        self.cluster.kill_servers(self.servers(lost_next))
        self.assertEqual(self.count(site), count + 1)


def manual(page: str) -> str:
    return (Path(__file__).resolve().parents[2] / "docs" / page).read_text().replace("\\\n", "")
