"""No link of a file is lost without a word: python3 links_test.py PATH-OF-STEWARD"""

import codecs
import gzip
import json
import subprocess
import unittest
from pathlib import Path

from graph_case import BAD_INPUT, FILES, STEWARD, GraphCase, component, cyclonedx, spdx


class Debian(GraphCase):
    def test_what_is_built_in(self):
        self.take("built-using.packages")
        self.assertEqual(self.tainted("libz-dev-go"), ["libz-dev-go=1.0", "tool2=2.0", "tool=2.0"])

    def test_a_source_that_is_gone_answers_to_its_binaries(self):
        self.take(self.write("P", "Package: go-z-dev\nSource: go-z\nVersion: 2\n\n"
                                  "Package: tool\nVersion: 1\nBuilt-Using: go-z (= 1)\n"))
        for bad in "go-z-dev", "go-z-dev=1", "go-z=1", "src:go-z", "pkg:deb/debian/go-z@1":
            self.assertIn("tool=1", self.tainted(bad), bad)
        self.assertEqual(self.tainted("go-z-dev=2"), ["go-z-dev=2"])

    def test_sources(self):
        [file] = self.take("sources.sources")
        self.assertEqual((file["followed"], file["unknown"]), (1, {"met by nothing in the files": 2}))
        for bad in "xz", "liblz":
            self.assertEqual(self.tainted(bad), ["shell=2.0-1", "xz=5.0-1"])

    def test_binaries_rest_on_their_sources_and_these_on_each_alternative(self):
        sources, _ = self.take(
                  self.write("S", "Package: sh\nBinary: dash\nVersion: 1\n"
                                  "Build-Depends-Arch: gcc | clang <!stage1>, hurd [hurd-any]\n"),
                  self.write("P", "Package: dash\nSource: sh (1)\nVersion: 1+b1\n\n"
                                  "Package: gcc\nVersion: 1\nArchitecture: amd64\n\nPackage: clang\nVersion: 1\n"))
        self.assertEqual(self.tainted("clang"), ["clang=1", "dash=1+b1", "src:sh=1"])
        self.assertEqual((sources["skipped"], sources["unknown"]), ({"needs on other architectures": 1}, {}))
        self.take(self.write("S", "Package: sh\nVersion: 1\nBuild-Depends: x [linux-any]\n"), self.folder / "P")
        self.assertIn("dash=1+b1", self.unknown("gcc"))

    def test_what_is_removed_saves_nobody(self):
        selected = "\nPackage: wanted\nStatus: install ok not-installed\nArchitecture: all\n"
        [file] = self.take(self.write("status", (FILES / "status-removed.status").read_text() + selected))
        self.assertEqual(file["skipped"], {"packages that are not installed": 2})
        self.assertEqual(self.tainted("mailer-b"), ["mailer-b=1.0", "reports=3.0"])

    def test_each_architecture_adds_its_needs(self):
        self.take(self.write("P", "Package: a\nVersion: 1\n\npackage: a\nversion: 1\ndepends: b\n \n"
                                  "Package: b\nVersion: 1\n"))
        self.assertEqual(self.tainted("b"), ["a=1", "b=1"])

    def test_essential_ones_have_a_line_outside_the_count(self):
        [file] = self.take(self.write("P", "Package: xz\nVersion: 1\n\nPackage: app\nVersion: 1\n"
                                           "Recommends: xz, a\n\n"
                                           "Package: dpkg\nVersion: 1\nEssential: yes\nDepends: xz\n"))
        self.assertEqual(file["skipped"], {"Recommends": 2})
        self.assertEqual(self.tainted("xz"), ["dpkg=1", "xz=1"])
        for verb in ("blast",), ("what-if",), ("impact",), ("why", "app"):
            self.assertRegex(self.ask(*verb, "xz"), r"\nessential, .*: dpkg=1\n")

    def test_files_are_one_release_unless_told(self):
        files = self.write("A", "Package: a\nVersion: 1\nDepends: b\n"), self.write("B", "Package: b\nVersion: 1\n")
        self.take(*files)
        self.assertEqual(self.tainted("b"), ["a=1", "b=1"])
        for flag in "--release", "--format=debian":
            self.take(flag, *files)
            self.assertEqual((self.tainted("b"), self.unknown("b")), (["b=1@2"], ["a=1@1"]))


