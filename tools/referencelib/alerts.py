"""Describes the alerts of packaging/monitoring/alerts.yml."""

import re
import textwrap
from collections.abc import Iterator

from checks.tree import ROOT
from referencelib import sources
from referencelib.markdown import fenced, from_plain, table

RULES = ROOT / "packaging/monitoring/alerts.yml"


def value_of(key: str, rule: str) -> str:
    """Reads a plain or a block scalar, which is all the YAML that a rule uses."""
    found = re.search(rf"^( +){key}: (?:[|>]-?\n)?(.*(?:\n+\1 .*)*)", rule, re.MULTILINE)
    if not found:
        raise sources.Mismatch(f"give the alert {rule.split()[0]} its '{key}' in {RULES.name}")
    return textwrap.dedent(found[2])


def annotation(key: str, rule: str) -> str:
    """Expands the template as if each label had its own name, in capitals, as its value."""
    text = re.sub(r"{{ with (\S+) }}(.*?)(?:{{ else }}.*?)?{{ end }}",
                  lambda block: block[2].replace("{{ . }}", "{{ " + block[1] + " }}"),
                  " ".join(value_of(key, rule).split()))
    text = re.sub(r"{{ (?:or )?\$labels\.(\w+)[^}]*}}", lambda label: label[1].upper(), text)
    if "{{" in text:
        raise sources.Mismatch(f"teach {__file__} the template in: {text}")
    return from_plain(text)


def severity(rule: str) -> str:
    return value_of("labels", rule).strip("{}").removeprefix("severity: ")


def delay(rule: str) -> str:
    return "after " + re.sub(r"m$", " min", value_of("for", rule)) if "  for: " in rule else "at once"


def blocks() -> Iterator[str]:
    text = sources.prose("alerts")
    alerts: dict[str, list[str]] = {}
    series: list[str] = []
    for entry in re.split(r"(?m)^ +- (?=alert:|record:)", RULES.read_text("utf-8")):
        if entry.startswith("alert:"):
            alerts.setdefault(entry.split()[1], []).append(entry.removeprefix("alert:"))
        elif entry.startswith("record:"):
            series.append(entry.removeprefix("record:"))
    sources.require_same("alerts", "alerts", text["meanings"], alerts)

    yield text["introduction"]
    yield table(["Alert", "Severity", "Message"],
                ([f"[`{name}`](#{name.lower()})", severity(rule), annotation("summary", rule)]
                 for name, rules in alerts.items() for rule in rules))
    for name, rules in alerts.items():
        yield f"## {name}"
        yield text["meanings"][name]
        for rule in rules:
            yield f"**What to do:** {annotation('description', rule)}"
            yield f"The alert fires {delay(rule)}, with the severity `{severity(rule)}`, on this condition:"
            yield fenced(value_of("expr", rule))
    yield "## Computed series"
    yield text["series"]
    for rule in series:
        yield f"`{rule.split()[0]}`"
        yield fenced(value_of("expr", rule))
