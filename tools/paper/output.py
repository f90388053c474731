"""Writes an experiment's results as CSV, and has gnuplot draw them as SVG."""

import csv
import math
import subprocess
from pathlib import Path

from paper.figures import LATENCY, RATE, RECOVERY, Experiment, Panel, link_limit
from paper.points import BenchError, Figures, Point

# Okabe and Ito's colours, which readers with any kind of colour vision can tell apart.
COLOURS = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#F0E442", "#000000",
           "#555555"]
SYMBOLS = [7, 5, 9, 11, 13, 15, 1, 2, 3]
PANEL_WIDTH, PANEL_HEIGHT, LEGEND_LINE = 440, 300, 20
SETTINGS = ["wide", "local", "sites", "servers", "form", "costs", "testbed", "latency_ms",
            "rate_mbit", "clients", "reads", "payload", "pause_s", "attack"]


def numbers_of_steady_state(figures: Figures) -> dict[str, float]:
    counted = figures["rounds"]["updates"] > 0
    return {"requests_per_s": RATE.of(figures), "mean_latency_ms": LATENCY.of(figures),
            "link_limit_per_s": link_limit(figures), "link_load": figures["link_load"],
            "processor_load": figures["processor_load"], **figures["per_update"],
            **{f"{kind}_rounds": figures["rounds"][kind] if counted else float("nan")
               for kind in ("wide", "local")}}


def numbers_of_overload(figures: Figures) -> dict[str, float]:
    names = ["goodput_bytes_per_s", "failed_writes", "skipped_writes",
             "link_bytes_per_acknowledged_byte", "link_bytes_per_sent_byte"]
    return {name: figures[name] for name in names} | {"recovery_s": RECOVERY.of(figures)}


def row_of(point: Point, figures: Figures) -> dict[str, object]:
    row: dict[str, object] = {name: getattr(point, name) for name in SETTINGS}
    executors = [f"executors = {point.executors}"] if point.executors else []
    copies = [f"--copies={point.copies}"] if point.copies else []
    row["settings"] = "; ".join([*executors, *copies, *point.ordering, *point.timeouts, *point.options])
    row |= {name: figures[name] for name in ("bottleneck", "recovered", "view_changes") if name in figures}
    numbers = numbers_of_overload(figures) if "recovered" in figures else numbers_of_steady_state(figures)
    row |= {name: "" if value != value else f"{float(f'{value:.4g}'):g}"
            for name, value in numbers.items()}
    return row | {"commit": figures.get("commit", "")}


def write_csv(experiment: Experiment, results: dict[Point, Figures], path: Path) -> None:
    rows = [row_of(point, results[point]) for point in experiment.points()]
    with path.open("w", newline="") as file:
        writer = csv.DictWriter(file, list(rows[0]), lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)


def markdown_table(experiment: Experiment, results: dict[Point, Figures]) -> str:
    """Each category has a row, and each curve a column. A star says that pace replaced somebody."""
    curves = sorted((curve for panel in experiment.panels for curve in panel.curves),
                    key=lambda curve: curve.colour)
    labels = list(dict.fromkeys(curve.label for curve in curves))
    rows = [["", *labels]]
    for panel in experiment.panels:
        rows.append([f"**{panel.title}**", *[""] * len(labels)])
        cells = {(curve.label, x): f"{value:.2f}"
                 + ("\\*" if results[curve.points[x]]["replaced_for_slowness"] else "")
                 for curve in panel.curves for x, value in panel.values(curve, results).items()}
        rows += [[f"`{name}`", *(cells.get((label, x), "") for label in labels)]
                 for x, name in enumerate(panel.categories)]
    lines = ["| " + " | ".join(row) + " |" for row in rows]
    return "\n".join([lines[0], "|---" * len(rows[0]) + "|", *lines[1:]])


def quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def line_style(colour: int, dashed: bool) -> str:
    kind = "lines dt 2" if dashed else f"linespoints pt {SYMBOLS[colour]} ps 0.6"
    return f"with {kind} lw 1.6 lc rgb '{COLOURS[colour]}'"


def bar_style(colour: int) -> str:
    return f"with boxes fs solid noborder lc rgb '{COLOURS[colour]}'"


def mark_style(colour: str, is_peak: bool) -> str:
    return f"with {'lines dt 3 lw 2' if is_peak else 'points pt 12 ps 1.5 lw 1.5'} lc rgb '{colour}'"


def ticks_of(places: list[float], logarithmic: bool) -> list[str]:
    """A tick gets no label if that would run into the label to its right."""
    def position(x: float) -> float:
        return math.log(x) if logarithmic else x

    least = (position(places[-1]) - position(places[0])) / 40
    ticks = []
    right = math.inf
    for x in reversed(places):
        label = f"{x:g}"
        fits = right - position(x) >= least * (len(label) + 1)
        ticks.append(f"'{label if fits else ''}' {x}")
        right = position(x) if fits else right
    return ticks


