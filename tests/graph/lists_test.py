"""Every list is answered, and no answer misses in silence: python3 lists_test.py PATH-OF-STEWARD"""

import json
import random
import unittest

from graph_case import BAD_INPUT, FILES, GraphCase, component, cyclonedx

LISTS = FILES / "lists"
SURE, DOUBT, CLEAN = (["shop"], []), ([], ["shop"]), ([], [])


def names_of(items):
    return sorted(item.partition("=")[0] for item in items)


def verdict(answer):
    """The products that are affected, and those that may be."""
    return names_of(one["name"] for one in answer["products"]), names_of(answer["unknown_products"])


class ListCase(GraphCase):
    """The graph is shop > web 1.0.0 > tint 5.6.1, unless a test imports another."""

    def setUp(self):
        super().setUp()
        self.take(LISTS / "lock.json")

    def answer(self, text):
        path = self.write("bad", text) if isinstance(text, str) else text
        return self.ask_json("impact", "--list", path)

    def expect(self, expected, *texts):
        for text in texts:
            with self.subTest(text):
                self.assertEqual(verdict(self.answer(text)), expected)

    def take_package(self, name, version, **more):
        self.take(cyclonedx(component("shop"), [component(name, version, **more)]))


class Answers(ListCase):
    def test_lines_that_are_not_understood_stand_beside_the_answer(self):
        for name, lines in {"title-colon.txt": [1], "source-footer.txt": [2], "note-period.txt": [1],
                            "md-link.md": [3], "indicators.csv": [3], "task-list.md": [], "tree.txt": [],
                            "row-numbers.csv": [], "date-first.csv": [], "yes-no.csv": [],
                            "product-component.csv": []}.items():
            with self.subTest(name):
                answer = self.answer(LISTS / name)
                text = (LISTS / name).read_text().splitlines()
                self.assertEqual(verdict(answer), SURE)
                self.assertEqual(answer["list"]["not_understood"],
                                 [{"line": number, "text": text[number - 1]} for number in lines])
        for verb in "impact", "what-if":
            self.assertIn("lines that were not understood: 1\n  line 1: Affected packages:\n",
                          self.ask(verb, "--list", LISTS / "title-colon.txt"))

    def test_a_list_of_which_nothing_is_understood(self):
        self.assertIn("it has no entry\nlines that were not understood: 1\n",
                      self.ask("impact", "--list", self.write("bad", "5.6.1\n")))

    def test_only_json_and_empty_lists_are_refused(self):
        for text, words in (('[ {"name": "tint"} ]', "is JSON"), ('["tint"]', "is JSON"), ("{}", "is JSON"),
                            ("# none yet\n", "lists nothing"), ("Package,Version\n", "lists nothing")):
            self.assertIn(words, self.ask("impact", "--list", self.write("bad", text), code=BAD_INPUT))
        self.expect(SURE, "[x] tint@5.6.1", "[Advisory]\ntint@5.6.1")

    def test_coloured_output_of_a_tool(self):
        self.expect(SURE, "└── \x1b[1;31mtint\x1b[0m@5.6.1\x1b[")

    def test_bounds_and_notes(self):
        self.expect(SURE, *(LISTS / name for name in (
            "versions-up-to.csv", "operator-column.csv", "from-to.csv", "update-to.csv",
            "note-between-versions.txt", "onward.txt")))

    def test_columns_that_fit_equally_well_all_count(self):
        self.expect(SURE, "Package,Version,Other version\ntint,5.6.0,5.6.1", "Name,Version,Module\ntint,5.6.1,x",
                    "Package,Component,Version\nx,tint,5.6.1", "Package,Malicious,Version\ntint,yes,5.6.1")

    def test_a_header_that_may_be_prose_hides_nothing(self):
        self.expect(SURE, "Malicious packages (no fix available)\ntint 5.6.1", "Product,Plugin,Version\nShop,tint,5.6.1",
                    "Bad packages without a patch\ntint steals tokens", "Packages to upgrade\ntint@5.5.0, 5.6.1",
                    "Product,Plugin,Version\nShop,tint,<6")
        self.expect(CLEAN, "Compromised package versions\nModule,Version,Date\ntint,5.6.0,2025-09-08")
        self.expect(DOUBT, "Module,Fixed,Version\ntint,5.6.1,5.6.0",
                    "x@1\nhttps://example.org/package/tint/v/5.6.1 | see the release notes")
        self.take_package("typescript", "5.6.1")
        self.expect(SURE, "typescript (malicious package, no fix)")
        self.expect(CLEAN, "tint (malicious package, no fix)")

    def test_marks_in_a_list(self):
        self.expect(SURE, "corrupt:tint@5.6.1")
        self.expect(CLEAN, "corrupt:tint@5.6.0", "client:Tint Ltd", "# We read all of tint.\ncleared:tint")


