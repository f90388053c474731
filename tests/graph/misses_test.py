"""No answer misses a product without a word: python3 misses_test.py PATH-OF-STEWARD"""

import itertools
import json
import random
import unittest
import xml.etree.ElementTree as xml

from graph_case import BAD_INPUT, FILES, GraphCase, component, cyclonedx, spdx

MISSES = FILES / "misses"


def names_of(items):
    return sorted(item.partition("=")[0] for item in items)


class MissesCase(GraphCase):
    def load(self, *names):
        return self.take(*(MISSES / name for name in names))

    def products(self, *question):
        """The names of those that are affected, and of those that may be."""
        found = self.ask_json("impact", *question)
        return names_of(one["name"] for one in found["products"]), names_of(found["unknown_products"])


class Lists(MissesCase):
    def test_each_is_read_and_the_answer_says_how(self):
        self.load("lock.json")
        for name, words in (("list-colon.txt", "names, each with"), ("list-colon-space.txt", "names, each with"),
                            ("list-quoted.txt", "names, each with"), ("list-markdown.md", 'names in "Package"'),
                            ("list-two-version-columns.csv", 'versions in "Compromised versions"'),
                            ("list-ecosystem-column.csv", 'names in "Package", versions in "Version"')):
            found = self.ask_json("impact", "--list", MISSES / name)
            self.assertEqual((self.products("--list", MISSES / name), found["absent"]), ((["shop"], []), []), name)
            self.assertIn(words, found["list"]["read_as"])
            for verb in "impact", "what-if":
                self.assertRegex(self.ask(verb, "--list", MISSES / name), f"read as .*{words}.* is tint=5.6.1\n")
        self.assertEqual(self.tainted("--list", MISSES / "list-colon.txt"),
                         ["@acme/hue=4.1.1", "shop=1.0.0", "tint=5.6.1"])

    def test_the_ways_in_which_people_lay_out_a_list(self):
        self.load("lock.json")
        for text in ("Package,Version\nx,1\n\nVersion;Name\n5.6.1;tint", "tint\u00a05.6.1\u00a0",
                     "Product,artifactId,Version\nTint Pro,tint,5.6.1", "Name,Package ID,Version\nx,tint,5.6.1",
                     "Affected packages\ntint 5.6.1 # see x, y", "Scope,Package,Version\n@acme,@acme/hue,4.1.1",
                     "| # | Package | Version |\n| 1 | x<br>tint | 5.6.1 |", "#,Package,Version\n1,tint,5.6.1",
                     "Advisory,Package,Version\nIssue #656,tint,5.6.1",
                     "CVE\tPackage\tSeverity\tVersion\n\ttint\thigh\t5.6.1",
                     "```csv\nOur list,,\nPackage,Version,Date\ntint,5.6.1,\n```",
                     "Package,Version\nx,1\n\ny@6.2.2, tint@5.6.1",
                     "```tint@5.6.1\nx@1```", "x@1\n```tint@5.6.1```",
                     "Issue,Package,Version\nGHSA-1,x,1\n#656,tint,5.6.1",
                     "Source,Package,Version\nSlack #security,tint,5.6.1",
                     "tint,5.6.1 # hijacked, see the advisory.",
                     "tint@5.6.1 #hijacked, see the advisory.",
                     "| Package | # of downloads | Version |\n| tint | 300 | 5.6.1 |",
                     "| Source | Package | Version |\n| Slack # security | tint | all |",
                     "NAME,VERSION,PACKAGETYPE\ntint,5.6.1,library",
                     "Package-Name,Version,Product\ntint,5.6.1,Storefront",
                     "Package,Affected-versions,Current version\ntint,5.6.1,5.6.2",
                     "ID      Severity Package Version\nMAL-1   high     tint    5.6.1",
                     "x@1\ntint (malicious package, no fix)\ny@2", "x@1\ntint - package not patched",
                     "Package,Version,Note\nx,5,\ntint,every version,bad package",
                     "Package  Affected versions  Fixed\ntint  < 5.6.2  5.6.2",
                     "Ecosystem\tPackage\tVersion\nnpm\t\ttint\t5.6.1"):
            self.assertEqual(self.products("--list", self.write("bad", text)), (["shop"], []), text)

    def test_a_name_that_a_misread_table_would_hide_is_possibly_affected(self):
        self.load("lock.json")
        for text, line in (("Name,Version,Package ID\ntint,5.6.1,PKG-0042", 2),
                           ("Compromised packages and versions\ntint@5.6.1, x@1", 2),
                           ("Ecosystem,Package,Version\nnpm,x,1\n\ntint@5.6.1, y@2", 4),
                           ("Package,Version\nx,1\n\ny 2.0, tint 5.6.1", 4),
                           ("Package  Affected versions  Fixed\ntint  5.6.1  5.6.2", 2),
                           ("Package  Severity  Version  Fixed\ntint            5.6.1    5.6.2", 2),
                           ("Package\tSeverity\tVersion\tFixed\ntint\t\t5.6.1\t5.6.2\tsee blog", 2)):
            bad = self.write("bad", text)
            self.assertEqual(self.products("--list", bad), ([], ["shop"]), text)
            self.assertIn(f"line {line} says more",
                          self.ask_json("impact", "--list", bad)["possibly_affected"][0]["reason"])

    def test_the_command_line_takes_what_a_list_does(self):
        self.load("lock.json")
        for bad in "tint@<6", "tint>=5", "tint:5.6.1", "npm:@acme/hue:4.1.1", "pkg:npm/tint@5.x":
            self.assertEqual(self.products(bad), (["shop"], []), bad)


