"""What one write costs in one site, summed over the four servers and the gateway, and in three members
of etcd: what `tools/bench cost` counts.

The kernel reports wake-ups and processor time in /proc, perf counts system calls, and
bench/peers/call_counter.cc counts Steward's calls to libraries. etcd is linked statically, so its syncs
are counted by perf."""

import os
import re
import shutil
import struct
import subprocess
import sys
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path

from demolib import peers
from demolib.cluster import Cluster, cpu_seconds_of
from demolib.peers import Load, Store

CONNECTIONS = [1, 64, 256]
WAKE_UPS, SYSTEM_CALLS, SYNCS, TIME = "Thread wake-ups", "System calls", "Syncs", "CPU time in µs"
# In the order of the fields in call_counter.cc.
LIBRARY_CALLS = ["Signatures", "Verifications", SYNCS, "TLS writes", "Bytes hashed with SHA-256"]
FIGURES = [WAKE_UPS, SYSTEM_CALLS, *LIBRARY_CALLS, TIME]
TRACEPOINTS = {"raw_syscalls:sys_enter": SYSTEM_CALLS, "syscalls:sys_enter_fsync": SYNCS,
               "syscalls:sys_enter_fdatasync": SYNCS}

# For a lone write. The sums are over the request, PrePrepare, Prepares, Commits and replies.
NEEDED = {
    "Signatures": 1 + 1 + 3 + 4,
    "Verifications": 4 + 3 + (2 + 3 * 1) + 4 * 2,  # A server stops at a quorum, with its own vote.
    "TLS writes": 1 + 3 + 3 * 3 + 4 * 3 + 4,
    SYNCS: 4,  # Each server syncs its prepare certificate.
}
NEEDED_NOTE = "\"Needed\" follows from PBFT's messages."

Figures = dict[str, float]


def perf_stat(*more: str) -> list[str]:
    return ["perf", "stat", "--field-separator=,", f"--event={','.join(TRACEPOINTS)}", *more, "--"]


def can_trace(notes: list[str]) -> bool:
    """strace is no substitute, because it slows the servers so much that they behave differently."""
    if shutil.which("perf") is None:
        reason = "perf is not installed: run tools/setup --peers"
    elif subprocess.run([*perf_stat(), "true"], capture_output=True, check=False).returncode != 0:
        reason = ("perf cannot use the tracepoints of system calls. That needs root, /sys/kernel/tracing "
                  "and a kernel with CONFIG_FTRACE_SYSCALLS")
    else:
        return True
    notes.append(f"System calls and etcd's syncs are missing, because {reason}.")
    return False


def wake_ups_by_thread(pids: list[int]) -> dict[str, int]:
    """A thread has woken up as often as it has gone to sleep."""
    found = {}
    for thread in (thread for pid in pids for thread in Path(f"/proc/{pid}/task").iterdir()):
        with suppress(OSError):  # The thread has just ended.
            status = (thread / "status").read_text()
            found[thread.name] = int(re.findall(r"\nvoluntary_ctxt_switches:\s+(\d+)", status)[0])
    return found


def totals(store: Store, directory: Path) -> Figures:
    """The processor time so far, and the library calls of the processes that count them."""
    files = [file for pid in store.servers if (file := directory / str(pid)).exists()]
    calls = [struct.unpack(f"{len(LIBRARY_CALLS)}Q", file.read_bytes()) for file in files]
    return {TIME: sum(map(cpu_seconds_of, store.servers)) * 1e6,
            **{name: sum(counts) for name, counts in zip(LIBRARY_CALLS, zip(*calls))}}


def count(driver: Path, store: Store, load: Load, seconds: float, directory: Path) -> Figures:
    before, woken = totals(store, directory), wake_ups_by_thread(store.servers)
    writes = peers.run(driver, store, load, seconds).requests
    spent = {name: total - before[name] for name, total in totals(store, directory).items()}
    spent[WAKE_UPS] = sum(total - woken.get(thread, 0)
                          for thread, total in wake_ups_by_thread(store.servers).items())
    return {name: total / writes for name, total in spent.items()}


def trace(driver: Path, store: Store, load: Load, seconds: float, directory: Path) -> Figures:
    """Tracing takes processor time, so it has a run of its own."""
    report = directory / "perf.csv"
    perf = perf_stat(f"--output={report}", f"--pid={','.join(map(str, store.servers))}")
    writes = peers.run(driver, store, load, seconds, under=perf).requests
    found: Figures = {}
    for calls, event in re.findall(r"^(\d+),[^,]*,([^,]+),", report.read_text(), re.MULTILINE):
        found[TRACEPOINTS[event]] = found.get(TRACEPOINTS[event], 0) + int(calls) / writes
    return found


def start_steward(stack: ExitStack, directory: str, program: Path, counter: Path) -> Store:
    cluster = Cluster(program, directory, "paxos", "pbft", sites=1, shaped=False)
    cluster.environment = {**os.environ, "LD_PRELOAD": str(counter.resolve()),
                           "STEWARD_CALL_COUNTS": directory}
    return peers.start_site(stack, cluster)._replace(servers=cluster.pids())


def cell(value: float | None) -> str:
    if value is None:
        return "-"
    return f"{value:.0f}" if value >= 100 else f"{value:.3g}"


def measure(steward: Path, driver: Path, counter: Path,
            seconds: float) -> tuple[list[list[str]], list[str]]:
    """A table whose first row is its head, and notes about it."""
    notes = [NEEDED_NOTE]
    traces = can_trace(notes)
    columns: dict[str, Figures] = {"Needed, 1": dict(NEEDED)}
    with tempfile.TemporaryDirectory(prefix="steward-cost-") as directory, ExitStack() as stack:
        stores = [start_steward(stack, directory, steward, counter)]
        if peers.has_etcd(notes):
            stores.append(peers.start_etcd(stack, directory))
            notes.append("etcd signs nothing and runs without TLS here. Its hashing is not counted.")
        for store in stores:
            peers.fill(driver, store)
        for connections in CONNECTIONS:
            print(f"bench: writes, {connections}", file=sys.stderr)
            for store in stores:
                arguments = (driver, store, Load("writes", connections), seconds, Path(directory))
                counted = count(*arguments)
                columns[f"{store.name}, {connections}"] = (trace(*arguments) if traces else {}) | counted
    rows = [[name, *(cell(column.get(name)) for column in columns.values())] for name in FIGURES]
    return [["For one write", *columns], *rows], notes