class CycloneDx(GraphCase):
    def test_a_product_contains_what_it_lists(self):
        self.take("cdx-listed-not-reached.json")
        self.assertEqual(self.tainted("ruby"), ["image=1", "rake=1", "ruby=1"])

    def test_services(self):
        self.take("cdx-services.json")
        self.assertEqual(self.tainted("lib"), ["lib=1", "payments=4", "shop=1"])
        self.assertEqual(self.tainted("client:Pay Ltd"), ["payments=4", "shop=1"])

    def test_pedigree_and_all_who_had_a_hand_in_it(self):
        fork = component("fork", supplier={"name": "S"}, manufacturer={"name": "M"},
                         authors=[{"name": "A"}, {"name": "B"}],
                         pedigree={"ancestors": [component("origin")], "patches": [{}],
                                   "descendants": [component("child")]})
        [file] = self.take(cyclonedx(component("app"), [fork]))
        self.assertEqual(file["skipped"], {"patches": 1})
        self.assertEqual(self.tainted("origin"), ["app=1", "child=1", "fork=1", "origin=1"])
        self.assertEqual(self.tainted("child"), ["child=1"])
        for who in "SMAB":
            self.assertEqual(self.tainted(f"client:{who}"), ["app=1", "child=1", "fork=1"])

    def test_build_tools_and_implementations(self):
        document = cyclonedx(component("app"), [component(name) for name in ("api", "impl", "user")],
                             {"user": ["api"]}, formulation=[{"components": [component("cc")]}])
        document["dependencies"].append({"ref": "impl", "provides": ["api"]})
        self.take(document)
        self.assertEqual(self.tainted("cc"), ["app=1", "cc=1"])
        self.assertIn("user=1", self.tainted("impl"))

    def test_documents_that_refer_to_each_other(self):
        serial = "3e671687-395b-41f5-a30f-a58921a69b79"
        library = cyclonedx(component("lib"), [component("z")], serialNumber=f"urn:uuid:{serial}", version=2)
        by_link = cyclonedx(component("a"), [], {"a": [f"urn:cdx:{serial}/2#z"]})
        as_whole = cyclonedx(component("b", externalReferences=[{"type": "bom", "url": f"urn:cdx:{serial}/2"}]), [])
        by_name = cyclonedx(component("c"), [component("lib")])
        self.take(by_link, as_whole, by_name, library)
        self.assertEqual(self.tainted("z"), ["a=1@1", "b=1@2", "c=1@3", "lib=1@3", "lib=1@4", "z=1@4"])
        self.take(by_link, as_whole, cyclonedx(None, [component("x")]))
        self.assertEqual(self.unknown("x"), ["a=1@1", "b=1@2"])

    def test_what_is_only_named_passes_taint_on(self):
        self.take(cyclonedx(None, [component("a"), component("c")], {"a": ["b", "pkg:npm/d@2"], "b": ["c"]}))
        self.assertEqual(self.tainted("c"), ["a=1", "b", "c=1"])
        self.assertEqual(self.tainted("d=2"), ["a=1", "d=2"])

    def test_xml_is_the_same_as_json(self):
        self.take("shop.cdx.xml")
        self.assertEqual(self.tainted("pkg:maven/org.example/log@2.0"),
                         ["net=1", "org.example/log=2.0", "payments=4", "shop=1"])
        self.assertEqual(self.tainted("client:Ann & Bob"), ["net=1", "payments=4", "shop=1"])
        self.assertEqual(self.tainted("ab" * 16), ["net=1", "old-net=0.9", "payments=4", "shop=1"])
        self.assertEqual(self.unknown("payments"), ["net=1"])
        for text, words in (("<bom><components>", "damaged, or not XML"), ("<rdf:RDF/>", "no CycloneDX"),
                            ('<!DOCTYPE bom [<!ENTITY a "a">]><bom/>', "DOCTYPE"),
                            ("<bom>" + "<a>" * 2000, "nested more than")):
            self.assertIn(words, self.import_text("cyclonedx", text, code=BAD_INPUT))