class Mentions(ListCase):
    def test_the_answer_quotes_the_line(self):
        for name, line in ("heading-versioned.md", 1), ("heading-per-package.md", 2), ("also-affected.csv", 2):
            answer = self.answer(LISTS / name)
            self.assertEqual(verdict(answer), DOUBT, name)
            quoted = (LISTS / name).read_text().splitlines()[line - 1]
            self.assertEqual(answer["possibly_affected"], [{
                "name": "tint=5.6.1", "like": "tint", "reason": f"line {line} says more than was understood: {quoted}"}])

    def test_whatever_an_entry_did_not_use(self):
        self.expect(DOUBT, "tint@5.6.0 # and the next", "tint 5.6.0 and its successor",
                    "Package,Version,Fixed\ntint,5.6.0,5.6.2", "Package,Version (or older)\ntint,5.6.3",
                    "Package,Version\n[tint](https://example.org),5.6.1", "<td>tint</td><td>5.6.1</td>",
                    "x@1\nhttps://example.org/package/tint/v/5.6.1", "# tint-5.6.1.tgz", "1.tint 5.6.1",
                    "包tint版本 5.6.1", "tint:\n  - 5.6.1", "@tint@5.6.1", "corrupt:tint 5.6.1")

    def test_a_line_that_continues_an_entry(self):
        self.expect(DOUBT, "tint 5.6.0\n  5.6.1", "Type,Package,Version\nnpm,tint,5.5.0\nnpm,,5.6.0\nnpm,,5.6.1")

    def test_a_version_on_a_later_line(self):
        self.expect(DOUBT, *(f"tint@5.6.0\n{rest}" for rest in (
            "Also: 5.6.1", "and also 5.6.1", "Affected 5.7.0", "  <= 5.7.0", "< 6", "and later", "through 5.7.0",
            "# also 5.6.1", "Steals tokens\n\n5.6.1", "version=5.6.1", "Fixed in 5.6.2")))
        self.expect(DOUBT, "Package,Version\ntint,5.6.0\n,<5.7", "Package,Version\ntint,5.6.0\nAlso: 5.6.1")
        self.assertEqual(self.answer("tint@5.6.0\nAlso: 5.6.1")["possibly_affected"][0]["reason"],
                         "line 2 says more than was understood: Also: 5.6.1")

    def test_the_next_entry_does_not_continue_the_previous_one(self):
        self.expect(CLEAN, *(f"tint@5.6.0\n{rest}" for rest in (
            "x@5.6.1", "x==5.6.1", "@acme/x 5.6.1", "web 5.6.1", "x 1.0", "x 1.0\n5.6.1", "through@2.3.8",
            "Steals tokens from all users")))
        self.expect(CLEAN, "Package,Version,Note\ntint,5.6.0,\nx,5.6.1,fixed in 5.7")

    def test_names_with_spaces_and_similar_names(self):
        self.take_package("Acme Tint", "5.6.1")
        self.expect(DOUBT, "## About Acme Tint 5.6.")
        self.take_package("node-tint", "1:5.6.1-1", purl="pkg:deb/debian/node-tint")
        self.expect(DOUBT, "## tint 5.6.1")
        self.expect(CLEAN, "x@1\n## tint 5.6.0")

    def test_a_line_that_is_used_whole_raises_no_doubt(self):
        self.expect(CLEAN, "tint@5.6.0, web@0.9.0, x@5.6.1", "- `tint` 5.6.0 and 5.6.2", "7,npm,tint,5.6.0,CVE-2026-1",
                    "- [x] tint==5.6.0", "Package,Version,Date,Note\ntint,5.6.0,2025-09-08,-",
                    "Package,Operator,Version\ntint,=,5.6.0", "Package,Version,purl\ntint,5.6.0,pkg:npm/tint@5.6.0",
                    "tint@5.6.0\nSource: https://example.org/advisory", "x@1 # tinted, untint, tint-extra")

    def test_titles_and_keywords_name_no_package(self):
        self.take(cyclonedx(component("shop"), [component(name, "9.9") for name in ("type", "through", "npm")]))
        self.expect(CLEAN, "Type,Package,Version\nnpm,x,1.0 through 2.0")

    def test_quoted_lines_are_text_and_bounded(self):
        text = "x@1\n" + "\x1b[2J\u202e\x9b? " * 2000 + "“tint” " + "y " * 2000 + "\n" + "\x1b]0;?\x07 no.\n" * 1500
        said = self.ask("impact", "--list", self.write("bad", text), "--all")
        self.assertRegex(said, r"line 2 says more than was understood: ….* “tint” y .*…\n")
        self.assertIn("lines that were not understood: 1501\n", said)
        self.assertIn("  … and 501 more\n", said)
        self.assertTrue(said.replace("\n", "").isprintable())
        self.assertLess(max(map(len, said.splitlines())), 300)

    def test_the_work_is_bounded(self):
        self.take(cyclonedx(component("shop"), [component(f"g{number}/core") for number in range(20_000)]))
        cores = "".join(f"core@2.{number}\n" for number in range(2000))
        self.assertIn("divide the list", self.ask("impact", "--list", self.write("bad", cores), code=BAD_INPUT))
        self.ask("impact", "--list", self.write("bad", "core\n" * 2000))


