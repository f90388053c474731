"""Runs experiments by name, and writes their tables and plots."""

import shutil
from collections.abc import Callable
from pathlib import Path

from paper import beyond, output, papers
from paper.figures import Experiment
from paper.points import BenchError, Runner

EXPERIMENTS: dict[str, Callable[[bool], Experiment]] = {
    "headline": papers.headline,
    "e1": papers.bandwidth,
    "e2": papers.read_mixes,
    "e3": papers.planetlab,
    "e4": papers.cairn,
    "e5": papers.red_team,
    "e6": papers.compositions,
    "counts": papers.counts,
    "blink": papers.redundant_sending,
    "sizes": papers.sites_of_ten,
    "trusted": beyond.trusted_nodes,
    "attacks": beyond.attacks,
    "sites": beyond.sites,
    "links": beyond.fast_links,
    "overload": beyond.overload,
    "batching": beyond.batching,
}


def check(names: list[str]) -> None:
    """Fails at once for what would otherwise fail after hours."""
    for name in names:
        if name not in EXPERIMENTS:
            raise BenchError(f"no experiment is called '{name}'; there are {', '.join(EXPERIMENTS)}")
    if shutil.which("gnuplot") is None:
        raise BenchError("gnuplot is not installed: run tools/setup --plots")


def run(runner: Runner, names: list[str], quick: bool, directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for name in names or EXPERIMENTS:
        experiment = EXPERIMENTS[name](quick)
        results = runner.run_all(name, experiment.points())
        output.write_csv(experiment, results, directory / f"{name}.csv")
        output.write_svg(experiment, results, directory / f"{name}.svg")
        print(f"{experiment.title}: {directory / name}.svg and .csv", flush=True)
        if experiment.prints_table:
            print(output.markdown_table(experiment, results), flush=True)