class NearNames(MissesCase):
    def test_they_are_possibly_affected_beside_exact_matches(self):
        for files, bad, sure, unsure, reason in (
                (("image-library-only.json", "image-with-tools.json"), "pack-utils=5.6.0",
                 "full-image", "slim-image", "its source package is pack-utils"),
                (("spdx3-wildcard-cpe.json", "cpe-full.json"), "cpe:2.3:a:packers:pack:5.6.0:*:*:*:*:*:*:*",
                 "camera", "router-image", "cpe:*:pack differs only"),
                (("spdx3-wildcard-cpe.json", "cpe-full.json"), "pack", "camera", "router-image", "cpe:*:pack"),
                (("maven-guessed-group.json", "maven-right-group.json"), "org.acme.json:mapper-lite:1.9.13",
                 "payroll", "ledger", "differs only in its group"),
                (("go-subpath.json", "go-plain.json"), "example.org/acme/bus/v2@2.10.14",
                 "beacon", "relay", "module suffix"),
                (("pypi.json", "pypi2.json"), "torchy==2.1.0", "bot2", "bot", "2.1.0+cpu may be a build")):
            self.load(*files)
            self.assertEqual(self.products(bad), ([sure], [unsure]), bad)
            self.assertIn(reason, self.ask_json("impact", bad)["possibly_affected"][0]["reason"])
            for verb in ("impact",), ("what-if",), ("blast",), ("why", unsure):
                self.assertRegex(self.ask(*verb, bad), r"\npossibly affected: \d\n  .* may be ")
            self.load(files[0])
            self.assertEqual(self.products(bad), ([], [unsure]), bad)

    def test_a_file_a_path_or_a_variant_of_a_package(self):
        self.load("lock.json")
        for bad in "tint-5.6.1.tgz", "tint_5.6.1-1_amd64.deb", "tint/5.6.1", "tint:amd64@5.6.1", "tint/tls":
            self.assertEqual(self.products("--list", self.write("bad", bad)), ([], ["shop"]), bad)

    def test_wildcards_in_the_cpe_of_a_question(self):
        self.load("cpe-full.json")
        self.assertEqual(self.products("cpe:2.3:a:*:pack:5.6.0:*:*"), ([], ["camera"]))
        self.assertEqual(self.products("cpe:2.3:a:packers:pack:5.6.*:*:*"), (["camera"], []))

    def test_another_version_or_name_is_not_near(self):
        self.load("pypi.json", "maven-guessed-group.json")
        for bad in "torchy==2.1", "torchy==2.1.0+cpu", "torchy==2.1.0+cuda":
            self.ask("impact", bad)
        for bad in "torchy==2.1.1", "torchy-2.1.1.whl", "torchy-extra", "org.x:mapper-lite:1.9.1", "org.x:mapper:1.9.13":
            self.assertIn("no item is called", self.ask("impact", bad, code=BAD_INPUT))

    def test_the_standard_library_of_go_has_two_names(self):
        self.load("go-subpath.json", "go-plain.json")
        self.assertEqual(self.products("stdlib@1.21.3"), (["beacon", "relay"], []))

    def test_a_version_that_is_really_another(self):
        self.load("really.json")
        self.assertEqual(self.products("libpack5=5.4.5"), (["fixed-image"], []))
        self.assertIn("no item is called", self.ask("impact", "libpack5=5.6.1", code=BAD_INPUT))