def axes_of(panel: Panel, highest: float) -> list[str]:
    lines = ["unset logscale xy", "set autoscale xy", "set ytics auto", f"set title {quoted(panel.title)}",
             f"set xlabel {quoted(panel.x_label)} offset 0,{-0.8 if panel.categories else 0}",
             f"set ylabel {quoted(panel.y_label or panel.metric.label)}"]
    places = sorted({x for curve in panel.curves for x in curve.points})
    if panel.categories:
        ticks = [f'"{name}" {x}'.replace("\n", "\\n") for x, name in enumerate(panel.categories)]
        lines.append(f"set xrange [-0.6:{len(ticks) - 0.4}]")
    else:
        ticks = ticks_of(places, "x" in panel.logarithmic)
        low, high = places[0], places[-1]
        margin = (high - low) / 25 or 1
        lines.append(f"set xrange [{low / 1.2}:{high * 1.2}]" if "x" in panel.logarithmic
                     else f"set xrange [{low - margin}:{high + margin}]")
    lines.append(f"set xtics ({', '.join(ticks)})")
    lines += [f"set logscale {axis}" for axis in panel.logarithmic]
    return lines if "y" in panel.logarithmic else [*lines, f"set yrange [0:{highest * 1.1}]"]


def script_of(panel: Panel, results: dict[Point, Figures]) -> list[str]:
    plots: list[str] = []
    data: list[str] = []
    heights = [mark.y for mark in panel.marks]
    width = 0.8 / len(panel.curves)
    for number, curve in enumerate(panel.curves):
        values = {x: y for x, y in panel.values(curve, results).items() if y == y}
        shift = (number + 0.5) * width - 0.4 if panel.categories else 0
        style = bar_style(curve.colour) if panel.categories else line_style(curve.colour, curve.dashed)
        plots.append(f"'-' {style}")
        data += [*(f"{x + shift} {y}" for x, y in values.items()), "e"]
        heights += values.values()
    for mark in panel.marks:
        style = mark_style(COLOURS[mark.colour], mark.x is None)
        plots.append(f"{mark.y} {style}" if mark.x is None else f"'-' {style}")
        data += [] if mark.x is None else [f"{mark.x} {mark.y}", "e"]
    return [*axes_of(panel, max(heights)), f"set boxwidth {width * 0.9}",
            "plot " + ", ".join(plots), *data]


def legend_of(experiment: Experiment) -> dict[str, str]:
    styles: dict[str, str] = {}
    for panel in experiment.panels:
        for curve in panel.curves:
            styles[curve.label] = (bar_style(curve.colour) if panel.categories
                                   else line_style(curve.colour, curve.dashed))
    for mark in (mark for panel in experiment.panels for mark in panel.marks):
        styles[mark.label] = mark_style(COLOURS[-1], mark.x is None)
    return styles


def write_svg(experiment: Experiment, results: dict[Point, Figures], path: Path) -> None:
    columns = min(experiment.columns, len(experiment.panels))
    rows = -(-len(experiment.panels) // columns)
    legend = legend_of(experiment)
    panel_width = PANEL_WIDTH if columns > 1 else 2 * PANEL_WIDTH
    legend_columns = max(columns, 2)
    top, bottom = 34, LEGEND_LINE * -(-len(legend) // legend_columns) + 14
    height = top + rows * PANEL_HEIGHT + bottom
    script = [f"set terminal svg size {columns * panel_width},{height} noenhanced font 'sans-serif,12' "
              "background 'white'", "set multiplot", "unset key", "set samples 2",
              "set border 3 lc rgb '#555555'", "set xtics nomirror", "set ytics nomirror", "set format y '%.10g'",
              "set grid ytics lt 1 lc rgb '#e4e4e4'", "set lmargin 12", "set bmargin 4.6",
              f"set size {1 / columns},{PANEL_HEIGHT / height}"]
    for number, panel in enumerate(experiment.panels):
        row, column = divmod(number, columns)
        script.append(f"set origin {column / columns},{1 - (top + (row + 1) * PANEL_HEIGHT) / height}")
        script += script_of(panel, results)
    entries = [f"keyentry {style} title {quoted(label)}" for label, style in legend.items()]
    script += ["reset", "unset border", "unset tics", "set origin 0,0", "set size 1,1",
               f"set label {quoted(experiment.title)} at screen 0.5,{1 - 18 / height} center font ',15'",
               f"set key at screen 0.5,{bottom / height} center top horizontal "
               f"maxcols {legend_columns} Left reverse",
               "plot [0:1][0:1] 2 notitle, " + ", ".join(entries), "unset multiplot"]
    done = subprocess.run(["gnuplot"], input="\n".join(script) + "\n", capture_output=True,
                          text=True, check=False)
    if done.returncode != 0:
        raise BenchError(f"gnuplot cannot draw {path.name}: {done.stderr.strip()}")
    path.write_text(done.stdout)
