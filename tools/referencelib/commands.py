"""Describes the commands of the store and the gateway, and lists those that only Redis has."""

from collections.abc import Iterator
from typing import Any

from referencelib import sources
from referencelib.markdown import from_plain, names, table


def spelled(name: str) -> str:
    return name.upper().replace("|", " ")


def container_of(name: str) -> str:
    return name.partition("|")[0]


def forms_of(name: str, row: dict[str, Any]) -> list[str]:
    """A row of the store stands for all its subcommands."""
    return [f"{name}|{word}" for word in row["subcommands"].split()] or [name]


def blocks() -> Iterator[str]:
    text = sources.prose("commands")
    groups, notes = text["groups"], text["differences"]
    rows = {name: row for name, row in sources.tables()["commands"].items()
            if not row["summary"].startswith("Is refused")}
    supported = {form for name, row in rows.items() for form in [name, *forms_of(name, row)]}
    of_redis = {name for group in groups.values() for name in group["redis"].split()}
    noted = {name for key in notes for name in key.split()}
    sources.require_known("commands", "commands", noted, of_redis | rows.keys())
    sources.require_same("commands", "groups", groups, [*groups, *(row["group"] for row in rows.values())])

    if undescribed := [name for name, row in rows.items() if not row["summary"]]:
        raise sources.Mismatch(f"give the row of {undescribed[0]} a summary")

    def cells(name: str) -> list[str]:
        differences = [] if name in of_redis else ["Redis 7.0 does not have it."]
        differences += [note for key, note in notes.items() if name in key.split()]
        return [names(map(spelled, forms_of(name, rows[name]))),
                from_plain(rows[name]["summary"]), " ".join(differences)]

    def refused(group: dict[str, str]) -> list[str]:
        return [spelled(name) for name in group["redis"].split() if name not in supported
                and (name == container_of(name) or container_of(name) in supported)]

    yield text["introduction"]
    for key, group in groups.items():
        if members := sorted(name for name, row in rows.items() if row["group"] == key):
            yield f"## {group['title']}"
            yield group.get("about", "")
            yield table(["Command", "What it does", "Differences from Redis"], map(cells, members))
    yield "## Refused commands"
    yield text["refused"]
    yield table(["Group", "Refused commands", "What to use instead"],
                ([group["title"], names(refused(group)), group.get("instead", "")]
                 for group in groups.values() if refused(group)))