class Comments(ListCase):
    def test_prose_is_quoted_and_changes_no_label(self):
        self.take(cyclonedx(component("shop"), [component(name) for name in ("once", "which", "table", "tint")]))
        prose = "# This table, which we update once a day, has the bad releases."
        answer = self.answer(f"{prose}\ntint:5.6.1\n")
        self.assertEqual((verdict(answer), answer["possibly_affected"]), (CLEAN, []))
        self.assertEqual((answer["list"]["comments_with_names"], answer["list"]["comments"]),
                         (1, [{"line": 1, "text": prose}]))
        for verb in "impact", "what-if":
            self.assertIn(f"comments that name a package without a version: 1\n  line 1: {prose}\n",
                          self.ask(verb, "--list", self.write("bad", prose)))

    def test_numbers_that_are_not_the_version_of_the_name(self):
        self.expect(CLEAN, "# tint", "x@1 # like tint", "x@5.6.1 # like tint", "x,1.0 # like tint, since 2025",
                    "# Worm 2.0, tint and 500 others", "# tint 2025-09-08", "# tint, 500 others",
                    "# We checked tint. 2.0 is next.", "# https://example.org/tint", "# Like tint\nx:5.6.1\ny 5.6.1",
                    "# Like tint\n# Format 2.0\nx@1", "## tint\ntint@5.6.0")

    def test_a_version_beside_the_name_raises_a_doubt(self):
        self.expect(DOUBT, "# tint@5", "# tint 5.x", "# `tint` (5.6.0)", "x@1 # tint before 5.7", "# tint < 6",
                    "# tint is affected up to 5.7", "# tint: all versions", "# All versions of tint",
                    "# Up to 5.7 of tint", "# tint was hijacked, and 5.6.1 steals tokens")

    def test_a_version_below_the_name_raises_a_doubt(self):
        self.expect(DOUBT, "## tint\nSteals tokens\n\n- Affected: < 5.7", "## tint\nAll versions", "# tint\n# 5.6.1",
                    "## tint\nMalware: 5.6.1", "## tint\nVersion 5.6.1", "# These are the bad releases of tint:\n5.6.1")

    def test_a_range_raises_a_doubt_at_any_distance(self):
        self.expect(DOUBT, "# Malicious code in tint (npm)\nAffected versions: < 5.7.0",
                    "# Malicious code was found in tint\nAll versions are affected",
                    "# tint was hijacked in versions before 5.7.0", "# tint: backdoor in >= 5.6.0",
                    "# tint has a backdoor in 5.6.x", "x@1 # tint was hijacked, versions 5.6.0 to 5.6.3",
                    "# tint steals tokens in 5.6.0 and later", "# tint was hijacked in 5.6.0-5.6.3")

    def test_a_header_keeps_its_meaning(self):
        for table in ("Package,Version,Fixed\ntint,5.6.0,5.6.1", "Package,Fixed version\ntint,5.7.0",
                      "Version;Package\n5.6.1;tint", "Package\tVersion\tCVSS\ntint\t5.6.0\t9.8",
                      "package version fixed\ntint 5.6.0 5.6.1", "Package,Version (or older)\ntint,5.6.3",
                      "Package,First affected version,Last affected version\ntint,5.0,5.7",
                      "| Package | Version | Severity |\n|-|-|-|\n| tint | 5.6.0 | high |",
                      "Scope,Name,Version\n# A remark\n\n@other,tint,5.6.1"):
            for sign in "# ", "## ", "# Columns: ", *([] if table.startswith("|") else ["#"]):
                with self.subTest(sign + table):
                    self.assertEqual(self.answer(sign + table), self.answer(table))

    def test_comments_from_a_spreadsheet_or_a_terminal(self):
        self.expect(CLEAN, '"# Others, like tint, are fine",,\nx,1.0,', "\x1b[32m# Like tint\x1b[0m\nx@1")
        self.expect(SURE, '"# Package","Fixed"\n"tint","5.7.0"')

    def test_prose_is_no_header(self):
        for prose in ("# Compromised package versions", "# Packages to upgrade", "# Packages, versions",
                      "# package name version", "# Bad packages, of which no fixed version exists"):
            for rows in ("tint {} 5.5.0", "tint,{}", "x@1, tint@{}", "Type,Package,Version\nnpm,tint,{}"):
                self.expect(SURE, f"{prose}\n{rows.format('5.6.1')}")
                self.expect(CLEAN, f"{prose}\n{rows.format('5.6.0')}")


