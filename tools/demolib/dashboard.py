"""`steward dashboard` for a cluster on this machine."""

import json
import time
import urllib.request
from typing import Any

from demolib.cluster import Cluster, ClusterError

START_WITHIN_S = 60


class Dashboard:
    """Its process belongs to the cluster, which stops it."""

    def __init__(self, cluster: Cluster) -> None:
        self.port = cluster.start_dashboard()
        self.url = f"http://127.0.0.1:{self.port}/"
        deadline = time.monotonic() + START_WITHIN_S
        while not self._answers():
            cluster.check_alive()
            if time.monotonic() > deadline:
                raise ClusterError(f"the dashboard did not answer within {START_WITHIN_S} s")
            time.sleep(0.1)

    def state(self) -> Any:
        """What the page shows."""
        without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with without_proxy.open(self.url + "state.json", timeout=START_WITHIN_S) as response:
            return json.load(response)

    def _answers(self) -> bool:
        try:
            return bool(self.state())
        except OSError:
            return False
