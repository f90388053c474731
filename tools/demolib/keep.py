"""What `./demo --keep` does after the demo."""

import signal
import threading

from demolib.cluster import Cluster
from demolib.dashboard import Dashboard
from demolib.screen import Screen


def keep_running(cluster: Cluster, screen: Screen, dashboard: Dashboard) -> None:
    steward = cluster.steward
    files = f"--cluster {cluster.file} --keys {cluster.folder('client-operator')}"
    last = len(cluster.sites) - 1
    screen.say()
    screen.say(f"The cluster stays up until Ctrl-C. Watch it at {dashboard.url}")
    screen.say("From another terminal:")
    screen.say()
    for site, port in zip(cluster.sites, cluster.gateway_ports):
        screen.say(f"  redis-cli -p {port}    # the gateway in {site}")
    screen.say("    # Reads are linearizable there. After READONLY they are local, and go on in a cut.")
    screen.say(f"  {steward} status {files} --client operator")
    screen.say(f"  {steward} cut {files} --client operator --site {last}    # again with --heal")
    screen.say(f"  redis-benchmark -p {cluster.gateway_ports[0]} -t set,get -n 20000 -c 50 -P 16")
    screen.say()
    stopped = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: stopped.set())
    while not stopped.wait(1):
        cluster.check_alive()
