"""The loads of `tools/bench wide`, and the rows of its table."""

from typing import NamedTuple

from demolib.peers import MIXED, Load, Run

HEAD = ["Connections", "Client's site", "Load", "Store", "Requests/s", "Median", "99th percentile",
        "CPU time per 1000 requests", "Rate against etcd", "Median against etcd"]
STEADY_RATE = 100


class WideLoad(NamedTuple):
    name: str
    site: str  # "leader", "other" or "all"
    load: Load
    rate: float = 0  # With 0, a connection asks again when it has its answers.
    both_protocols: bool = True  # Otherwise the Steward protocol skips it, which shortens the run.


LIGHT = [
    WideLoad("one write each", "leader", Load("writes", 1)),
    WideLoad("one write each", "other", Load("writes", 1), both_protocols=False),
    WideLoad("one write each", "leader", Load("writes", 64), both_protocols=False),
    WideLoad("one write each", "leader", Load("writes", 256)),
    WideLoad("one write each", "all", Load("writes", 256)),
    WideLoad(f"{STEADY_RATE}/s, pool", "leader", Load("writes", 64, options=("--poisson",)), STEADY_RATE),
    WideLoad(f"{STEADY_RATE}/s, shared", "leader", Load("writes", 1, options=("--poisson", "--shared")),
             STEADY_RATE, both_protocols=False),
    WideLoad("linearizable reads", "leader", Load("reads", 256, options=("--linearizable",))),
    WideLoad(MIXED, "leader", Load("mixed", 256, options=("--linearizable",))),
]
# 3,200 outstanding writes are several times what a link holds during a round trip.
FULL = [
    WideLoad("full links, JSON", "leader", Load("writes", 200, 16)),
    WideLoad("full links, random", "leader", Load("writes", 200, 16, ("--random",))),
]


def row(wide: WideLoad, store: str, run: Run, etcd: Run | None) -> list[str]:
    """The row under HEAD. A load that sets the rate has no ratio of rates."""
    return [str(wide.load.connections), wide.site, wide.name, store, f"{run.rate:.1f}",
            *(f"{wait:.1f} ms" for wait in run.waits_ms[:2]), f"{run.cpu_s:.3f} s",
            f"{run.rate / etcd.rate:.2f}" if etcd and not wide.rate else "-",
            f"{run.waits_ms[0] / etcd.waits_ms[0]:.2f}" if etcd else "-"]