class FixedVersions(ListCase):
    def test_a_fixed_version_is_not_corrupt(self):
        for fix in ("fixed: 5.6.1", "Fixed in v5.6.1.", "**Patched versions:** >= 5.6.1", "fix: 4.9.9, 5.6.1",
                    "upgrade to 5.6.1 or later", 'fixed_version: "5.6.1"', "Not affected: 5.6.1", "safe: tint@5.6.1",
                    "fixed in tint 5.6.1", "fixed:5.6.1"):
            self.expect(DOUBT, *(form.format(fix) for form in (
                "tint 5.6.0 {}", "tint@5.6.0, {}", "tint 5.6.0\n{}", "tint < 5.6.1 ({})", "tint # {}", "tint\n  {}",
                "- package: tint\n  affected: <5.6.1\n  {}", "Package;Version\ntint;5.6.0 {}")))
        self.expect(DOUBT, "Package,Affected,Fixed in\ntint,<5.6.1,5.6.1", "tint\nfixed:\n - 4.9.9\n - 5.6.1",
                    "Package: tint\nSummary: steals tokens\nFixed: 5.6.1", "tint\nSteals tokens.\nfixed: 5.6.1",
                    "tint\nAffected versions: <5.6.1\nPatched versions: 5.6.1")
        self.assertEqual(self.answer("tint <5.6.1\nfixed: 5.6.1")["possibly_affected"][0]["reason"],
                         "line 2 calls this version fixed: fixed: 5.6.1")

    def test_several_fixed_versions(self):
        self.expect(DOUBT, *(f"tint 5.6.0 fixed: 4.1.1{gap}5.6.1" for gap in (" (LTS), ", " / ", "; ", " & ")),
                    "tint\nfixed:\n - v5.6.1", "# Package,Version,Fixed\ntint,unknown,5.6.1")

    def test_only_a_word_of_the_same_clause_denies_a_fix(self):
        self.expect(DOUBT, "tint 5.6.0 is compromised. Upgrade to tint@5.6.1",
                    "tint 5.6.0 (malicious), upgrade to tint@5.6.1")
        self.expect(SURE, "Don’t upgrade to tint@5.6.1")

    def test_bad_versions_stay_corrupt(self):
        self.expect(SURE, "Malicious update to tint 5.6.1", "Don't upgrade to tint@5.6.1")
        self.expect(SURE, "tint 5.6.1 fixed: 5.6.2", "tint <5.7\nfixed: 5.7.0", "tint 5.6.1\nfixed: 5.6.1",
                    "tint\nx\nfixed: 5.6.1", "tint\nfixed: x@5.6.1", "tint\nfixed: 5.6.1\ntint <5.7",
                    "tint (not fixed in 5.6.1)", "tint 5.6.0 (fixed), 5.6.1", "x 1.0 fixed: 1.1, tint@5.6.1",
                    "Update: tint@5.6.1", "tint\nfixed after 5.6.1", "tint\nfixed: > 5.6.1",
                    "Package,Status,Version\ntint,fixed,5.6.1", "Package,Note,Version\ntint,fixed in 5.7,5.6.1")

    def test_a_package_that_is_named_like_a_label(self):
        self.take_package("patch", "2.7.6")
        self.expect(SURE, "patch 2.7.6", "patch: 2.7.6", "patch:2.7.6", "patch version 2.7.6")
        self.take_package("fixed", "1.2.3")
        self.expect(SURE, "fixed@1.2.3", "fixed,1.2.3", "fixed:1.2.3", "fixed==1.2.3", "fixed 1.2.3")
        self.expect(DOUBT, "fixed: 1.2.3")
        self.expect(CLEAN, "patched: 1.2.3")


