"""Describes every declared metric under the name with which it is exported."""

import fnmatch
import re
from collections.abc import Iterator

from referencelib import sources
from referencelib.markdown import from_plain, names, table

DECLARATION = re.compile(r"constexpr\s+(?:metrics::)?(?:Counter|Gauge|Histogram)\s+\w+\s*[{=]")


def name_and_type(metric: dict[str, str]) -> tuple[str, str]:
    return re.findall(r"# TYPE (\w+) (\w+)", metric["exposition"])[0]


def by_metric(entries: dict[str, str], exported: list[str]) -> dict[str, str]:
    """A key of `entries` has patterns of names, without their common prefix."""
    found = {}
    for key, value in entries.items():
        for pattern in key.split():
            matches = fnmatch.filter(exported, f"steward_{pattern}")
            sources.require_known("metrics", "metrics", matches or [pattern], exported)
            found.update(dict.fromkeys(matches, value))
    return found


def blocks() -> Iterator[str]:
    text, declared = sources.prose("metrics"), sources.tables()["metrics"]
    for path, code in sources.code().items():
        if len(DECLARATION.findall(code)) != len(declared.get(path, [])):
            raise sources.Mismatch(f"the build has other metrics than src/{path}: declare metrics "
                                   "only in files named counters.h, and run tools/reference")
    sources.require_same("metrics", "sections", text["sections"], declared)
    exported = [name_and_type(metric)[0] for metrics in declared.values() for metric in metrics]
    labels, notes = by_metric(text["labels_of"], exported), by_metric(text["notes"], exported)
    sources.require_same("metrics", "labels", " ".join(text["labels"]).split(),
                         " ".join(labels.values()).split())

    def cells(metric: dict[str, str]) -> list[str]:
        name, kind = name_and_type(metric)
        if not metric["help"]:
            raise sources.Mismatch(f"give {name} a help text")
        return [f"`{name}`", kind, names(labels.get(name, "").split()),
                f"{from_plain(metric['help'])} {notes.get(name, '')}",
                metric["status_key"] and f"`{metric['status_key']}`"]

    yield text["introduction"]
    yield table(["Label", "Value"], ([names(key.split()), about] for key, about in text["labels"].items()))
    for header, section in text["sections"].items():
        yield f"## {section['title']}"
        yield section["about"]
        yield table(["Metric", "Type", "Labels", "Meaning", "Key in status"], map(cells, declared[header]))
