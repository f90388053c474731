"""A site with many gateways, or with many clients of one process that stand in for them."""

import os
import resource
import subprocess
from pathlib import Path

from cluster_case import PATIENCE_S, Cluster, ClusterCase, wait_for
from demolib.cluster import die_with_parent, free_ports

GATEWAY = "gateway-amsterdam"


class CrowdedCluster(Cluster):
    def add_gateway(self, name, client=GATEWAY):
        """Starts one under a name of its own, and returns its port and process."""
        port = free_ports(1)[0]
        self._spawn(name, "gateway", "--keys", str(self.folder(f"client-{client}")), "--site", "0",
                    "--client", client, "--port", str(port))
        return port, self._processes[name]

    def log_of(self, name):
        return (self.logs / f"{name}.log").read_text()


class CrowdCase(ClusterCase):
    cluster_type = CrowdedCluster
    sites = 1

    def start_crowd(self, count, *clients, deadline_s=PATIENCE_S):
        """Starts `count` clients for each key, and returns the outcomes of their writes."""
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        log = self.directory / f"{self.id()}.log"
        with log.open("w") as output:
            crowd = subprocess.Popen(
                [os.environ["MANY_CLIENTS"], self.cluster.file, self.cluster.keys, str(deadline_s),
                 str(count), *clients], stdout=output, stderr=output, preexec_fn=die_with_parent)
        self.addCleanup(crowd.wait)
        self.addCleanup(crowd.kill)

        def outcomes():
            lines = log.read_text().split("\n")[:-1]
            self.assertIsNone(crowd.poll(), lines[-1:])
            found = [line.removeprefix("outcome: ") for line in lines if line.startswith("outcome: ")]
            return len(found) == count * len(clients) and found
        return wait_for("every client has an outcome", outcomes, 4 * PATIENCE_S)

    def counters(self, name):
        return [one.counters.get(name, 0) for one in self.cluster.status().values()]

    def open_files(self):
        return len(list(Path(f"/proc/{self.cluster.pid(0, 0)}/fd").iterdir()))