class Doubts(ListCase):
    def test_versions_and_names_that_cannot_be_compared(self):
        for name, bad, product, reason in (
                ("scala-suffix.json", "org.acme:queue:3.7.1", "stream", "queue_2.13 differs only in a prefix or suffix"),
                ("distribution-prefix.json", "fetchy==2.31.0", "image", "python3-fetchy differs only in a prefix"),
                ("distribution-prefix.json", "tint@5.6.1", "image", "node-tint differs only in a prefix"),
                ("action-commit-digit.json", "acme/changed@45.0.7", "pipeline", "a commit cannot be compared"),
                ("action-commit-letter.json", "acme/changed@45.0.7", "pipeline", "a commit cannot be compared"),
                ("action-floating-tag.json", "acme/changed@45.0.7", "pipeline", "v45 may stand for 45.0.7"),
                ("action-floating-tag.json", "acme/changed@0e58ed8", "pipeline", "a commit cannot be compared"),
                ("lock-resolved.json", "tint@5.6.1", "shop", "resolves it to the archive of tint 5.6.1"),
                ("lock.json", "tint@5", "shop", "5 may stand for 5.6.1")):
            with self.subTest(name):
                self.take(LISTS / name)
                answer = self.answer(bad)
                self.assertEqual(verdict(answer), ([], [product]))
                self.assertIn(reason, answer["possibly_affected"][0]["reason"])

    def test_other_versions_of_them_are_absent(self):
        for name, bad in (("scala-suffix.json", "org.acme:queue:3.7.2"), ("distribution-prefix.json", "tint@5.6.0"),
                          ("action-floating-tag.json", "acme/changed@4.5.0"), ("lock-resolved.json", "tint@5.6.2")):
            self.take(LISTS / name)
            self.expect(CLEAN, bad)

    def test_an_address_of_another_package_in_an_old_lock_file(self):
        self.take({"name": "shop", "lockfileVersion": 1, "dependencies": {
            "tint": {"version": "1.0.0", "resolved": "https://registry.example/@acme%2fhue/-/hue-4.1.1.tgz?a=b"}}})
        self.expect(DOUBT, "@acme/hue@4.1.1")
        self.expect(CLEAN, "@other/hue@4.1.1")