class Files(MissesCase):
    def test_what_valid_files_say_is_not_lost(self):
        for name, bad, way in (
                ("spdx3-upper-case.json", "Acme.Zip", ["till=1.0", "Acme.Web=2.0.0", "Acme.Zip=3.1.0"]),
                ("spdx3-identifier-by-name.json", "pkg:nuget/Acme.Zip@3.1.0", ["till=1.0", "ZipKit=3.1.0"]),
                ("spdx3-inline-elements.json", "zipkit", ["till=1.0", "zipkit=3.1.0"]),
                ("xml-foreign-version.xml", "tint@5.6.1", ["shop=1.0", "tint=5.6.1"]),
                ("xml-foreign-in-list.xml", "tint@5.6.1", ["shop=1.0", "tint=5.6.1"]),
                ("xml-dependencies-in-component.xml", "tint", ["shop=1.0", "tint=5.6.1"])):
            [file] = self.load(name)
            self.assertEqual((file["items"], file["skipped"], file["unknown"]), (len(way), {}, {}), name)
            self.assertEqual([one["ways"] for one in self.ask_json("impact", bad)["products"]], [[way]], name)

    def test_a_link_that_is_not_understood_makes_its_source_unknown(self):
        newer = json.loads((MISSES / "spdx3-upper-case.json").read_text())
        newer["@graph"][-1]["relationshipType"] = "NEEDS"
        self.take(newer)
        self.assertEqual(self.unknown("Acme.Zip"), ["Acme.Web=2.0.0"])
        [file] = self.take(spdx("ab", ["DOCUMENT DESCRIBES b", "a NEEDS b"]))
        self.assertEqual((self.unknown("b"), file["unknown"]), (["a"], {"NEEDS": 1}))
        self.take(spdx("abc", ["DOCUMENT DESCRIBES c", "a NEEDS b"]))
        self.assertEqual(self.unknown("a"), ["b"])

    def test_the_parts_of_a_bad_package_are_bad(self):
        self.load("part-kit.spdx", "part-app.spdx")
        self.assertEqual(self.products("toolkit"), (["till", "toolkit"], []))
        self.load("part-nested.json")
        self.assertEqual(names_of(self.tainted("toolkit")), ["image", "till", "toolkit", "toolkit-core"])
        self.assertEqual(names_of(self.tainted("toolkit", "cleared:toolkit-core")), ["image", "toolkit"])
        self.assertIn("till=1.0", self.unknown("org.x:toolkit:3.0+vendor"))

    def test_a_bad_part_does_not_taint_the_other_parts(self):
        self.take(spdx("abc", ["a CONTAINS b", "a CONTAINS c"]))
        self.assertEqual(self.tainted("b"), ["a", "b"])

    def test_the_binaries_of_an_old_source(self):
        for files in ("built-using-old.packages",), ("built-using-old.packages", "built-using-old.sources"):
            self.load(*files)
            self.assertIn("rescue-static=1-1", self.tainted("libpack5"))

    def test_what_version_1_of_a_lock_file_does_not_say(self):
        self.load("lock-v1-peer.json")
        self.assertEqual((names_of(self.tainted("view")), names_of(self.unknown("view"))),
                         (["mono", "view"], ["storefront", "view-dom"]))
        self.load("lock-v1-direct.json")
        self.assertIn("does not say which dependencies are direct", self.ask("impact", "tint"))

    def test_a_nameless_entry_is_called_by_its_id_or_purl(self):
        _, file = self.load("lock.json", "nameless-package.spdx.json")
        self.assertEqual(file["unknown"], {"an entry without a name": 1})
        self.assertEqual(self.products("tint@5.6.1"), (["relay", "shop"], []))
        self.assertEqual(self.products("@acme/hue"), (["shop"], ["relay"]))
        self.assertEqual(self.products("SPDXRef-main"), (["relay"], []))
        self.take(cyclonedx(component("app"), [{"purl": "pkg:npm/tint@5.6.1"}]))
        self.assertEqual(self.tainted("tint"), ["app=1", "tint=5.6.1"])
        self.take(self.write("Packages", "Package: a\nVersion: 1\n\nVersion: 2\nDepends: a\n"))
        self.assertEqual(self.tainted("a"), ["(no name)=2", "a=1"])

    def test_an_envelope_gets_the_command_that_unpacks_it(self):
        for name, words in ("envelope.json", "| base64 -d | jq"), ("statement-data.json", "`jq -r '.predicate.Data"):
            self.assertIn(words, self.run_tool("import", MISSES / name, "--out", self.graph, code=BAD_INPUT))


