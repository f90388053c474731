"""What the tests of `steward graph` share. Each is given the path of the program."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

STEWARD = sys.argv.pop(1)
FILES = Path(__file__).parent / "files"
BAD_INPUT, ERROR = 3, 1


class GraphCase(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.graph = str(self.folder / "g")

    def run_tool(self, *arguments, code=0):
        result = subprocess.run([STEWARD, "graph", *arguments], capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stderr if code else result.stdout

    def ask(self, verb, *arguments, code=0):
        return self.run_tool(verb, "--graph", self.graph, *arguments, code=code)

    def ask_json(self, verb, *arguments):
        return json.loads(self.ask(verb, *arguments, "--json"))

    def import_text(self, format, text, name="file", code=0):
        path = self.folder / name
        path.write_bytes(text if isinstance(text, bytes) else text.encode())
        return self.run_tool("import", "--format", format, str(path), "--out", self.graph,
                             code=code)

    def write(self, name, content):
        path = self.folder / name
        content = json.dumps(content) if isinstance(content, dict) else content
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return path

    def take(self, *files):
        """Imports names in files/, paths, flags and JSON; what is said of each file."""
        given = [self.write(f"{number}.json", one) if isinstance(one, dict)
                 else one if str(one).startswith("--") else FILES / one
                 for number, one in enumerate(files)]
        return json.loads(self.run_tool("import", *given, "--out", self.graph, "--json"))["files"]

    def tainted(self, *bad):
        found = self.ask_json("what-if", *bad)
        return sorted(found["corrupt"] + found["suspect"])

    def unknown(self, *bad):
        return sorted(self.ask_json("what-if", *bad)["unknown"])


def component(name, version="1", **more):
    return {"bom-ref": name, "name": name, "version": version, **more}


def cyclonedx(product, components, needs=None, **more):
    return {"bomFormat": "CycloneDX", "specVersion": "1.6", "components": components,
            **({"metadata": {"component": product}} if product else {}),
            "dependencies": [{"ref": who, "dependsOn": list(what)}
                             for who, what in (needs or {}).items()], **more}


def spdx(packages, relationships, **more):
    """Of names or whole packages, and of "a TYPE b"."""
    def ref(name):
        return name if name in ("NONE", "NOASSERTION") or ":" in name else f"SPDXRef-{name}"

    return {"spdxVersion": "SPDX-2.3", "SPDXID": "SPDXRef-DOCUMENT", "name": "document",
            "packages": [one if isinstance(one, dict) else {"SPDXID": ref(one), "name": one}
                         for one in packages],
            "relationships": [{"spdxElementId": ref(first), "relationshipType": kind,
                               "relatedSpdxElement": ref(second)}
                              for first, kind, second in map(str.split, relationships)], **more}
