"""Tests that a change to the code changes the reference, or is refused until it is described."""

import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / name) for name in ("tools", "packaging")]
from manuals import Verb, entries
from referencelib import alerts, command_line, commands, limits, markdown, metrics, pages, sources, status


def with_code(files):
    return mock.patch.object(sources, "code", lambda: files)


def with_tables(**tables):
    return mock.patch.object(sources, "tables", lambda: tables)


class Reference(unittest.TestCase):
    def refused(self, pattern):
        return self.assertRaisesRegex(sources.Mismatch, pattern)

    def test_limits_are_computed_from_constants(self):
        with with_code({"wire/limits.h": "int kAll = 2ULL << 20;",
                        "a/b.cc": "int kPart =\n limits::kAll - (64 << 10); int kHalf = kPart / 2;"
                                  "int kMany = 4'000'000; Duration kWait = 2 * 30s; int kOdd = f(1);",
                        "a/c.cc": "int kMany = 1040;"}):
            self.assertEqual(limits.filled("{{bytes a kHalf}}; {{count a/b kMany}}; {{bytes a/c kMany}}; "
                                           "{{time a kWait}}"), "992 KiB; 4 million; 1,040 bytes; 60 s")
            for name, error in ("kMany", "2 times"), ("kGone", "0 times"), ("kOdd", "to compute"):
                with self.refused(error):
                    limits.constant("a", name)

    def test_a_changed_constant_makes_its_page_stale(self):
        changed = sources.code()["wire/limits.h"].replace("kMaxSites = ", "kMaxSites = 1 + ")
        problems = mock.Mock()
        with with_code(sources.code() | {"wire/limits.h": changed}):
            pages.check_reference(False, problems)
        path, line, what = problems.add.call_args.args
        self.assertIn("run tools/reference", what)
        self.assertIn("| Sites |", (sources.ROOT / path).read_text().splitlines()[line - 1])

    def test_a_new_field_or_problem_needs_a_meaning(self):
        known = sources.prose("status")["problems"]
        added = {"cli/status/new.cc": 'void add(nlohmann::json& out) { out["mood"] = {{"calm", 1}}; }'}
        with with_tables(problems=known), with_code(sources.code() | added), self.refused("calm, mood"):
            list(status.blocks())
        with with_tables(problems=[*known, "on_fire"]), self.refused("describe .*on_fire"):
            list(status.blocks())
        with with_tables(problems=set(known) - {"clock_wrong"}), self.refused("remove .*clock_wrong"):
            list(status.blocks())

    def test_a_metric_cannot_hide_in_another_file(self):
        with with_code({"a.cc": "constexpr metrics::Gauge kNew{{}};"}), with_tables(metrics={}):
            with self.refused("src/a.cc"):
                list(metrics.blocks())

    def test_a_new_variable_needs_a_meaning(self):
        with with_code({"a.cc": 'secure_getenv("HOME"); k = "STEWARD_NEW";'}), self.refused("HOME, STEWARD_NEW"):
            command_line.table_of_variables([], {})

    def test_a_help_text_can_explain_a_variable(self):
        verb = Verb(["steward", "go"], "Go to $HOME.", "", {}, {})
        with with_code({"a.cc": 'secure_getenv("HOME");'}):
            self.assertIn("| `HOME` | See [`steward go`]", command_line.table_of_variables([verb], {}))

    def test_a_command_with_a_row_is_no_longer_refused(self):
        text = {"introduction": "", "refused": "", "differences": {"b": "It differs."},
                "groups": {"g": {"title": "G", "redis": "a a|x b b|x b|y"}}}
        row = {"group": "g", "summary": "Does it", "subcommands": "x"}
        with mock.patch.object(sources, "prose", lambda _: text), with_tables(commands={"b": row}):
            page = "\n".join(commands.blocks())
        self.assertIn("| `B X` | Does it | It differs. |", page)
        self.assertIn("| G | `A`, `B Y` |", page)

    def test_the_template_of_an_alert_is_expanded(self):
        rule = ("A\n  summary: >-\n    At {{ with $labels.name }}{{ . }}{{ else }}one\n"
                "    server{{ end }} of {{ $labels.site }}.\n  other: x")
        self.assertEqual(alerts.annotation("summary", rule), "At NAME of SITE.")
        with self.refused("description"):
            alerts.annotation("description", rule)

    def test_an_option_reads_alike_on_every_machine(self):
        self.assertEqual(command_line.tidied("--keys TEXT REQUIRED (Env:STEWARD_KEYS) Excludes: --b --a", "A"),
                         ("--keys TEXT (Env:STEWARD_KEYS)", "A. It excludes `--a`, `--b`."))

    def test_a_long_argument_is_not_cut(self):
        for head in "size TEXT Excludes: --message-log", "--a-rather-long-option TEXT Needs: --b":
            self.assertEqual(entries(f"  {head}\n{'':30}The limit\n"), {head: "The limit"})

    def test_help_texts_do_not_become_markup(self):
        self.assertEqual(markdown.table(["A", "B"], [[markdown.from_plain("<a>|* `*`"), ""]]),
                         "| A |\n|---|\n| \\<a>\\|\\* `*` |")


if __name__ == "__main__":
    unittest.main()