class Spdx(GraphCase):
    FIRST_RESTS = """CONTAINS DEPENDS_ON GENERATED_FROM DESCENDANT_OF VARIANT_OF DISTRIBUTION_ARTIFACT
        COPY_OF EXPANDED_FROM_ARCHIVE DYNAMIC_LINK STATIC_LINK HAS_PREREQUISITE FILE_MODIFIED""".split()
    SECOND_RESTS = """CONTAINED_BY DEPENDENCY_OF DEPENDENCY_MANIFEST_OF BUILD_DEPENDENCY_OF
        DEV_DEPENDENCY_OF OPTIONAL_DEPENDENCY_OF PROVIDED_DEPENDENCY_OF TEST_DEPENDENCY_OF
        RUNTIME_DEPENDENCY_OF GENERATES ANCESTOR_OF PATCH_FOR PATCH_APPLIED FILE_ADDED FILE_MODIFIED
        DATA_FILE_OF TEST_CASE_OF BUILD_TOOL_OF DEV_TOOL_OF TEST_OF TEST_TOOL_OF OPTIONAL_COMPONENT_OF
        METAFILE_OF PACKAGE_OF PREREQUISITE_FOR EXPANDED_FROM_ARCHIVE""".split()
    COUNTED = """DESCRIBES DESCRIBED_BY EXAMPLE_OF FILE_DELETED DOCUMENTATION_OF AMENDS
        REQUIREMENT_DESCRIPTION_FOR SPECIFICATION_FOR OTHER""".split()

    def test_each_relationship_is_followed_or_counted(self):
        for kind in {*self.FIRST_RESTS, *self.SECOND_RESTS, *self.COUNTED}:
            [file] = self.take(spdx("ab", [f"a {kind} b"]))
            self.assertEqual(("a" in self.tainted("b"), "b" in self.tainted("a"), file["skipped"]),
                             (kind in self.FIRST_RESTS or kind == "CONTAINED_BY",
                              kind in self.SECOND_RESTS or kind == "CONTAINS",
                              {kind: 1} if kind in self.COUNTED else {}), kind)

    def test_a_document_that_describes_itself_holds_all(self):
        self.take("spdx-image-is-no-item.json")
        self.assertEqual(self.tainted("lib"), ["lib=1", "registry.example.org/shop:1"])

    def test_a_product_contains_what_it_lists_whichever_way_a_link_points(self):
        self.take(spdx(["app", "junit"], ["DOCUMENT DESCRIBES app", "app TEST_DEPENDENCY_OF junit"]))
        self.assertEqual(self.tainted("junit"), ["app", "junit"])

    def test_of_several_products_any_may_hold_what_is_only_listed(self):
        self.take(spdx("abc", ["DOCUMENT DESCRIBES a", "b DESCRIBED_BY DOCUMENT"]))
        self.assertEqual((self.tainted("c"), self.unknown("c")), (["c", "document"], ["a", "b"]))

    def test_documents_that_refer_to_each_other(self):
        self.take("spdx-linked-lib.json", "spdx-linked-image.json")
        self.assertEqual(self.tainted("lib"), ["image=1@2", "lib=1@1"])
        self.take("spdx-linked-image.json", "spdx-linked-lib.json")
        self.assertEqual(self.tainted("lib"), ["image=1@1", "lib=1@2"])

    def test_githubs_export(self):
        [file] = self.take("github-api-export.json")
        self.assertEqual(file["items"], 2)
        self.assertEqual(self.tainted("lib"), ["com.github.acme/shop=main", "lib=1.0"])

    def test_tag_value(self):
        [file] = self.take("shop.spdx")
        self.assertEqual((file["items"], file["skipped"]), (4, {"DOCUMENTATION_OF": 1}))
        self.assertEqual(self.tainted("./log.c"), ["./log.c", "log=2.0", "shop=1"])
        for bad in "pkg:npm/log@2.0", "cpe:/a:example:log:2.0", "client:Log Ltd", "SPDXRef-log":
            self.assertEqual(self.tainted(bad), ["./log.c", "log=2.0", "shop=1"])

    def test_version_3(self):
        [file] = self.take("shop.spdx3.json")
        self.assertEqual(file["skipped"], {"hasDeclaredLicense": 1})
        self.assertEqual(self.tainted("client:Log Ltd"), ["log=2.0", "net=1", "shop=1"])
        self.assertEqual(self.tainted("pkg:generic/cc@12"), ["build", "cc=12", "shop=1"])
        self.assertEqual(self.unknown("cc"), ["net=1"])


