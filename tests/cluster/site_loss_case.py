"""What the tests of lost sites share: a cluster that `steward init` makes, and checks of a return."""

import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import free_ports

AMSTERDAM, BOSTON, CHENNAI = range(3)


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
        line = self.problem_with("cannot regain its vote by itself")
        group, verb, *arguments = re.findall("`steward (.*)`", line)[0].split()
        self.assertEqual(self.cluster.health()[1]["sites_to_readmit"], [BOSTON])
        said = self.cluster.follow(self.cluster.command(f"{group} {verb}", *arguments))
        self.assertIn("Site boston has caught up, and votes.", said)

    def refusal(self, *arguments: str, code: int = 3) -> Any:
        return self.cluster.ask("cluster readmit", "--site", "boston", *arguments, code=code)["error"]

    def check_that_it_counts(self, site: int, lost_next: int, count: int) -> None:
        """The site has every write, and is part of the only quorum that remains."""
        wait_for("status reports no problem", lambda: not self.cluster.health()[1]["problems"])
        self.cluster.kill_servers(self.servers(lost_next))
        self.assertEqual(self.count(site), count + 1)


def manual(page: str) -> str:
    return (Path(__file__).resolve().parents[2] / "docs" / page).read_text().replace("\\\n", "")
