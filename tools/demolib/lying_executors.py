"""The demo's Byzantine executors: one in each site that has trusted nodes."""

import re

from demolib.cluster import TRUSTED_NODES, Cluster
from demolib.resp import Redis

ServerId = tuple[int, int]


class LyingExecutors:
    """The first executor of each such site runs `program`, whose service falsifies every result."""

    def __init__(self, cluster: Cluster, program: str) -> None:
        self._cluster = cluster
        self.programs: dict[ServerId, list[str]] = {
            (site, TRUSTED_NODES): [program]
            for site, local in enumerate(cluster.locals) if local == "trusted"}

    def names(self) -> list[str]:
        return [f"{site}.{server}" for site, server in self.programs]

    def accusations(self) -> list[str]:
        """The lines in which `steward status` calls a server faulty."""
        _, report = self._cluster.health()
        return [line for line in report["problems"] if " is faulty" in line]

    def are_named_by(self, accusations: list[str]) -> bool:
        """All of them, and nobody else."""
        return [re.findall(r"\((\d+\.\d+) at ", line)[0] for line in accusations] == self.names()

    def wrong_answers(self) -> list[int]:
        """How many answers the gateway of each of these sites has outvoted."""
        counts = []
        for site, _ in self.programs:
            with Redis("127.0.0.1", self._cluster.gateway_ports[site], timeout_s=30) as redis:
                info = redis.command("INFO", "steward")
            counts.append(int(re.findall(rb"steward_wrong_answers:(\d+)", info)[0]))
        return counts