class Npm(GraphCase):
    def test_each_finds_the_nearest(self):
        def package(version, **needs):
            return {"version": version, "dependencies": needs}

        newer = {"name": "app", "lockfileVersion": 3, "packages": {
            "": {"name": "app", "version": "1", "dependencies": {"old": "*", "@s/new": "*"}},
            "node_modules/debug": package("4.3.4"), "node_modules/@s/new": package("1", debug="4"),
            "node_modules/old": package("1", debug="2"),
            "node_modules/old/node_modules/debug": package("2.6.9")}}
        older = {"name": "app", "version": "1", "lockfileVersion": 1, "dependencies": {
            "debug": {"version": "4.3.4"}, "@s/new": {"version": "1", "requires": {"debug": "4"}},
            "old": {"version": "1", "requires": {"debug": "2"},
                    "dependencies": {"debug": {"version": "2.6.9"}}}}}
        for lock in newer, older:
            self.take(lock)
            self.assertEqual(self.tainted("debug@2.6.9"), ["app=1", "debug=2.6.9", "old=1"])
            self.assertEqual(self.tainted("debug@4.3.4"), ["@s/new=1", "app=1", "debug=4.3.4"])
            self.assertEqual(self.tainted("pkg:npm/%40s/new@1"), ["@s/new=1", "app=1"])

    def test_workspaces_aliases_and_what_is_not_installed(self):
        [file] = self.take({"lockfileVersion": 3, "packages": {
            "": {"name": "app", "devDependencies": {"ui": "*"}},
            "node_modules/ui": {"link": True, "resolved": "packages/ui"},
            "packages/ui": {"dependencies": {"nick": "npm:real@1", "lost": "*"},
                            "optionalDependencies": {"fsevents": "*"}},
            "node_modules/nick": {"name": "real", "version": "1"}}})
        self.assertEqual(self.tainted("real"), ["app", "real=1", "ui"])
        self.assertEqual((file["skipped"], file["unknown"]),
                         ({"optionalDependencies that are not installed": 1}, {"not in the file": 1}))


class Unknown(GraphCase):
    def test_what_a_file_says_that_it_does_not_know(self):
        self.take("unknown-dependencies.json")
        self.assertEqual(self.ask_json("what-if", "lib"),
                         {"corrupt": ["lib=1"], "suspect": [], "unknown": ["image=1"],
                          "essential": [], "not_affected": 0})
        self.take("incomplete-composition.json")
        self.assertEqual(self.unknown("b"), ["a=1", "shop=1"])
        self.assertEqual(self.unknown("b", "cleared:shop"), ["a=1"])

    def test_an_incomplete_list_is_still_contained(self):
        for part in "assemblies", "dependencies":
            self.take(cyclonedx(component("app"), [component("a")],
                                compositions=[{"aggregate": "incomplete", part: ["app"]}]))
            self.assertEqual(self.tainted("a"), ["a=1", "app=1"])

    def test_a_package_without_a_version_may_be_the_bad_one(self):
        self.take(*(cyclonedx(component(name), [component("debug", version)])
                    for name, version in (("a", "4.4.2"), ("b", "^4.4.0"), ("c", ""), ("d", "4.4.1"))))
        found = self.ask_json("impact", "pkg:npm/debug@4.4.2")
        self.assertEqual(([one["name"] for one in found["products"]], found["unknown_products"]),
                         (["a=1@1"], ["b=1@2", "c=1@3"]))
        self.assertEqual(self.ask_json("impact", "debug@4.4.3")["unknown_products"], ["b=1@2", "c=1@3"])

    def test_in_every_verb(self):
        self.take("incomplete-composition.json")
        self.assertEqual(self.ask_json("blast", "b")[0]["unknown"], ["a=1", "shop=1"])
        self.assertEqual(self.ask_json("impact", "b")["unknown_products"], ["shop=1"])
        self.assertEqual(self.ask_json("why", "shop", "b")["label"], "unknown")
        self.assertEqual(self.ask_json("why", "shop")["incomplete"], ["shop=1", "a=1"])
        self.assertIn("it would be unknown", self.ask("path", "shop", "b"))
        self.assertEqual({one["name"]: one["unknown"] for one in self.ask_json("rank")},
                         {"a=1": 0, "b=1": 2, "shop=1": 1})
        self.assertIn("may still be within", self.ask("blast", "other", code=BAD_INPUT))
        for format, words in ("json", '"unknown"'), ("graphml", ">unknown<"), ("dot", "#d0d4dc"):
            self.assertEqual(self.ask("export", "--format", format, "--if", "b").count(words), 2)

    def test_export_has_the_labels_of_what_if(self):
        self.take("circle-export.json")
        nodes = json.loads(self.ask("export", "--format", "json", "--if", "c"))["nodes"]
        self.assertEqual({node["name"]: node["label"] for node in nodes if "client" in node},
                         {"a=1": "suspect", "b=1": "suspect", "c=1": "corrupt"})


