"""A site returns to a large state under steady load, over emulated links. The test prints how many
copies of the state have crossed them, and the peak memory of each server.

STEWARD_STATE_MIB sets the size. The servers need about 15 times as much disk space together."""

import os
import random
import re
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster_case import PATIENCE_S, wait_for
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, SiteLossCase

STATE_MIB = int(os.environ.get("STEWARD_STATE_MIB", "1024"))
VALUE_BYTES = 32 << 10
KEYS = (STATE_MIB << 20) // VALUE_BYTES
FILLERS = 16
# A trial with a small state gets a slower link, so that the transfer lasts long enough to be seen.
LINK_MBIT = min(100, STATE_MIB)
LOAD_BYTES_PER_S = LINK_MBIT * 1e6 / 8 / 4
WRITERS = 4


def peak_mib(pid):
    return int(re.findall(r"VmHWM:\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text())[0]) >> 10


class LargeState(SiteLossCase):
    local = "single+single+pbft"
    topology = ("shape = true", 'wide_latency = "10ms"', f'wide_rate = "{LINK_MBIT}Mbit/s"')
    # In a trial too, the other sites must have discarded the batches that the site has missed.
    ordering = () if STATE_MIB >= 256 else (
        'link_queue_bytes = "8MiB"', "wide_checkpoint_interval = 32")

    def fill(self, first):
        with self.redis(AMSTERDAM) as redis:
            for key in range(first, KEYS, FILLERS):
                redis.command("SET", key, random.randbytes(VALUE_BYTES))

    def overwrite(self, first, stop):
        """Returns the last value of each key that it has written."""
        written, due = {}, time.monotonic()
        with self.redis(AMSTERDAM) as redis:
            while not stop.wait(max(0.0, due - time.monotonic())):
                due = time.monotonic() + WRITERS * VALUE_BYTES / LOAD_BYTES_PER_S
                key, value = random.randrange(first, KEYS, WRITERS), random.randbytes(VALUE_BYTES)
                redis.command("SET", key, value)
                written[key] = value[:16]
        return written

    def watch_return(self):
        """Returns the progress lines of `status` once the site has reached a recent position."""
        lines, known = [], None
        deadline = time.monotonic() + PATIENCE_S + 2 * STATE_MIB
        while True:
            self.cluster.check_alive()
            code, report = self.cluster.health()
            self.assertFalse([line for line in report["problems"] if "is cut off" in line
                              and report["sites_catching_up"]])
            if progress := [line for line in report["problems"] if "chennai catches up" in line]:
                self.assertEqual(code, 0)
                print(*progress, flush=True)
                lines += progress
            places = [one.get("sequence", 0) for one in report["servers"]]
            if known and min(places) >= known and not report["problems"]:
                return lines
            self.assertLess(time.monotonic(), deadline, report["problems"])
            known = places[AMSTERDAM]
            time.sleep(2)

    def test_the_site_gets_level(self):
        cluster, stop = self.cluster, threading.Event()
        self.count(CHENNAI)
        cluster.kill_servers(self.servers(CHENNAI))
        with ThreadPoolExecutor(FILLERS) as pool:
            list(pool.map(self.fill, range(FILLERS)))
            writers = [pool.submit(self.overwrite, first, stop) for first in range(WRITERS)]
            try:
                began = time.monotonic()
                self.start_site(CHENNAI)
                progress = self.watch_return()
                took_s = time.monotonic() - began
            finally:
                stop.set()
        written = {key: value for writer in writers for key, value in writer.result().items()}
        servers = wait_for("all servers have the same state", self.equal)

        given = sum(one.transfer["given_bytes"] for one in servers.values() if one.id[0] != CHENNAI)
        print(f"level after {took_s:.0f} s; {given / (STATE_MIB << 20):.2f} copies of "
              f"{STATE_MIB} MiB have crossed; {len(written)} keys were overwritten meanwhile")
        for site, server in cluster.live_servers():
            print(f"server {site}.{server}: at most {peak_mib(cluster.pid(site, server))} MiB")
        self.assertTrue(progress, "status has shown no catch-up")
        self.assertTrue(written)
        self.check_that_it_counts(CHENNAI, BOSTON, 1)
        with self.redis(CHENNAI) as redis:
            for key, beginning in list(written.items())[:1000]:
                self.assertEqual(redis.command("GET", key)[:16], beginning)


if __name__ == "__main__":
    unittest.main()
