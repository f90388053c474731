"""What people ask on the morning after: python3 impact_test.py PATH-OF-STEWARD"""

import itertools
import json
import random
import tarfile
import unittest
import xml.etree.ElementTree as xml

from graph_case import BAD_INPUT, FILES, GraphCase, component, cyclonedx

SHOP = cyclonedx(component("shop", publisher="Us"),
                 [component("log", "2.0", publisher="L", purl="pkg:npm/log@2.0"),
                  component("net", publisher="<N> & sons"), component("web"), component("other")],
                 {"shop": ["web", "other", "log"], "web": ["net", "log"], "net": ["log"]})
OFFICE = cyclonedx(component("office"), [component("log", "3.0", purl="pkg:npm/log@3.0")])


class Impact(GraphCase):
    def test_products_ways_and_levels(self):
        self.take(SHOP)
        found = self.ask_json("impact", "log")
        self.assertEqual(found["products"], [{
            "name": "shop=1", "direct": ["log=2.0", "web=1"], "all_ways": True,
            "ways": [["shop=1", "log=2.0"], ["shop=1", "web=1", "log=2.0"],
                     ["shop=1", "web=1", "net=1", "log=2.0"]]}])
        self.assertEqual([[(one["name"], one["client"]) for one in level] for level in found["levels"]],
                         [[("log=2.0", "L")], [("net=1", "<N> & sons")], [("web=1", None)], [("shop=1", "Us")]])
        said = self.ask("impact", "log", "--ways", "2")
        self.assertIn("0.json)\n    by log=2.0\n    by web=1 > log=2.0\n    … and other ways", said)
        self.assertIn("  level 1: 1\n    net=1   <N> & sons\n", said)

    def test_all_ways_and_a_right_order_in_any_graph(self):
        for seed in range(30):
            draw = random.Random(seed)
            names = [f"p{number}" for number in range(8)]
            needs = {name: draw.sample(names, 2) for name in names} | {"app": names[:3]}
            self.take(cyclonedx(component("app", ""), [component(name, "") for name in names], needs))
            found = self.ask_json("impact", "p7", "p6")
            rests_on = {one["name"]: one["rests_on"] for level in found["levels"] for one in level}
            needs["app"] = rests_on["app"]  # with what it only lists

            def ways(way):
                yield from [way] if way[-1] in ("p7", "p6") else []
                for name in set(needs[way[-1]]) - set(way):
                    yield from ways([*way, name])

            self.assertEqual(sorted(found["products"][0]["ways"]), sorted(ways(["app"])), seed)
            place = {one["name"]: (number, one["in_circle"])
                     for number, level in enumerate(found["levels"]) for one in level}
            for name, (level, in_circle) in place.items():
                for other in rests_on[name] if not in_circle else []:
                    self.assertLess(place[other][0], level, (seed, name, other))

    def test_ways_that_double_with_each_level_are_cut(self):
        levels = [[f"a{number}", f"b{number}"] for number in range(60)]
        needs = {name: below for level, below in itertools.pairwise(levels) for name in level}
        self.take(cyclonedx(component("app"), [component(name) for level in levels for name in level], needs))
        [product] = self.ask_json("impact", "a59", "--ways", "50")["products"]
        self.assertEqual((len(product["ways"]), product["all_ways"]), (50, False))

    def test_long_ways_of_which_there_are_many_are_cut(self):
        ring = [f"p{number}" for number in range(20_000)]
        self.take(cyclonedx(component("app"), [component(name) for name in ring],
                            {name: [ring[number - 1]] for number, name in enumerate(ring)}))
        said = self.ask("impact", "p0")
        self.assertIn("… and other ways", said)
        self.assertLess(len(said), 60_000_000)

    def test_an_alternative_that_holds_is_no_way(self):
        self.take(self.write("P", "Package: xz\nVersion: 1\n\nPackage: gz\nVersion: 1\n\n"
                                  "Package: lib\nVersion: 1\nDepends: xz\n\n"
                                  "Package: app\nVersion: 1\nDepends: xz | gz, lib\n"))
        [product] = self.ask_json("impact", "xz")["products"]
        self.assertEqual(product["ways"], [["app=1", "lib=1", "xz=1"]])
        self.assertNotIn("other ways", self.ask("impact", "xz"))

    def test_lists_as_advisories_have_them(self):
        self.take(SHOP, OFFICE)
        for text in ("# bad\nlog@2.0\nlog@2.1\n", "pkg:npm/log@2.0\r\npkg:npm/log@2.1", "log==2.0\nlog 2.1",
                     "Ecosystem;Version;Package\nnpm;2.0;log\nnpm;2.1;LOG\n".encode("utf-16"),
                     'log,"2.0, 2.1",CVE-2026-1\n', "Package,Version\nlog,= 2.0 || = 2.1\n", "log\t2.0\t2.1"):
            found = self.ask_json("impact", "--list", self.write("bad", text))
            self.assertEqual([one["name"] for one in found["products"]], ["shop=1@1"], text)
            self.assertEqual([one["there_is"] for one in found["absent"]], [["log=3.0@2", "log=2.0@1"]], text)
        for text in "log<2.5", "log, >=1.0 <2.5", "log,2.x":
            self.assertIn("log=2.0@1", self.tainted("--list", self.write("bad", text)))
        many = "".join(f"absent{number}=1\n" for number in range(700))
        self.assertIn("absent: 700 of the 701", self.ask("what-if", "--list", self.write("bad", many + "net")))
        self.assertIn("say what is bad", self.ask("impact", code=BAD_INPUT))

    def test_a_picture(self):
        self.take(SHOP)
        self.ask("impact", "log", "--svg", self.folder / "p.svg")
        texts = [one.text for one in xml.parse(self.folder / "p.svg").iterfind(".//{*}text")]
        self.assertLessEqual({"log=2.0", "net=1", "web=1", "shop=1", "<N> & sons"}, set(texts))
        self.assertNotIn("other=1", texts)

    def test_a_log(self):
        self.take("spaces.csv")
        self.assertEqual([one["ways"] for one in self.ask_json("impact", "client:sensor1")["products"]],
                         [[["c", "a"]], [["d", "b"]]])
        self.assertEqual(self.ask_json("wrote", "office", "--from", "2"), [{"item": "d", "time": 2}])


class FirstRelease(GraphCase):
    """Folders that the program of commit bd0ce17 made, and what it answered."""

    def test_its_folders_open_and_its_answers_stand(self):
        with tarfile.open(FILES / "first-release.tar.gz") as kept:
            kept.extractall(self.folder)
        for folder, question, answer in json.loads((self.folder / "answers.json").read_text()):
            self.graph = str(self.folder / folder)
            now = self.ask_json(*question)
            if folder == "archive":
                self.assertEqual(now.pop("exposed"), ["SET bill=2"])
                answer["not_affected"] -= 1
            self.assertEqual(now, answer, question)
            if question[0] == "what-if":
                levels = self.ask_json("impact", *question[1:])["levels"]
                self.assertLessEqual(set(answer["suspect"]), {one["name"] for level in levels for one in level})


if __name__ == "__main__":
    unittest.main()
