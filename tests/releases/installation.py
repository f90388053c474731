"""Finds the program, the public headers and the libraries of a release or of today's build."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
RELEASE = os.environ.get("RELEASE", "fb8c4bc")


@dataclass
class Installation:
    steward: Path
    headers: Path
    libraries: Path

    @classmethod
    def of_program(cls, program: str | Path) -> "Installation":
        """The program is in an installation or in a build directory."""
        steward = Path(program).resolve()
        if steward.parent.name == "bin":
            return cls(steward, steward.parents[1] / "include", steward.parents[1] / "lib")
        build = steward.parents[2]
        return cls(steward, build / "include", build / "src" / "library")

    @classmethod
    def of_release(cls) -> "Installation":
        """Builds RELEASE, unless STEWARD_RELEASE names an installation of it."""
        prefix = os.environ.get("STEWARD_RELEASE") or subprocess.check_output(
            [HERE.parents[1] / "tools" / "build-release", RELEASE], text=True).strip()
        return cls.of_program(Path(prefix) / "bin" / "steward")

    def compile(self, name: str, directory: str) -> str:
        """Compiles NAME.cc of this folder against the client library, and returns the program."""
        program = str(Path(directory) / name)
        subprocess.run(["g++", "-std=c++23", "-pthread", f"-I{self.headers}", HERE / f"{name}.cc",
                        "-o", program, f"-L{self.libraries}",
                        f"-Wl,--enable-new-dtags,-rpath,{self.libraries}", "-lsteward"], check=True)
        return program
