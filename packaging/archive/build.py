"""Writes the relocatable archive into the working directory; see docs/installing.md.

  build.py PREFIX VERSION     PREFIX has the component steward and its man pages
"""

import hashlib
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
# These must match the loader and the name services of the machine that runs the programs.
GLIBC = re.compile(r"(ld-linux.*|ld64|lib(c|m|mvec|dl|rt|pthread|resolv|util|anl))\.so\.\d+")
# These come with the compiler, which need not be a package of the system.
GCC_RUNTIME = {"lib/libstdc++.so.6", "lib/libgcc_s.so.1"}
# Code from these headers is compiled into the programs, so ldd need not show their libraries.
HEADERS = {"Boost": "boost/version.hpp", "CLI11": "CLI/CLI.hpp", "glibc": "stdio.h",
           "nlohmann/json": "nlohmann/json.hpp", "toml++": "toml++/toml.h"}


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, encoding="utf-8")


def libraries_of(programs: list[Path]) -> dict[str, Path]:
    """Maps the name of each library that the programs load, except glibc's, to its file."""
    listing = output_of("ldd", *programs)
    if "not found" in listing:
        sys.exit(f"package: a library is missing:\n{listing}")
    return {name: Path(path).resolve()
            for name, path in sorted(re.findall(r"^\t(\S+) => (.+) \(0x", listing, re.MULTILINE))
            if not GLIBC.fullmatch(Path(name).name)}


def add_libraries(tree: Path) -> dict[str, Path]:
    """Returns the origin of each file that it has added."""
    programs = sorted((tree / "bin").iterdir())
    libraries = libraries_of(programs)
    for name, path in libraries.items():
        shutil.copyfile(path, tree / "lib" / name)
    for program in programs:
        # An RPATH, unlike a RUNPATH, also serves the libraries, which can therefore stay unchanged.
        output_of("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib", program)
    for path in libraries_of(programs).values():
        if path.parent != tree / "lib":
            sys.exit(f"package: the archive's programs would still load {path}")
    return {f"lib/{name}": path for name, path in libraries.items()}


def package_of(path: Path) -> str | None:
    # Debian 12 lists some files of /usr/lib under /lib.
    found = subprocess.run(["dpkg-query", "--search", str(path), str(path).removeprefix("/usr")],
                           capture_output=True, encoding="utf-8").stdout
    owner = re.search(r"^([^\s,]+)(, \S+)*: /", found, re.MULTILINE)
    return owner[1] if owner else None


def source_of(part: str, path: Path) -> tuple[str, str, Path]:
    """Returns the name and the version of the part's source, and the file with its licence."""
    if owner := package_of(path):
        package, source, version = output_of(
            "dpkg-query", "--show", "--showformat=${Package} ${source:Package} ${source:Version}",
            owner).split()
        return source, version, Path("/usr/share/doc", package, "copyright")
    if part in GCC_RUNTIME:
        # GCC compiles its own runtime, so the newest compiler that the file names is its release.
        versions = re.findall(r"GCC: \(.*\) ([\d.]+)", output_of("readelf", "-p", ".comment", path))
        if versions:
            newest = max(versions, key=lambda version: int(version.split(".")[0]))
            return "gcc", newest, HERE.parent / "gcc-runtime.txt"
    sys.exit(f"package: {path} belongs to no package, so its source and licence are unknown")


def add_licences(tree: Path, origins: dict[str, Path]) -> str:
    """Returns a table with the source package of each part."""
    folder = tree / "licenses"
    shutil.copytree("/usr/share/common-licenses", folder / "common-licenses")
    shutil.copyfile(HERE.parent / "debian/copyright", folder / "steward")
    rows = [f"    {'Part':38} NAME=VERSION"]
    for part, path in origins.items():
        source, version, licence = source_of(part, path)
        shutil.copyfile(licence, folder / source)
        rows.append(f"    {part:38} {source}={version}")
    return "\n".join(rows)


def list_links(tree: Path) -> None:
    """`setup` makes the links from this list, because checksums cover only files."""
    links = [path for path in sorted(tree.rglob("*")) if path.is_symlink()]
    (tree / "LINKS").write_text("".join(
        f"{path.relative_to(tree)}\t{path.readlink()}\n" for path in links))


def add_checksums(tree: Path) -> None:
    files = [path for path in sorted(tree.rglob("*")) if path.is_file() and not path.is_symlink()]
    (tree / "SHA256SUMS").write_text("".join(
        f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.relative_to(tree)}\n"
        for path in files))


def main(prefix: Path, version: str) -> None:
    # The copied libraries were built for this glibc, so the archive promises no older one.
    glibc = output_of("getconf", "GNU_LIBC_VERSION").split()[1]
    tree = Path.cwd() / f"steward-{version}-{platform.machine()}-glibc{glibc}"
    # A user's program brings its own C++ runtime, which may not suit the libraries beside ours.
    shutil.copytree(prefix, tree, symlinks=True, ignore=shutil.ignore_patterns("libsteward*.so*"))
    # Below /usr/local, zsh searches only this folder.
    (tree / "share/zsh/vendor-completions").rename(tree / "share/zsh/site-functions")
    shutil.copy(HERE / "setup", tree)
    origins = add_libraries(tree)
    origins |= {f"headers of {name}": Path("/usr/include", file) for name, file in HEADERS.items()}
    (tree / "README").write_text((HERE / "README.in").read_text().format(
        version=version, system=platform.freedesktop_os_release()["PRETTY_NAME"], glibc=glibc,
        machine=platform.machine(), contents=add_licences(tree, origins)))
    list_links(tree)
    add_checksums(tree)
    output_of("tar", "--sort=name", "--owner=0", "--group=0", "--numeric-owner",
              "--mode=u=rwX,go=rX", "-czf", f"{tree.name}.tar.gz", tree.name)
    shutil.rmtree(tree)


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    main(Path(sys.argv[1]), sys.argv[2])
