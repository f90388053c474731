"""The demo's two kinds of read, in a healthy cluster and at a site that is cut off."""

import time
from concurrent.futures import Future

from demolib.cluster import Cluster
from demolib.relay import in_background
from demolib.resp import Redis, ReplyError
from demolib.screen import Screen, percentile

KEY = "steward-demo:access"
PATIENCE_S = 120

Check = tuple[str, bool, str]  # its name, whether it held, and a detail


class Reads:
    """One site writes a key, and another reads it."""

    def __init__(self, cluster: Cluster, screen: Screen, writing_site: int, reading_site: int) -> None:
        self._cluster = cluster
        self._screen = screen
        self._writer, self._reader = cluster.sites[writing_site], cluster.sites[reading_site]
        self._waiting: Future[tuple[bytes, float]] = Future()

    def compare(self, rounds: int) -> Check:
        """Each read begins as soon as the other site has acknowledged a write."""
        rows, missed = [], {}
        for kind, mode in (("linearizable, the default", "READWRITE"), ("local, after READONLY", "READONLY")):
            times, missed[mode] = [], 0
            with self._connect(self._writer) as writer, self._connect(self._reader) as reader:
                reader.command(mode)
                for number in range(rounds):
                    writer.command("SET", KEY, number)
                    start = time.monotonic()
                    missed[mode] += reader.command("GET", KEY) != b"%d" % number
                    times.append((time.monotonic() - start) * 1000)
            rows.append([kind, f"{percentile(times, 0.5):.1f} ms", f"{missed[mode]} of {rounds}"])
        self._screen.table(f"Reads in {self._reader}, each right after a write in {self._writer}",
                           ["kind", "median", "missed the write"], rows)
        self._screen.say()
        return ("default reads saw another site's latest write", missed["READWRITE"] == 0,
                f"{rounds - missed['READWRITE']} of {rounds}")

    def before_cut(self) -> None:
        with self._connect(self._reader) as redis:
            redis.command("SET", KEY, "granted")

    def during_cut(self) -> Check:
        """Call it right after the reading site is cut off, before its gateway moves."""
        with self._connect(self._writer) as writer, self._connect(self._reader) as reader:
            writer.command("SET", KEY, "revoked")
            in_background(self._read_by_default)
            reader.command("READONLY")
            value = reader.command("GET", KEY)
        self._screen.step(f"{self._writer} revokes an access; in {self._reader}, a local read still finds "
                          f"it {value.decode()}, and a default read waits")
        return ("a local read went on in the site that was cut off", value == b"granted",
                f"it found the access {value.decode()}")

    def after_cut(self) -> Check:
        """It also deletes the key."""
        value, waited_s = self._waiting.result()
        with self._connect(self._writer) as redis:
            redis.command("DEL", KEY)
        return ("a default read there gave no old value", value == b"revoked",
                f"it waited {waited_s:.1f} s, and found the access {value.decode()}")

    def _read_by_default(self) -> None:
        start = time.monotonic()
        try:
            with self._connect(self._reader) as redis:
                self._waiting.set_result((redis.command("GET", KEY), time.monotonic() - start))
        except (OSError, ReplyError) as error:
            self._waiting.set_exception(error)

    def _connect(self, site: str) -> Redis:
        return Redis("127.0.0.1", self._cluster.gateway_ports[self._cluster.sites.index(site)], PATIENCE_S)
