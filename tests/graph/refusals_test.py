"""`steward graph import` refuses what it would otherwise read as less than the file says."""

import subprocess
import unittest
from pathlib import Path

from graph_case import BAD_INPUT, FILES, STEWARD, GraphCase, component, cyclonedx, spdx

SHOP = FILES / "product-shop.json"
LONG = "n" * 1025
YAML = """SPDXID: SPDXRef-DOCUMENT
creationInfo:
  created: '2026-01-01T00:00:00Z'
name: billing
packages:
- SPDXID: SPDXRef-tint
  name: tint
spdxVersion: SPDX-2.3
"""


class Refusals(GraphCase):
    def refusal(self, name, content, *others):
        said = self.run_tool("import", *others, self.write(name, content), "--out", self.graph,
                             code=BAD_INPUT)
        self.assertFalse(Path(self.graph).exists())
        return said

    def test_spdx_in_yaml(self):
        with_file = YAML + "files:\n- SPDXID: SPDXRef-a\n  fileName: a.c\n"
        for text in YAML, "---\n" + YAML, with_file, YAML.replace("name: billing", "#\n" * 40000):
            self.assertRegex(self.refusal("billing.yaml", text, SHOP),
                             "billing.yaml is SPDX in YAML.*convert it to JSON")

    def test_a_file_without_items_beside_another(self):
        for content in ("SPDXVersion: SPDX-2.3\n", "<bom/>", "\n", cyclonedx(None, []), spdx([], []),
                        {"lockfileVersion": 3, "packages": {}}):
            self.assertIn("second holds nothing", self.refusal("second", content, SHOP), content)

    def test_a_debian_list_may_be_empty_but_no_release(self):
        packages = FILES / "built-using.packages"
        self.assertIn("empty holds nothing, so release 2 is empty",
                      self.refusal("empty", "", "--format=debian", packages))
        self.run_tool("import", "--format=debian", f"{packages},{self.folder / 'empty'}", "--out",
                      self.graph)

    def test_a_list_in_two_encodings_is_read_whole_with_a_warning(self):
        self.take(cyclonedx(component("a"), [component("zoë"), component("café")]))
        mixed = self.write("mixed", "zoë\n".encode() + "café\n".encode("cp1252"))
        result = subprocess.run([STEWARD, "graph", "impact", "--graph", self.graph, "--list", mixed],
                                capture_output=True, encoding="utf-8", check=True)
        self.assertIn("2 corrupt", result.stdout)
        self.assertRegex(result.stderr, "mixed:2: .*Windows-1252")

    def test_other_lock_files(self):
        for name, text, command in (
                ("pnpm-lock.yaml", "lockfileVersion: '9.0'\npackages:\n  package:\n", "DEV_DEPENDENCIES=true syft"),
                ("yarn.lock", "__metadata:\n  version: 8\n", "DEV_DEPENDENCIES=true syft"),
                ("uv.lock", "version = 1\n", "uv export"), ("poetry.lock", "[[package]]\n", "syft"),
                ("Cargo.lock", "version = 4\n", "syft"), ("go.sum", "x.org/a v1.0.0 h1:AA==\n", "syft"),
                ("renamed.lock", "[[package]]\n", "import that")):
            self.assertRegex(self.refusal(name, text), f"{name} .*make an SBOM.*{command}")

    def test_no_name_is_cut(self):
        for content in (cyclonedx(component("a"), [component(LONG)]),
                        cyclonedx(component("a"), [component("b", LONG)]),
                        cyclonedx(component("a"), [component(LONG[:1020], "1.2.3")]),
                        cyclonedx(component("a"), [component("b", purl=f"pkg:npm/{LONG}@1")]),
                        cyclonedx(component("a"), [component("b", purl=f"pkg:npm/b@{LONG}")]),
                        cyclonedx(component("a"), [component("b", cpe=f"cpe:2.3:a:x:{LONG}:1")]),
                        f"<bom><components><component><name>{LONG}</name></component></components></bom>",
                        spdx([LONG], []), f"SPDXVersion: SPDX-2.3\nPackageName: {LONG}\n",
                        {"lockfileVersion": 3, "packages": {f"node_modules/{LONG}": {}}},
                        f"Package: {LONG[:1020]}\nVersion: 1.2.3\n",
                        f"Package: a\nVersion: 1\nSource: {LONG}\n",
                        f"id,client,dependencies\n{LONG},c,\n", f"id,client,dependencies\na,{LONG},\n"):
            self.assertIn("more than 1024 bytes", self.refusal("long", content), str(content)[:150])
        self.take(cyclonedx(component("a"), [component(LONG[:1022])]))
        self.assertEqual(self.tainted(LONG[:1022] + "=1"), ["a=1", LONG[:1022] + "=1"])

    def test_a_long_supplier_is_shortened_and_counted(self):
        for content in (cyclonedx(component("a"), [component("b", author=LONG)]),
                        cyclonedx(component("a"), [component("b", publisher="P", author=LONG)]),
                        f"Package: b\nVersion: 1\nMaintainer: {LONG}\n"):
            self.assertEqual(self.take(self.write("long", content))[0]["skipped"],
                             {"ends of suppliers' names beyond 1024 bytes": 1})
            self.assertIn("b=1", self.tainted("b"))


if __name__ == "__main__":
    unittest.main()
