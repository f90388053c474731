"""One site whose state grows: what tools/growth measures."""

import re
import subprocess
import time
from pathlib import Path

from demolib.cluster import Cluster, ClusterError
from demolib.resp import Redis, ReplyError
from demolib.screen import Screen

VALUE_BYTES = 200
CONNECTIONS = 64
KEYS_AT_ONCE = 100_000
PATIENCE_S = 120
# As redis-benchmark names its keys.
SET = b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%%012d\r\n$%d\r\n%s\r\n" % (VALUE_BYTES, b"v" * VALUE_BYTES)


class Growth:
    def __init__(self, cluster: Cluster, screen: Screen) -> None:
        self.cluster = cluster
        self.screen = screen
        self.port = cluster.gateway_ports[0]
        self.watched = (0, min(1, cluster.servers_at(0) - 1))  # a follower, if there is one
        self.keys = 0

    def start(self) -> None:
        self.cluster.start()
        self._wait_for_a_write()

    def load(self, keys: int) -> None:
        begun = time.monotonic()
        for first in range(self.keys, keys, KEYS_AT_ONCE):
            self.screen.bar(first - self.keys, keys - self.keys, "keys")
            numbers = range(first, min(keys, first + KEYS_AT_ONCE))
            self._run("redis-cli", "--pipe", feed=b"".join(SET % number for number in numbers))
        rate = (keys - self.keys) / (time.monotonic() - begun)
        self.screen.step(f"{keys:,} keys are there, loaded at {rate:,.0f} a second")
        self.keys = keys

    def measure(self, updates: int) -> dict[str, str]:
        self._overwrite(updates // 2 + 1)  # until what the loading left is done
        before = self._totals()
        rate, tail_ms = self._overwrite(updates)
        written, records, moved, cpu_s = ((now - then) / updates
                                          for now, then in zip(self._totals(), before))
        self.screen.step(f"{rate:,.0f} updates a second")
        disk = self.cluster.status()[self.watched].counters["bytes.records_on_disk"]
        return {"keys": f"{self.keys:,}", "updates/s": f"{rate:,.0f}", "99.9 %": f"{tail_ms:.0f} ms",
                "time": f"{cpu_s * 1e6:.0f} us", "written": f"{written - moved:,.0f} B",
                "as records": f"{records:,.0f} B", "compaction": f"{moved:,.0f} B",
                "memory": f"{self._figure('status', 'VmRSS') >> 10} MiB",
                "at most": f"{self._figure('status', 'VmHWM') >> 10} MiB",
                "disk": f"{disk >> 20:,} MiB"}

    def check_leader(self) -> None:
        views = max(one.local_view for one in self.cluster.status().values())
        if views > 0:
            raise ClusterError(f"{views} leaders were replaced")
        self.screen.step("no leader was replaced")

    def restart(self) -> None:
        servers = self.cluster.live_servers()
        self.cluster.kill_servers(servers)
        begun = time.monotonic()
        for site, server in servers:
            self.cluster.start_server(site, server)
        self._wait_for_a_write()
        self.screen.step(f"all were killed: a write is answered {time.monotonic() - begun:.1f} s later")

    def _wait_for_a_write(self) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            self.cluster.check_alive()
            try:
                with Redis("127.0.0.1", self.port, PATIENCE_S) as redis:
                    redis.command("DEL", "nothing")
                    keys = redis.command("DBSIZE")
            except (OSError, ReplyError):
                time.sleep(0.1)
                continue
            if keys != self.keys:
                raise ClusterError(f"there are {keys} keys, not {self.keys}")
            return
        raise ClusterError(f"no answer within {PATIENCE_S} s")

    def _overwrite(self, updates: int) -> tuple[float, float]:
        """Updates a second, and the milliseconds within which 99.9 % were answered."""
        said = self._run("redis-benchmark", "-c", CONNECTIONS, "-n", updates, "-r", self.keys,
                         "SET", "key:__rand_int__", "__rand_int__".ljust(VALUE_BYTES, "w"))
        within = re.findall(r"([\d.]+)% <= ([\d.]+) milliseconds", said)
        return (float(re.findall(r"throughput summary: ([\d.]+)", said)[0]),
                min(float(ms) for percent, ms in within if float(percent) >= 99.9))

    def _totals(self) -> tuple[float, float, float, float]:
        counters = self.cluster.status()[self.watched].counters
        return (self._figure("io", "wchar"), counters["bytes.records_written"],
                counters["bytes.records_compacted"] + self._compacted_by_rocksdb(),
                self.cluster.server_cpu_seconds(*self.watched))

    def _compacted_by_rocksdb(self) -> int:
        """Its flushes have other threads, and count as written."""
        threads = Path(f"/proc/{self.cluster.pid(*self.watched)}/task").iterdir()
        return sum(self._figure(f"task/{thread.name}/io", "wchar") for thread in threads
                   if (thread / "comm").read_text().startswith("rocksdb:low"))

    def _figure(self, file: str, name: str) -> int:
        text = Path(f"/proc/{self.cluster.pid(*self.watched)}/{file}").read_text()
        return int(re.findall(rf"{name}:\s+(\d+)", text)[0])

    def _run(self, program: str, *arguments: object, feed: bytes = b"") -> str:
        done = subprocess.run([program, "-p", str(self.port), *map(str, arguments)], input=feed,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.cluster.check_alive()
        said = done.stdout.decode(errors="replace")
        if done.returncode != 0:
            raise ClusterError(f"{program} failed: {said[-300:].strip()}")
        return said
