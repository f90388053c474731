#!/usr/bin/env python3
"""Runs one PBFT site on this machine whose servers come from three builds.

Under the awkward commands of build_replay, the servers must keep equal digests through kills and
state transfers, and each build must open the data of each other one. The first build also runs the
fourth server, the gateway and the operator's commands. After a failure, the logs and data are kept.
"""

import argparse
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

SOURCE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tools"))

from demolib.cluster import Cluster, ClusterError  # noqa: E402
from demolib.resp import Redis  # noqa: E402

BUILDS = 3
SERVERS = range(4)
CHECKPOINT_INTERVAL = 8
PIPELINES = 5 * CHECKPOINT_INTERVAL  # A server that misses so many cannot catch up from the logs.
PIPELINE_COMMANDS = 12
TIMEOUT_S = 180  # It only bounds a hang.

Report = dict[str, Any]  # This is one server in `steward status --json`.


def require(condition: object, complaint: str) -> None:
    if not condition:
        raise ClusterError(complaint)


def awkward_commands(replay: Path) -> Iterator[list[bytes]]:
    """FLUSHALL is left out, because it would erase what a later step has to find."""
    lines = subprocess.check_output([replay, "--commands"], text=True).splitlines()
    commands = ([bytes.fromhex(word) for word in line.split()] for line in lines)
    return itertools.cycle(words for words in commands if words != [b"flushall"])


def state_of(report: Report) -> tuple[int, str, str]:
    return report["sequence"], report["state_digest"], report["graph"]["digest"]


def has_diverged(report: Report) -> bool:
    """Such a server fetches the state of the others, after which its digest shows nothing."""
    return any(count for name, count in report["counters"].items() if "own state differs" in name)


class MixedSite:
    def __init__(self, programs: list[Path], replay: Path, directory: Path) -> None:
        self.programs = programs
        self.commands = awkward_commands(replay)
        self.cluster = Cluster(programs[0], directory, "paxos", "pbft", sites=1, shaped=False,
                               top=["accountability = true"],
                               ordering=[f"checkpoint_interval = {CHECKPOINT_INTERVAL}",
                                         f"wide_checkpoint_interval = {CHECKPOINT_INTERVAL}",
                                         "wide_window = 4"])
        self.build_of = [server % BUILDS for server in SERVERS]
        self.descriptions: list[str] = []
        self.pipelines = 0

    def start(self) -> None:
        self.cluster.write_file()
        self.cluster.make_keys()
        self.cluster.start({(0, server): self.command_of(server) for server in SERVERS})
        self.descriptions = [report["build"] for report in self.wait_equal()[:BUILDS]]
        for program, description in zip(self.programs, self.descriptions):
            require(description, f"{program} does not report its build.")
            print(f"{program}: {description}", flush=True)
        self.cluster.scripts("--allow", "all")

    def command_of(self, server: int) -> list[str]:
        return [str(self.programs[self.build_of[server]]), "server"]

    def start_server(self, server: int) -> None:
        self.cluster.start_server(0, server, self.command_of(server))

    def stop_server(self, server: int, is_clean: bool) -> None:
        if is_clean:
            code = self.cluster.stop_server(0, server)
            require(code == 0, f"Server 0.{server} stopped with exit code {code}.")
        else:
            self.cluster.kill_server(0, server)

    def wait_for(self, what: str, condition: Callable[[list[Report]], bool]) -> list[Report]:
        """Returns the reports of the running servers once all answer and meet the condition."""
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            self.cluster.check_alive()
            reports = [one for one in self.cluster.health()[1]["servers"] if one["reachable"]]
            states = {one["server"]: state_of(one) for one in reports}
            require(len(set(states.values())) == len({one["sequence"] for one in reports}),
                    f"Servers at the same sequence number have different digests: {states}")
            diverged = [one["build"] for one in reports if has_diverged(one)]
            require(not diverged, f"These builds have differed from a checkpoint: {diverged}")
            require(not any(one["evidence"] for one in reports), "A server accuses another one.")
            if len(reports) == len(self.cluster.live_servers()) and condition(reports):
                return reports
            require(time.monotonic() < deadline, f"The wait for {what} has timed out at {states}.")
            time.sleep(0.3)

    def wait_equal(self) -> list[Report]:
        return self.wait_for("voting servers with equal digests", lambda reports: all(
            state_of(one) == state_of(reports[0]) and not one["silent"] for one in reports))

    def load(self, midway: Callable[[], None] = lambda: None) -> None:
        """`midway` is called while a pipeline is under way."""
        with Redis("127.0.0.1", self.cluster.gateway_ports[0], TIMEOUT_S) as redis:
            for turn in range(PIPELINES):
                redis.send([*itertools.islice(self.commands, PIPELINE_COMMANDS),
                            ["EVAL", "return redis.call('incr', KEYS[1])", 1, "pipelines"]])
                if turn == PIPELINES // 2:
                    midway()
                count = redis.receive(PIPELINE_COMMANDS + 1)[-1]
                self.pipelines += 1
                require(count == self.pipelines, f"Pipeline {self.pipelines} was counted as {count}.")

    def tables_of(self, server: int) -> set[Path]:
        return set(self.cluster.data(0, server).rglob("*.sst"))