class Noise(ListCase):
    def test_npm_scopes_differ(self):
        self.expect(CLEAN, LISTS / "other-scope.txt", "@other/web@1.0.0 steals tokens", "x@1 # @web/other 1.0.0")
        self.take_package("@acme/core", "1.0.0", purl="pkg:npm/%40acme/core@1.0.0")
        self.expect(CLEAN, "@other/core", "pkg:npm/%40other/core@1.0.0", "pkg:npm/core")
        self.expect(DOUBT, "core@1.0.0")

    def test_npm_and_pypi_differ(self):
        self.take_package("redis", "4.0.0", purl="pkg:pypi/redis@4.0.0")
        self.expect(CLEAN, "pkg:npm/redis@4.0.0", "pkg:npm/redis", "pkg:npm/redis@4.0.0 steals tokens")
        self.assertEqual(self.answer("pkg:conda/redis@4.0.0")["possibly_affected"][0]["reason"],
                         "it has this name in the ecosystem pypi")

    def test_a_list_may_name_the_ecosystem(self):
        self.take_package("redis", "4.0.0", purl="pkg:pypi/redis@4.0.0")
        forms = ("{}:redis@4.0.0", "{}:redis", "{},redis,4.0.0", "{}: redis 4.0.0 steals tokens", "corrupt:{}:redis@4.0.0",
                 "Ecosystem,Package,Version\n{},redis,4.0.0", "Name,Version,Type,Note\nredis,4.0.0,{},steals tokens",
                 "Package,Version,purl,Note\nredis,4.0.0,pkg:{}/redis@4.0.0,steals tokens")
        self.expect(CLEAN, *(form.format("npm") for form in forms))
        self.expect(SURE, *(form.format("PyPI") for form in forms))
        self.assertEqual(self.answer("npm,redis,4.0.0")["absent"], [{"name": "redis=4.0.0", "there_is": []}])
        self.assertIn("no item is called", self.ask("impact", "npm:redis@4.0.0", code=BAD_INPUT))
        self.expect(SURE, "npm:redis@4.0.0\npypi:redis@4.0.0", "npm:x@1, redis==4.0.0", "npm, PyPI, redis 4.0.0",
                    "npm worm reaches redis 4.0.0", 'Ecosystem,Package,Version\n"npm, PyPI",redis,4.0.0')
        self.expect(DOUBT, "npm:redis@4.0.0 # also on PyPI")
        self.take_package("redis", "4.0.0")
        self.expect(SURE, "npm:redis@4.0.0", "pypi:redis@4.0.0")

    def test_a_column_whose_title_is_understood_is_used(self):
        for title, cell in (("Severity", "high"), ("CVSS", "9.8"), ("Published", "2025-09-08 13:16 UTC"),
                            ("Link", "https://example.org/tint/v/5.6.0"), ("Weekly downloads", "300000"),
                            ("Maintainer", "Ann Lee"), ("SHA256", "ab12" * 16), ("Type", "malware")):
            self.expect(CLEAN, f"Package,Version,{title}\ntint,5.6.0,{cell}")
        self.expect(DOUBT, *(f"Package,Version,{title}\ntint,5.6.0,{cell}" for title, cell in (
            ("Link", "https://example.org/tint/v/5.6.1"), ("Advisory", "and later"), ("Note", "steals tokens"))))

    def test_a_prefix_belongs_to_a_name_in_npm(self):
        self.take_package("node-fetch", "2.6.1", purl="pkg:npm/node-fetch@2.6.1")
        self.expect(CLEAN, "fetch")

    def test_versions_in_brackets(self):
        self.expect(CLEAN, LISTS / "brackets.md", "tint [5.6.0]", "tint [5.5.0, 5.6.0, 5.7.0]", 'tint ["5.9.8","5.9.9"]')
        self.expect(SURE, "tint [5.6.0, 5.6.1]", "tint [5.0,6.0]", "tint [5.0, 6.0)", "tint [5.0,]", "tint [,6.0]", "tint [1]")

    def test_an_install_folder_makes_no_part(self):
        self.take(LISTS / "nested-dependencies.json")
        answer = self.ask_json("impact", "bad")
        self.assertEqual((answer["corrupt"], answer["suspect"]), (["bad=1.0.0"], ["shop=1"]))
        bundled = json.loads((LISTS / "nested-dependencies.json").read_text())
        bundled["components"][0]["components"][0]["properties"] = [{"name": "cdx:npm:package:bundled", "value": "true"}]
        self.take(bundled)
        self.assertEqual(names_of(self.ask_json("impact", "bad")["corrupt"]), ["bad", "tint"])


class Products(ListCase):
    def test_json_names_the_top_components_of_a_file_without_a_product(self):
        path = str(LISTS / "no-product.json")
        self.take(LISTS / "no-product.json")
        answer = self.ask_json("impact", "tint")
        self.assertEqual([(one["name"], one["ways"]) for one in answer["products"]],
                         [(path, [[path, "web=1", "tint=5.6.1"]]), ("web=1", [["web=1", "tint=5.6.1"]])])
        self.assertEqual(answer["files"], [{"product": path, "file": path}, {"product": "web=1", "file": path}])
        self.assertEqual(self.answer("# tint 5.6.1")["unknown_products"], [path, "web=1"])
        self.assertIn("products that contain it: 1 of 1\n", self.ask("impact", "tint"))