class Identity(GraphCase):
    def test_without_a_supplier_each_stands_by_itself(self):
        self.take("no-supplier.json")
        self.assertEqual(self.tainted("corrupt:a"), [str(FILES / "no-supplier.json"), "a=1"])

    def test_the_order_of_a_file_is_no_time(self):
        self.take(cyclonedx(component("p"), [component(name, publisher="P") for name in "abc"]))
        self.assertEqual(self.tainted("corrupt:c"), ["a=1", "b=1", "c=1", "p=1"])

    def test_products_stand_side_by_side(self):
        self.take("product-billing.json", "product-shop.json")
        self.assertEqual(len(self.tainted("log")), 6)
        self.assertEqual(self.tainted("log=2.0@1"), ["billing=2.0@1", "log=2.0@1", "net=2.0@1"])
        self.take("--release", "product-shop.json", "product-billing.json")
        self.assertIn("billing=2.0@2", self.tainted("log=1.0"))

    def test_a_name_means_all_its_versions_and_the_newest_is_by_version(self):
        self.take("cdx-several-versions.json")
        self.assertEqual(len(self.tainted("debug")), 5)
        self.assertEqual(self.ask_json("why", "debug")["item"], "debug=4.3.4")
        self.assertIn("There is: debug=4.3.4, debug=2.6.9", self.ask("blast", "debug=3", code=BAD_INPUT))

    def test_one_name_and_version_may_be_two_things(self):
        utils = [{**component("util", purl=f"pkg:{kind}/util@1"), "bom-ref": kind} for kind in ("pypi", "npm")]
        for listed in utils, utils[::-1]:
            self.take(cyclonedx(component("p"), [*listed, component("a"), component("b")],
                                {"a": ["npm"], "b": ["pypi"]}))
            for bad in "pkg:npm/util@1", "util=1#1":
                self.assertEqual(self.tainted(bad), ["a=1", "p=1", "util=1#1"])
            self.assertEqual(len(self.tainted("util=1")), 5)
        self.take(spdx([{"SPDXID": f"SPDXRef-{id}", "name": "main"} for id in "xy"], []))
        self.assertEqual(self.tainted("SPDXRef-y"), ["document", "main#2"])

    def test_what_scanners_say_besides(self):
        lzma = "pkg:deb/debian/liblzma5@5.6.0-2%2Bb1?arch=amd64&upstream=xz-utils"
        self.take(cyclonedx(component("p"), [
            component("liblzma5", "5.6.0-2+b1", purl=lzma),
            component("xz-libs", "5.6.0-1.fc40", purl="pkg:rpm/fedora/xz-libs?upstream=xz-utils-5.6.0-1.fc40.src.rpm"),
            component("org.x:log", author="Ann <a@x.org>, Jo <j@x.org>, Bo <b@x.org>",
                      properties=[{"name": "syft:cpe23", "value": "cpe:2.3:a:x:logger:1:*:*"}]),
            component("data", authors=[{"name": "Jo", "email": "j@x.org"}]),
            component("model", modelCard={"modelParameters": {"datasets": [{"ref": "data"}]}})]))
        self.assertEqual(self.tainted("src:xz-utils=5.6.0"), ["liblzma5=5.6.0-2+b1", "p=1", "xz-libs=5.6.0-1.fc40"])
        self.assertIn("liblzma5=5.6.0-2+b1", self.tainted("pkg:deb/debian/xz-utils@5.6.0-2?arch=source"))
        for bad in "log", "pkg:maven/org.x/log@1", "cpe:/a:x:logger:1":
            self.assertEqual(self.tainted(bad), ["org.x:log=1", "p=1"])
        self.assertEqual(self.tainted("client:j@x.org"), ["data=1", "model=1", "org.x:log=1", "p=1"])

    def test_a_component_is_the_product_of_another_file(self):
        for used, made in (({"purl": "pkg:golang/x.org/svc@v1.0.0"}, {"purl": "pkg:golang/x.org/svc@1.0.0"}),
                           ({"purl": "pkg:maven/com.a/svc@1", "group": "com.a"}, {})):
            self.take(cyclonedx(component("image"), [component("svc", **used)]),
                      cyclonedx(component("svc", **made), [component("log")]))
            self.assertIn("image=1@1", self.tainted("log"))

    def test_two_names_may_be_one_thing(self):
        hashes = [{"alg": "MD5", "content": "AB" * 16}]
        self.take(cyclonedx(component("a"), [component("log4j-core", "2.14", group="org.apache", hashes=hashes,
                                                       purl="pkg:maven/org.apache/log4j-core@2.14?type=jar")]),
                  cyclonedx(component("b"), [component("shaded.jar", "", hashes=hashes)]),
                  cyclonedx(component("c"), [component("Log4j-Core", "2.14.0")]))
        for bad in "log4j-core", "org.apache:log4j-core:2.14", "pkg:maven/org.apache/log4j-core@2.14":
            self.assertEqual([one["name"] for one in self.ask_json("impact", bad)["products"]],
                             ["a=1@1", "b=1@2", "c=1@3"], bad)


