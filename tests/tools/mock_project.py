"""A tiny repository with a CMake project and copies of the real tools."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PRESETS = {
    "version": 6,
    "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": f"build/{name}",
                          "cacheVariables": {"CMAKE_EXPORT_COMPILE_COMMANDS": "ON"}}
                         for name in ("release", "tsan")],
    "buildPresets": [{"name": name, "configurePreset": name} for name in ("release", "tsan")],
    "testPresets": [{"name": name, "configurePreset": name} for name in ("release", "tsan")],
}


class MockProject:
    def __init__(self, add_cleanup, files):
        self.root = Path(tempfile.mkdtemp(prefix="steward-test-")).resolve()
        add_cleanup(shutil.rmtree, self.root)
        # A version manager's wrapper of python3 would take longer than the tools themselves.
        self.environment = os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        for package in ("tools/checks", "tools/planting"):
            shutil.copytree(ROOT / package, self.root / package)
        for tool in ("tools/build", "tools/mutants", "tools/resume", "tools/sanitize", "tools/soak"):
            shutil.copy(ROOT / tool, self.root / tool)
        common = {".gitignore": "/build/\n__pycache__/\n", "tools/setup": "#!/bin/sh\n",
                  "CMakePresets.json": json.dumps(PRESETS)}
        for name, text in (common | files).items():
            self.write(name, text)
        self.run("git", "init")
        self.run("git", "add", ".")
        self.run("git", "-c", "user.name=Test", "-c", "user.email=test@localhost", "commit", "-m", "a")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        if text.startswith("#!"):
            path.chmod(0o755)

    def append(self, name, text):
        self.write(name, (self.root / name).read_text() + text)

    def start(self, *command):
        return subprocess.Popen(command, cwd=self.root, env=self.environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, *command, code=0):
        """Returns the output of a command, which must end with this exit code."""
        process = self.start(*command)
        output = process.communicate()[0]
        if process.returncode != code:
            logs = "".join(log.read_text() for log in self.root.glob("build/soak/*.log"))
            raise AssertionError(f"{command} ended with {process.returncode}:\n{output}{logs}")
        return output
