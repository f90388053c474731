"""`steward graph` from files to answers: python3 graph_tool_test.py PATH-OF-STEWARD"""

import gzip
import json
import os
import subprocess
import unittest
import xml.etree.ElementTree as xml
from pathlib import Path

from graph_case import BAD_INPUT, ERROR, STEWARD, GraphCase

LOG = """id,client,time,dependencies
a,sensor1,1,
b,sensor2,1,
map,office,7,
go,office,9,a map | b map
guard,watch,1,go
"""

PACKAGES = """Package: liblzma5
Version: 5.4
Maintainer: Xz

Package: libsystemd0
Version: 252
Depends: liblzma5

Package: libelogind0
Version: 246

Package: openssh-server
Version: 9.2
Depends: libelogind0 | libsystemd0
"""

WRITERS = [("cdf", "--svg"),
           *(("export", "--format", format, "--out") for format in ("json", "dot", "graphml"))]


class GraphTool(GraphCase):
    def test_a_log(self):
        self.assertIn("5 items of 4 clients", self.import_text("csv", LOG))
        [blast] = self.ask_json("blast", "a")
        self.assertEqual(blast["tainted"], ["a"])
        self.assertEqual(blast["saved_by_alternatives"], ["go", "guard"])
        both = self.ask_json("what-if", "a", "b")
        self.assertEqual(both, {"corrupt": ["a", "b"], "suspect": ["go", "guard"],
                                "not_affected": 1})
        self.assertEqual(self.ask_json("what-if", "a", "b", "cleared:go")["suspect"], [])
        self.assertEqual(self.ask_json("what-if", "corrupt:map")["corrupt"], ["map", "go"])
        self.assertEqual(self.ask_json("what-if", "client:office@8")["corrupt"], ["go"])
        why = self.ask_json("why", "guard", "a", "b")
        self.assertEqual((why["label"], why["path"]), ("suspect", ["guard", "go", "a"]))
        self.assertEqual(why["proof"][1]["witnesses"], ["a", "b"])
        self.assertEqual(self.ask_json("why", "guard")["single_points_of_failure"], ["map", "go"])
        self.assertEqual(self.ask_json("path", "guard", "b"), ["guard", "go", "b"])
        self.assertIn("does not rest on", self.ask("path", "b", "guard"))
        self.assertEqual(self.ask_json("rank", "--top", "1"),
                         [{"name": "map", "tainted": 3, "saved_by_alternatives": 0}])

    def test_packages_compressed(self):
        self.import_text("debian", gzip.compress(PACKAGES.encode()), "Packages.gz")
        self.assertEqual(self.ask_json("why", "openssh-server", "liblzma5")["label"],
                         "not affected")
        self.assertIn("openssh-server=9.2 is suspect",
                      self.ask("why", "openssh-server", "liblzma5", "libelogind0"))
        self.assertIn("alternatives save 1", self.ask("blast", "liblzma5"))
        self.assertTrue(self.ask("cdf").startswith("alternatives,tainted,share\nwith,1,"))
        picture = self.folder / "cdf.svg"
        self.ask("cdf", "--clients", "--svg", str(picture))
        self.assertTrue(xml.parse(picture).getroot().tag.endswith("svg"))

    def test_exports(self):
        self.import_text("debian", PACKAGES.replace("Xz", "<Xz> & \"sons\""))
        exported = json.loads(self.ask("export", "--format", "json", "--if", "liblzma5"))
        labels = {node["name"]: node["label"] for node in exported["nodes"]}
        self.assertEqual(labels["libsystemd0=252"], "suspect")
        self.assertEqual(labels["openssh-server=9.2"], "not affected")
        graphml = xml.fromstring(self.ask("export", "--format", "graphml").encode())
        space = "{http://graphml.graphdrawing.org/xmlns}"
        self.assertEqual(len(graphml.findall(f".//{space}node")), 5)
        self.assertEqual(len(graphml.findall(f".//{space}edge")), 4)
        self.assertIn('<Xz> & "sons"', [data.text for data in graphml.iter(f"{space}data")])
        self.assertEqual(self.ask("export", "--format", "dot").count("->"), 4)

    def test_says_what_is_wrong(self):
        self.assertIn("line 7: x depends on y, which is on no earlier line",
                      self.import_text("csv", LOG + "x,c,1,y\n", code=BAD_INPUT))
        self.assertIn("is damaged, or not JSON",
                      self.import_text("cyclonedx", "{", code=BAD_INPUT))
        for format, text in (("csv", ""), ("debian", "\n"), ("spdx", '{"spdxVersion": "SPDX-2.3"}')):
            self.assertIn("holds nothing", self.import_text(format, text, code=BAD_INPUT))
        self.assertIn("decompress it first",
                      self.import_text("debian", b"", "Packages.xz", code=BAD_INPUT))
        self.assertIn("cannot be decompressed",
                      self.import_text("debian", b"\x04\x22\x4d\x18junk", "P.lz4", code=ERROR))
        self.assertIn("cannot be decompressed",
                      self.import_text("debian", gzip.compress(b"x" * 99)[:-9], "P.gz", code=ERROR))
        self.assertIn("steward graph import", self.ask("blast", "x", code=BAD_INPUT))

    def refuse_import(self, format, text, words, *more):
        path = self.folder / "file.gz"
        path.write_bytes(text)
        self.assertIn(words, self.run_tool("import", "--format", format, str(path), "--out",
                                           self.graph, *more, code=BAD_INPUT))
        self.assertFalse(Path(self.graph).exists())

    def test_small_files_that_become_large(self):
        self.refuse_import("csv", gzip.compress(b"," * 1_000_000) * 700, "than the 512 MiB")
        self.refuse_import("csv", gzip.compress(b"," * 1_000_000) * 40, "line 1: is longer than")
        self.refuse_import("debian", gzip.compress(b"x" * 1_000_000) * 20, "longer than 16 MiB")
        self.refuse_import("spdx", b'{"packages": [' + b'{"SPDXID":"a","name":"a"},' * 2_000_000,
                           "more than 128MiB of memory", "--memory", "128MiB")
        self.refuse_import("csv", LOG.encode(), "with its unit", "--memory", "much")
        for format in "csv", "spdx", "cyclonedx":
            self.refuse_import(format, b'{"x": ' + b"[" * 100_000, "nested more than 1000 deep")

    def test_packages_that_would_take_quadratic_time(self):
        self.refuse_import("debian", b"".join(
            b"Package: %01000d\nVersion: 1\nProvides: v\nDepends: v\n\n" % i for i in range(1100)),
            "too many packages need and provide the same")
        self.refuse_import("debian", b"Package: p\nVersion: " + b"0" * 2000, "more than 1024 bytes")
        versions = "".join(f"Package: p\nVersion: {i}\nDepends: p (= 0)\n\n" for i in range(10_000))
        needs = {"<< 5": 4, "<= 5": 5, "= 5": 5, "<= 5.5": 5, ">= 5": 9999, ">> 5": 9999}
        self.import_text("debian", versions + "".join(
            f"Package: q{i}\nVersion: 1\nDepends: p ({need})\n\n"
            for i, need in enumerate(needs)))
        nodes = json.loads(self.ask("export", "--format", "json"))["nodes"]
        self.assertEqual([nodes[node["cells"][0][0]]["name"] for node in nodes[-len(needs):]],
                         [f"p={version}" for version in needs.values()])

    def test_only_its_own_files_are_written_over(self):
        self.import_text("csv", LOG)
        out, link = self.folder / "out", self.folder / "link"
        link.symlink_to(out)
        for verb in WRITERS:
            self.assertIn("symbolic link", self.ask(*verb, link, code=BAD_INPUT))
            self.assertFalse(out.exists())
            out.touch()  # as mktemp does
            self.ask(*verb, out)
            whole = out.read_text()
            out.write_text(whole + "longer")
            self.ask(*verb, out)
            self.assertEqual(out.read_text(), whole)
            self.assertIn("symbolic link", self.ask(*verb, link, code=BAD_INPUT))
            out.write_text(whole[:12] + "of somebody else")
            self.assertIn("would be written over", self.ask(*verb, out, code=BAD_INPUT))
            self.assertEqual(out.read_text(), whole[:12] + "of somebody else")
            out.unlink()

    def test_pipes_and_standard_output_are_written_to(self):
        self.import_text("csv", LOG)
        pipe, out = self.folder / "pipe", self.folder / "out"
        os.mkfifo(pipe)
        for verb in WRITERS:
            whole = self.ask(*verb, "/dev/stdout")
            with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), encoding="utf-8") as reader:
                self.ask(*verb, pipe)
                self.assertEqual(reader.read(), whole)
            out.write_text("before\n")
            with out.open("a") as appended:
                subprocess.run([STEWARD, "graph", *verb, "/dev/fd/1", "--graph", self.graph],
                               stdout=appended, check=True)
            self.assertEqual(out.read_text(), "before\n" + whole)

    def test_links_and_files_of_others_in_a_folder(self):
        self.import_text("csv", LOG)
        letter = self.folder / "letter"
        for name in "graph.bin.new", "items.tsv.new", "clients.txt.new":
            path = Path(self.graph) / name
            letter.write_text("dear")
            path.symlink_to(letter)
            self.assertIn("symbolic link", self.import_text("csv", LOG, code=BAD_INPUT))
            letter.replace(path)
            self.assertIn("would be written over", self.import_text("csv", LOG, code=BAD_INPUT))
            self.assertEqual(path.read_text(), "dear")
            path.unlink()
        for name in "graph.bin", "clients.txt":  # as an import leaves them that was killed
            Path(self.graph, name).rename(Path(self.graph, name + ".new"))
        self.import_text("csv", LOG)
        letter.symlink_to(self.graph)
        for end in "", "/", "/.":
            self.assertIn("symbolic link", self.ask("export", "--format", "folder", "--out",
                                                    f"{letter}{end}", code=BAD_INPUT))
        self.assertIn("symbolic link", self.run_tool("archive", "--cluster", "none", "--keys", "none",
                                                     "--out", letter, code=BAD_INPUT))

    def test_a_folder_without_an_end(self):
        self.import_text("csv", LOG)
        items = Path(self.graph) / "items.tsv"
        items.write_text("0\t0\t\n" * 6)
        self.assertIn("import again", self.ask("rank", code=ERROR))
        os.truncate(items, 2 << 30)
        self.assertIn("full of zeros", self.ask("rank", code=ERROR))
        items.unlink()
        os.mkfifo(items)
        self.assertIn("not a regular file", self.ask("rank", code=BAD_INPUT))

    def test_what_is_not_utf8_can_be_told(self):
        self.import_text("csv", LOG.encode() + b"J\xfcrgen,\xff,,\n")
        self.assertIn("Jürgen", [item["name"] for item in self.ask_json("rank")])
        self.assertIn("ÿ", [client["name"] for client in self.ask_json("rank", "--clients")])

    def test_a_damaged_folder(self):
        self.import_text("csv", LOG)
        image = Path(self.graph) / "graph.bin"
        image.write_bytes(image.read_bytes()[:-1])
        self.assertIn("import again", self.ask("blast", "a", code=ERROR))


if __name__ == "__main__":
    unittest.main()