class OrdinaryFiles(GraphCase):
    def stored(self):
        return [path.read_bytes() for path in sorted(Path(self.graph).iterdir())]

    def test_as_windows_saves_them(self):
        self.assertEqual([self.take(name)[0]["items"] for name in ("utf16.json", "crlf.packages")], [4, 2])
        self.take("spaces.csv")
        self.assertEqual(self.tainted("client:sensor1"), ["a", "b", "c", "d"])

    def test_any_encoding_and_end_of_lines_gives_the_same_graph(self):
        for name in ("product-shop.json", "shop.cdx.xml", "shop.spdx", "shop.spdx3.json",
                     "built-using.packages", "spaces.csv"):
            text = (FILES / name).read_text().replace("Ann", "Zoë").replace("net", "n€t")
            self.take(self.write("saved", text))
            expected = self.stored()
            for saved in (text.encode("utf-8-sig"), text.encode("utf-16"), text.encode("utf-16-le"),
                          codecs.BOM_UTF16_BE + text.encode("utf-16-be"), text.encode("utf-32"),
                          text.encode("cp1252"), text.replace("\n", "\r\n"), text.replace("\n", "\r"),
                          "\n" + text + "\n\n", gzip.compress(text.encode("utf-16"))):
                self.take(self.write("saved", saved))
                self.assertEqual(self.stored(), expected, (name, saved[:20]))

    def test_tables_as_spreadsheets_save_them(self):
        plain = "id,client,time,dependencies\na,x,1,\nb,y,1,\nc,z,2,a | b\n"
        self.take(self.write("plain", plain))
        expected = self.stored()
        for saved in (plain.replace(",", ";"), plain.replace(",", "\t"), plain.replace(",", "|"),
                      plain.replace(",", " , "), "sep=;\n" + plain.replace(",", ";") + ";;;\n",
                      "Updates,,,\n\n" + plain.replace("id,client", "ID,Client"),
                      plain.replace("a | b", '"a |\nb"')):
            self.take(self.write("saved", saved))
            self.assertEqual(self.stored(), expected, saved)

    def test_pipes(self):
        text = gzip.compress((FILES / "product-shop.json").read_bytes())
        for name in "-", "/dev/stdin":
            subprocess.run([STEWARD, "graph", "import", name, "--out", self.graph], input=text,
                           check=True, capture_output=True)
            self.assertEqual(len(self.tainted("log")), 3)

    def test_what_is_none_of_them(self):
        for text, words in ("hello", "no format that is known"), ('{"a": ', "damaged"), ("", "holds nothing"):
            self.assertIn(words, self.run_tool("import", self.write("x", text), "--out", self.graph,
                                               code=BAD_INPUT))


if __name__ == "__main__":
    unittest.main()
