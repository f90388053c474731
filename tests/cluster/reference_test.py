"""Compares docs/reference with real processes, for the facts that have no table in the code."""

import re
import tomllib
import unittest
from pathlib import Path

from cluster_case import ReplyError
from monitored_case import HttpCase, fetch

ROOT = Path(__file__).resolve().parents[2]
TYPES = {dict: "object", list: "list", str: "string", int: "number", float: "number",
         bool: "boolean", type(None): "null"}


def page(name):
    return (ROOT / "docs" / "reference" / f"{name}.md").read_text()


def column(text, index):
    return [line.split(" | ")[index] for line in text.splitlines() if line.startswith("| ")]


def quoted(*cells):
    return set(re.findall(r"`([^`]+)`", " ".join(cells)))


def fields_of(report, within=""):
    for name, value in report.items():
        yield within + name, TYPES[type(value)]
        if isinstance(value, dict) and name != "counters":
            yield from fields_of(value, f"{within}{name}.")
        for entry in value if isinstance(value, list) else []:
            if isinstance(entry, dict):
                yield from fields_of(entry, f"{within}{name}[].")


class Reference(HttpCase):
    local = "single+trusted"
    sites = 2
    top = ("accountability = true",)

    def test_exported_metrics_have_the_labels_of_their_rows(self):
        self.write(1)
        rows = dict(re.findall(r"(?m)^\| `(steward_\w+)` \| \w+ \| ((?:`\w+`,? )*)", page("metrics")))
        exported = {}
        for port in self.ports.values():
            for family in fetch(port, "/metrics")[1].split("# TYPE ")[1:]:
                labels = exported.setdefault(family.split()[0], set())
                labels |= set(re.findall(r'[{,](\w+)="', family)) - {"le"}
        self.assertGreater(len(exported), 250)
        self.assertEqual({name: labels for name, labels in exported.items()
                          if name not in rows or labels != quoted(rows[name])}, {})

    def test_reported_fields_have_the_paths_and_types_of_their_rows(self):
        self.write(1)
        self.kill("1.4")
        self.addCleanup(self.start_server, "1.4")
        text = tomllib.loads((ROOT / "tools/referencelib/text/status.toml").read_text())
        types = {section["within"] + path: entry.partition(":")[0].split()
                 for section in text["sections"] for path, entry in section["fields"].items()}
        reported = {(path.replace("servers[].pace.replaced[]", "replaced_for_slowness[]"), kind)
                    for path, kind in fields_of(self.cluster.health()[1])}
        self.assertLessEqual({("servers[].failure", "string"), ("servers[].graph", "object")}, reported)
        self.assertEqual({(path, kind) for path, kind in reported if kind not in types.get(path, [])}, set())

    def test_commands_are_offered_and_refused_as_listed(self):
        supported, refused = page("commands").split("\n## Refused commands")
        self.assertIn("PFADD", quoted(*column(refused, 1)))
        with self.redis() as redis:
            self.assertEqual({name.decode().upper() for name in redis.command("COMMAND", "LIST")},
                             {name.split()[0] for name in quoted(*column(supported, 0))})
            for name in quoted(*column(refused, 1)):
                words = name.split() + (["someone"] if name.endswith("USER") else [])
                with self.subTest(name), self.assertRaisesRegex(ReplyError, "ERR unknown |steward acl"):
                    redis.command(*words)


if __name__ == "__main__":
    unittest.main()
