"""Every change in docs/changing.md works, in the order of the page, on a fresh cluster."""

import collections
import re
import shlex
import subprocess
import unittest
from pathlib import Path

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase

PAGE = Path(__file__).resolve().parents[2] / "docs" / "changing.md"
EXAMPLE_SERVER = "east-3fa9c1d2"


def commands_by_heading():
    sections = re.split(r"^## (.*)\n", PAGE.read_text().replace("\\\n", ""), flags=re.MULTILINE)
    return {heading: re.findall(r"^    (steward (?:cluster|client|keys) .*)", text, re.MULTILINE)
            for heading, text in zip(sections[1::2], sections[2::2])}


class Recipes(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"

    def setUp(self):
        self.addresses = collections.defaultdict(new_address)

    def run_line(self, line, client="operator"):
        """The page's addresses become free ports, and its server the last one of the first site."""
        if EXAMPLE_SERVER in line:
            servers = self.cluster.ask("cluster show")["sites"][0]["servers"]
            line = line.replace(EXAMPLE_SERVER, servers[-1]["name"])
        line = re.sub(r"\d+\.\d+\.\d+\.\d+:\d+", lambda found: self.addresses[found[0]], line)
        _, group, verb, *arguments = shlex.split(line.replace("east", "amsterdam"), comments=True)
        return self.cluster.follow(self.cluster.command(f"{group} {verb}", *arguments, client=client))

    def finish_interrupted_changes(self, show, resume, withdraw):
        self.run_line("steward cluster set timeouts.fair=30s --no-wait")
        self.assertIn("It waits for:", self.run_line(show))
        self.assertIn("is withdrawn", self.run_line(withdraw))
        self.run_line("steward cluster set timeouts.fair=40s --no-wait")
        return self.run_line(resume)

    def replace_with_own_key(self, make, replace):
        cluster = self.cluster
        make = make.replace("DIRECTORY_WITH_CLUSTER_PUB", str(cluster.folder("client-operator")))
        made = subprocess.run([cluster.steward, *make.split()[1:]], cwd=self.directory, text=True,
                              stdout=subprocess.PIPE, check=True, timeout=PATIENCE_S).stdout
        cluster.stop_server(0, 2)
        cluster.start_joining(self.directory / "server-0-2", cluster.server_ports[0, 2], "0", "2")
        return self.run_line(replace.replace("KEY", re.findall("[0-9a-f]{64}", made)[-1]))

    def test_each_recipe(self):
        recipes = commands_by_heading()
        for heading in "The chain file", "Upgrade a cluster", "Releases and cluster versions":
            self.assertEqual(recipes.pop(heading), [])
        said = self.finish_interrupted_changes(*recipes.pop("What every change does"))
        said += self.replace_with_own_key(*recipes.pop("Keys"))
        for heading, lines in recipes.items():
            self.assertTrue(lines, heading)
            for line in lines:
                said += self.run_line(line)
            with self.redis() as redis:
                self.assertEqual(redis.command("SET", heading, "done"), b"OK")

        pending = self.run_line("steward cluster set timeouts.fair=20s")
        self.assertIn("1 of 2 operators", pending)
        for guess in (), ("--approve=0000",):
            refused = self.cluster.ask("cluster resume", *guess, client="second", code=3)
            self.assertIn("give --approve", refused["error"])
        said += self.run_line(re.findall("`(steward cluster resume.*)`", pending)[0], client="second")
        self.cluster.wait_settled(said.count("is in force."))


if __name__ == "__main__":
    unittest.main()
