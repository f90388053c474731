"""What an experiment measures and shows: panels of curves, with the papers' figures marked."""

from collections.abc import Callable
from dataclasses import dataclass, field

from paper.points import Figures, Point


@dataclass(frozen=True)
class Metric:
    label: str
    of: Callable[[Figures], float]


def mean_latency_ms(figures: Figures) -> float:
    kinds = [figures["update_latency"], figures["read_latency"]]
    answered = sum(kind["count"] for kind in kinds)
    total_us = sum(kind["count"] * kind["mean_us"] for kind in kinds)
    return float(total_us / answered / 1000) if answered else float("nan")


def link_limit(figures: Figures) -> float:
    """The rate at which the busiest link would be full, with the same bytes for each update."""
    load = figures["link_load"]
    return float(figures["updates_per_s"] / load) if load > 0 else float("nan")


RATE = Metric("requests per second", lambda one: one["updates_per_s"] + one["reads_per_s"])
LATENCY = Metric("mean latency (ms)", mean_latency_ms)
PROCESSOR = Metric("ms of the leader site for each update",
                   lambda one: one["per_update"]["processor_us"] / 1000)
WIDE_BYTES = Metric("wide-area bytes for each update", lambda one: one["per_update"]["wide_bytes"])
LINK_LIMIT = Metric(RATE.label, link_limit)
GOODPUT = Metric("acknowledged kB per second", lambda one: one["goodput_bytes_per_s"] / 1000)
RECOVERY = Metric("seconds", lambda one: one["recovery_us"] / 1e6)
AMPLIFICATION = Metric("bytes for each acknowledged byte",
                       lambda one: one["link_bytes_per_acknowledged_byte"])


@dataclass
class Curve:
    label: str
    colour: int  # Curves of one system have the same colour in all panels.
    points: dict[float, Point]  # by their place on the horizontal axis
    base: dict[float, Point] = field(default_factory=dict)  # if given, the ratio to these is shown
    metric: Metric | None = None  # in place of the panel's
    dashed: bool = False


@dataclass
class Mark:
    """A figure that a paper reports."""

    colour: int
    y: float
    x: float | None = None  # None for a peak, whose place the paper does not give
    label: str = "the paper's figure"


@dataclass
class Panel:
    title: str
    x_label: str
    metric: Metric
    curves: list[Curve]
    marks: list[Mark] = field(default_factory=list)
    logarithmic: str = ""  # the axes
    categories: list[str] = field(default_factory=list)  # if given, x numbers them and bars are drawn
    y_label: str = ""

    def values(self, curve: Curve, results: dict[Point, Figures]) -> dict[float, float]:
        metric = curve.metric or self.metric
        values = {x: metric.of(results[point]) for x, point in curve.points.items()}
        for x, point in curve.base.items():
            values[x] /= metric.of(results[point]) or float("nan")
        return values


@dataclass
class Experiment:
    title: str
    columns: int
    panels: list[Panel]
    prints_table: bool = False  # Its panels must have categories then.

    def points(self) -> list[Point]:
        curves = [curve for panel in self.panels for curve in panel.curves]
        return list(dict.fromkeys(point for curve in curves
                                  for point in [*curve.points.values(), *curve.base.values()]))