def check_kill(site: MixedSite, server: int) -> None:
    """While one server is down, every quorum needs all the others."""
    site.load(midway=lambda: site.stop_server(server, is_clean=False))
    site.wait_equal()
    site.start_server(server)
    site.load()
    site.wait_equal()
    print(f"The digests are equal after server 0.{server} was killed under load.", flush=True)


def check_transfer(site: MixedSite, server: int) -> None:
    site.stop_server(server, is_clean=False)
    site.cluster.wipe_server(0, server)
    site.load()
    site.start_server(server)
    site.load()
    fetched = site.wait_equal()[server]["transfer"]["fetched_bytes"]
    require(fetched > 0, f"Server 0.{server} has caught up without a state transfer.")
    print(f"The digests are equal after server 0.{server} has fetched {fetched} bytes.", flush=True)


def restart_alone(site: MixedSite, server: int, before: Report, is_clean: bool) -> None:
    """No other server runs, so the state can only come from the data directory."""
    site.start_server(server)
    (after,) = site.wait_for(f"the stored state of server 0.{server}",
                             lambda reports: reports[0]["sequence"] >= before["sequence"])
    require(after["build"] == site.descriptions[site.build_of[server]],
            f"Server 0.{server} runs the wrong build, {after['build']}.")
    require(after["sequence"] > before["sequence"] or state_of(after) == state_of(before),
            f"Server 0.{server} has stored {state_of(before)}, but has loaded {state_of(after)}.")
    site.stop_server(server, is_clean)


def check_exchange(site: MixedSite, shift: int, is_clean: bool) -> None:
    """Gives each data directory to the build that is `shift` places further in the list."""
    tables = [site.tables_of(server) for server in SERVERS]
    site.load()
    # RocksDB turns its log into a table file when it starts.
    for server in SERVERS:
        site.stop_server(server, is_clean)
        site.start_server(server)
        site.wait_equal()
        require(site.tables_of(server) - tables[server], f"Server 0.{server} wrote no table file.")
    site.load()
    before = site.wait_equal()
    for server in SERVERS:
        site.stop_server(server, is_clean)
    site.build_of = [(build + shift) % BUILDS for build in site.build_of]
    for server in SERVERS:
        restart_alone(site, server, before[server], is_clean)
    for server in SERVERS:
        site.start_server(server)
    site.wait_equal()
    pairs = ", ".join(f"{build + 1} to {(build + shift) % BUILDS + 1}" for build in range(BUILDS))
    print(f"After {'clean stops' if is_clean else 'kills'}, data has passed from build {pairs}.",
          flush=True)


def check_site(site: MixedSite, allows_equal_builds: bool) -> None:
    site.start()
    require(allows_equal_builds or len(set(site.descriptions)) == BUILDS,
            "Two of the programs report the same build.")
    for check, server in itertools.product((check_kill, check_transfer), range(BUILDS)):
        check(site, server)
    for is_clean, shift in itertools.product((True, False), range(1, BUILDS)):
        check_exchange(site, shift, is_clean)
    site.load()
    site.wait_equal()
    print(f"The builds agree after {site.pipelines * PIPELINE_COMMANDS} commands and scripts.")


def executable(text: str) -> Path:
    if not (os.path.isfile(text) and os.access(text, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{text} is not an executable file")
    return Path(text).absolute()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs=BUILDS, type=executable, metavar="PROGRAM",
                        help="a build's `steward`, or a script that ends by exec of it")
    parser.add_argument("--replay", type=executable,
                        default=str(SOURCE / "build/release/tests/systems/build_replay"),
                        help="the program that draws the commands (default: %(default)s)")
    parser.add_argument("--allow-equal-builds", action="store_true",
                        help="go on even if programs report the same build")
    options = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="steward-mixed-"))
    site = MixedSite(options.programs, options.replay, directory)
    try:
        check_site(site, options.allow_equal_builds)
    except (ClusterError, OSError, subprocess.TimeoutExpired) as error:
        sys.exit(f"{error}\nThe logs and the data are in {directory}.")
    finally:
        site.cluster.stop()
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