class RandomLists(ListCase):
    """A bad package's name and version, in random prose, Markdown and tables."""

    PACKAGES = {"tint": "5.6.1", "@acme/hue": "4.1.1", "left_pad.js": "0.3.0-rc.1", "7zip-bin": "5.2.0"}
    WORDS = """the a malicious release of was removed steals tokens see also affected and or in to up version versions
        package fixed not npm Note: Source: other other@2.0.1 1.0.0 9.9 12 2025-09-08 CVE-2026-1 https://example.org/a
        (removed) (see below) - – # * | , ; ✅ → 版本 [1] yes""".split()
    TITLES = """Package Name Component Product Version Versions Affected Fixed Malicious From To Note Date Type Scope
        purl # Indicator""".split() + ["Affected versions", "Also affected", "Package URL", "Safe version", ""]
    WRAPS = ["{}"] * 6 + ["`{}`", "**{}**", "_{}_", "~~{}~~", '"{}"', "'{}'", "“{}”", "({})", "[{}]", "<b>{}</b>",
                          "[{}](https://example.org/b)", "{}.", "{},", "{}:", "{}!"]
    OPENINGS = [""] * 4 + ["# ", "### ", "- ", "* ", "- [ ] ", "1. ", "> ", "└── ", "\t", "// ", "+", "<li>"]

    def prose(self, draw, most):
        return " ".join(draw.choices(self.WORDS, k=draw.randint(0, most)))

    def pieces(self, draw, name, version):
        """The name and the version as one piece of text or two, perhaps beside a version that is not installed."""
        def wrapped(text):
            return draw.choice(self.WRAPS).format(text)

        form = draw.choice([None] * 8 + ["{n}@{v}", "{n}=={v}", "{n}:{v}", "{n} v{v}", "pkg:npm/{n}@{v}", "{n}-{v}.tgz",
                                         "https://example.org/package/{n}/v/{v}"])
        if form:
            return [wrapped(form.format(n=name, v=version))]
        return [wrapped(name + draw.choice(["", "@0.0.1", " 0.0.1"])), wrapped(version)]

    def text(self, draw, name, version):
        cells = self.pieces(draw, name, version) + [self.prose(draw, 3) for _ in range(draw.randint(0, 3))]
        if draw.random() < 0.5:
            draw.shuffle(cells)
        lines = [draw.choice(self.OPENINGS) + self.prose(draw, 6) for _ in range(draw.randint(0, 3))]
        if separator := draw.choice([None] * 4 + [",", ";", "\t", " | ", "   "]):
            lines += [separator.join(draw.choices(self.TITLES, k=len(cells) + draw.randint(-1, 1))), separator.join(cells)]
        else:
            lines.append(draw.choice(self.OPENINGS) + " ".join(cells))
        return "\n".join(["x@1", *lines, self.prose(draw, 6)])

    def test_none_gets_no_product_without_a_doubt(self):
        self.take(cyclonedx(component("shop"), [component(name, version, purl=f"pkg:npm/{name}@{version}")
                                                for name, version in self.PACKAGES.items()]))
        for seed in range(600):
            draw = random.Random(seed)
            name, version = draw.choice(list(self.PACKAGES.items()))
            text = self.text(draw, name, version)
            with self.subTest(seed=seed, text=text):
                answer = self.answer(text)
                self.assertIn(verdict(answer), (SURE, DOUBT))
                self.assertIn(f"{name}={version}", answer["corrupt"] + answer["unknown"])

    def test_none_loses_a_version_on_the_next_line(self):
        for seed in range(300):
            draw = random.Random(seed)
            first = draw.choice(["tint@5.6.0", "- `tint` 5.6.0", "tint", "Package,Version\ntint,5.6.0",
                                 "| Package | Version |\n|-|-|\n| tint | 5.6.0 |"])
            # A separator would make the line a row, and NAME@VERSION would make it another entry.
            words = [word for word in self.prose(draw, 3).split() if word not in ",|" and "@" not in word]
            words.insert(draw.randint(0, len(words)), draw.choice(self.WRAPS).format("5.6.1"))
            text = f"{first}\n{draw.choice(self.OPENINGS)}{' '.join(words)}"
            with self.subTest(seed=seed, text=text):
                self.assertIn(verdict(self.answer(text)), (SURE, DOUBT))


if __name__ == "__main__":
    unittest.main()
