"""One point of a curve: a cluster and a load, which `steward measure` runs in the simulator."""

import concurrent.futures
import hashlib
import json
import os
import shutil
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Figures = dict[str, Any]  # what `steward measure --json` prints

# The lines of [ordering] for each form of the protocols.
FORMS: dict[str, list[str]] = {
    "unoptimised": ["optimised = false", "local_window = 64", "wide_window = 64"],
    "optimised": ["max_proposal_items = 1", "local_window = 64", "wide_window = 64"],
    "batched": [],
}


class BenchError(Exception):
    pass


@dataclass(frozen=True)
class Point:
    wide: str
    local: str
    sites: int = 5
    servers: int = 16
    form: str = "batched"
    latency_ms: int = 50
    rate_mbit: float = 10
    testbed: str = "uplinks"
    places: int = 0
    costs: str = "today"
    clients: int = 1
    reads: int = 0
    payload: int = 200
    pause_s: float = 0
    duration_s: float = 1
    attack: str = ""
    cross_site_answers: bool = False
    has_windows: bool = False  # Real clients' writes have them, and those of the papers do not.
    ordering: tuple[str, ...] = ()
    timeouts: tuple[str, ...] = ()
    options: tuple[str, ...] = ()
    executors: int = 0  # of each site, if `local` is "trusted"
    copies: int = 0  # of each message of a site on a link, if it is more than BLink's one

    def cluster_file(self) -> str:
        def tolerated(peers: int, protocol: str) -> int:
            return (peers - 1) // (3 if protocol == "pbft" else 2)

        lines = ['name = "experiment"', f'wide = "{self.wide}"',
                 f"site_faults = {tolerated(self.sites, self.wide)}",
                 f"cross_site_answers = {str(self.cross_site_answers).lower()}",
                 "[topology]", f'wide_latency = "{self.latency_ms}ms"',
                 f'wide_rate = "{self.rate_mbit}Mbit/s"',
                 "[timeouts]", *self.timeouts, "[ordering]"]
        lines += FORMS[self.form] + list(self.ordering)
        for site in range(self.sites):
            lines += ["[[site]]", f'name = "site{site}"', f'protocol = "{self.local}"',
                      f"servers = {self.servers}", f"faults = {tolerated(self.servers, self.local)}",
                      f"base_port = {7000 + 100 * site}", f"gateway_port = {6379 + site}"]
            lines += [f"executors = {self.executors}"] if self.executors else []
        return "\n".join(lines) + "\n"

    def arguments(self) -> list[str]:
        values = {"testbed": self.testbed, "places": self.places, "costs": self.costs,
                  "clients": self.clients, "reads": self.reads, "payload": self.payload,
                  "pause": self.pause_s, "duration": self.duration_s, "attack": self.attack,
                  "copies": self.copies}
        flags = [f"--{name}={value}" for name, value in values.items() if value]
        return flags + ([] if self.has_windows else ["--no-windows"]) + list(self.options)


def commit_of(repository: Path) -> str:
    """The result ends in a plus sign if the sources have been edited, and is empty without git."""
    def git(*arguments: str) -> str:
        return subprocess.run(["git", "-C", str(repository), *arguments], capture_output=True,
                              text=True, check=False).stdout.strip()

    if shutil.which("git") is None:
        return ""
    return git("rev-parse", "--short=8", "HEAD") + ("+" if git("status", "--porcelain", "src") else "")


class Runner:
    """Keeps each result in a file that is named after the program and the point, so an interrupted
    benchmark resumes, and a changed program is measured again. A result names the commit from which
    the program was built, if that is known."""

    def __init__(self, program: Path, directory: Path, commit: str = "") -> None:
        self._program = program
        self._commit = commit
        self._directory = directory / hashlib.sha256(program.read_bytes()).hexdigest()[:12]
        self._directory.mkdir(parents=True, exist_ok=True)

    def result_file(self, point: Point) -> Path:
        description = point.cluster_file() + " ".join(point.arguments())
        return self._directory / f"{hashlib.sha256(description.encode()).hexdigest()[:16]}.json"

    def run(self, point: Point) -> Figures:
        result = self.result_file(point)
        if not result.exists():
            cluster = result.with_suffix(".toml")
            cluster.write_text(point.cluster_file())
            command = [str(self._program), "measure", f"--cluster={cluster}", *point.arguments()]
            # Eighty servers miss the processor's address cache less often with large pages.
            done = subprocess.run([*command, "--json"], capture_output=True, text=True, check=False,
                                  env={"MALLOC_CONF": "thp:always", **os.environ})
            if done.returncode != 0:
                raise BenchError(f"this failed: {' '.join(command)}\n{done.stdout}{done.stderr}")
            unfinished = result.with_suffix(".part")
            unfinished.write_text(json.dumps(json.loads(done.stdout) | {"commit": self._commit}))
            unfinished.rename(result)
        figures: Figures = json.loads(result.read_text())
        return figures | {"local": point.local}

    def run_all(self, name: str, points: list[Point]) -> dict[Point, Figures]:
        missing = [one for one in dict.fromkeys(points) if not self.result_file(one).exists()]
        begun = time.monotonic()
        pool = concurrent.futures.ThreadPoolExecutor(os.cpu_count())
        try:
            runs = [pool.submit(self.run, point) for point in missing]
            for count, run in enumerate(concurrent.futures.as_completed(runs), 1):
                run.result()
                print(f"bench: {name}: {count} of {len(missing)} points after "
                      f"{time.monotonic() - begun:.0f} s", file=sys.stderr,
                      end="\r" if sys.stderr.isatty() and count < len(missing) else "\n")
        finally:
            pool.shutdown(cancel_futures=True)
        return {point: self.run(point) for point in points}