class Answers(MissesCase):
    def test_a_file_that_names_no_product_is_one(self):
        self.load("cdx-no-product-1.json", "cdx-no-product-2.json")
        self.assertRegex(self.ask("impact", "tint@5.6.1"), r"contain it: 1 of 2\n  .*cdx-no-product-1.json@1 ")

    def test_each_product_has_its_file(self):
        self.load("pypi.json", "pypi2.json")
        self.assertEqual(self.ask_json("impact", "torchy=2.1.0")["files"],
                         [{"product": "bot2=1.0@2", "file": str(MISSES / "pypi2.json")},
                          {"product": "bot=1.0@1", "file": str(MISSES / "pypi.json")}])
        self.assertIn(f"bot=1.0@1   (in {MISSES / 'pypi.json'})", self.ask("impact", "torchy=2.1.0"))

    def test_names_are_cut_between_characters_and_cannot_turn_a_line(self):
        self.load("long-name.json")
        said = self.ask("impact", "pkg:generic/long", "--svg", self.folder / "x.svg")
        texts = [one.text for one in xml.parse(self.folder / "x.svg").iterfind(".//{*}text")]
        self.assertIn("日本語のライブ…用パッケージ=1", texts)
        self.assertNotIn("\u202e", said + "".join(filter(None, texts)))


class MoreFiles(MissesCase):
    """For random files, whatever some of them show to be affected is still affected with one more."""

    NAMES = "abcdef"

    def check(self, files, questions, identity):
        found = {}
        for count in range(1, len(files) + 1):
            for chosen in itertools.combinations(files, count):
                self.take(*chosen)
                for question in questions:
                    answer = self.ask_json("what-if", "--list", self.write("bad", question))
                    affected = {identity(item, chosen) for item in answer["corrupt"] + answer["suspect"]}
                    found[chosen, question] = affected
                    for fewer in itertools.combinations(chosen, count - 1) if count > 1 else ():
                        self.assertLessEqual(found[fewer, question] - {None}, affected,
                                             (question, [path.read_text() for path in chosen]))

    def debian_paragraph(self, draw, name, is_source):
        def relation():
            return draw.choice(self.NAMES + "v") + draw.choice(["", "", " (>= 2)", " (<< 2)"])

        version = draw.choice("12")
        needs = ", ".join(" | ".join(relation() for _ in range(draw.randint(1, 2))) for _ in range(draw.randint(0, 2)))
        if is_source:
            return f"Package: s{name}\nBinary: {name}\nVersion: {version}\nBuild-Depends: {needs}\n"
        more = draw.choice(["", "Provides: v\n", f"Built-Using: s{draw.choice(self.NAMES)} (= 1)\n"])
        return f"Package: {name}\nSource: s{name}\nVersion: {version}\nDepends: {needs}\n{more}"

    def test_debian(self):
        def identity(item, _files):
            """Which items stand for sources depends on the files, so only binaries are compared."""
            return item if item[0] in self.NAMES and item[1] == "=" else None

        for seed in range(20):
            draw = random.Random(seed)
            files = [self.write(f"list{number}", "\n".join(
                self.debian_paragraph(draw, name, is_source=number == 2 and seed % 2 == 0)
                for name in draw.sample(self.NAMES, 4))) for number in range(3)]
            self.check(files, [draw.choice(self.NAMES), f"{draw.choice(self.NAMES)}=1"], identity)

    def test_sboms(self):
        def identity(item, files):
            name, _, number = item.rpartition("@") if len(files) > 1 else (item, "", "1")
            return name, files[int(number) - 1]

        def drawn(draw, name):
            version = draw.choice(["1", "1", "2", "", "^1"])
            return component(name, version, **draw.choice([{}, {"purl": f"pkg:npm/{name}@{version}"}]))

        for seed in range(8):
            draw = random.Random(seed)
            files = []
            for number in range(3):
                product, whole, part, *others = (drawn(draw, name) for name in draw.sample(self.NAMES, 5))
                needs = {draw.choice(self.NAMES): draw.sample(self.NAMES, 2) for _ in range(2)}
                files.append(self.write(f"sbom{number}", cyclonedx(
                    draw.choice([product, None]), [whole | {"components": [part]}, *others], needs)))
            self.check(files, [draw.choice(self.NAMES) + end for end in ("", "@1", "@^1")], identity)


if __name__ == "__main__":
    unittest.main()
