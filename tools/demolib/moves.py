"""The demo's gateways move to another site while their own cannot order, and return."""

import re
import time

from demolib.cluster import Cluster
from demolib.resp import Redis
from demolib.screen import Screen

INTERVAL_S = 1


class Moves:
    def __init__(self, cluster: Cluster, screen: Screen) -> None:
        self._cluster = cluster
        self._screen = screen
        self._used = {site: site for site in cluster.sites}  # by the gateway's own site
        self._next_look = 0.0

    def report(self) -> None:
        """Prints the moves since the last call. It may be called often."""
        if time.monotonic() < self._next_look:
            return
        self._next_look = time.monotonic() + INTERVAL_S
        for home, port in zip(self._cluster.sites, self._cluster.gateway_ports):
            with Redis("127.0.0.1", port, timeout_s=30) as redis:
                site = re.findall(r"steward_site:(\S+)", redis.command("INFO", "steward").decode())[0]
            if site != self._used[home]:
                self._screen.step(f"the gateway of {home} " + ("uses its own site again" if site == home
                                                               else f"has moved to {site}"))
            self._used[home] = site

    def all_are_home(self) -> bool:
        return all(home == site for home, site in self._used.items())
