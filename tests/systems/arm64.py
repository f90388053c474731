#!/usr/bin/env python3
"""Builds the replay for arm64, and compares it with the recorded digests under emulation.

It needs `tools/setup --arm64` and micromamba. Debian has no g++ 16 for arm64, so clang compiles
against the C++ library of GCC 16 from conda-forge. The first run downloads the arm64 libraries and
unpacks them into build/systems, so the machine's own packages do not change.
CMAKE_BUILD_PARALLEL_LEVEL limits the number of compilers.
"""

import argparse
import hashlib
import os
import platform
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PLACE = SOURCE / "build" / "systems"
TRIPLET = "aarch64-linux-gnu"
PACKAGE_OF_TOOL = {"clang++-22": "clang-22", f"{TRIPLET}-ld": f"binutils-{TRIPLET}",
                   "qemu-aarch64": "qemu-user", "micromamba": "micromamba",
                   "mmdebstrap": "mmdebstrap", "protoc": "protobuf-compiler"}
# The replay links only some of these, but CMake looks for all of them.
LIBRARIES = ["libcli11-dev", "libexpat1-dev", "libfmt-dev", "libjemalloc-dev", "liblz4-dev",
             "libmpfr-dev", "libprotobuf-dev", "librocksdb-dev", "libsodium-dev", "libspdlog-dev",
             "libssl-dev", "libtomlplusplus-dev", "nlohmann-json3-dev", "prometheus-cpp-dev",
             "libicu-dev", "libzstd-dev", "zlib1g-dev"]


def run(*command: str | Path) -> str:
    done = subprocess.run(command, text=True, capture_output=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}This command failed: {shlex.join(map(str, command))}")
    return done.stdout


def keep_paths_inside(root: Path) -> None:
    """Absolute paths would lead CMake and the linker to this machine's libraries."""
    for package in (root / "usr" / "lib" / TRIPLET / "cmake").rglob("*.cmake"):
        package.write_text(package.read_text().replace('"/usr', '"${CMAKE_SYSROOT}/usr'))
    for link in (root / "usr" / "lib" / TRIPLET).iterdir():
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(root / target.relative_to("/"), link.parent))
    if not (root / "lib").exists():
        (root / "lib").symlink_to("usr/lib")


def sysroot() -> Path:
    """The libraries are of this machine's release, because they must match its protoc."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    boost = run("dpkg-query", "--search", "/usr/include/boost/version.hpp").split(":")[0]
    wanted = ",".join([*LIBRARIES, boost])
    root = PLACE / f"arm64-{release}-{hashlib.sha256(wanted.encode()).hexdigest()[:12]}"
    if root.exists():
        return root
    mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian",
                  f"Codename: {release}").split()
    if not mirrors:
        sys.exit(f"apt knows no mirror of Debian {release}. Please run apt-get update.")
    print(f"The arm64 libraries are being unpacked into {root}.", flush=True)
    draft = PLACE / "arm64-unfinished"
    shutil.rmtree(draft, ignore_errors=True)
    draft.mkdir(parents=True)
    run("mmdebstrap", "--variant=extract", "--architectures=arm64", f"--include={wanted}", release,
        draft, f"deb {mirrors[0]} {release} main")
    keep_paths_inside(draft)
    return draft.rename(root)


def gcc_libraries() -> Path:
    """Returns the folder with the headers and the runtime of GCC for arm64."""
    prefix = PLACE / "arm64-gcc16"
    pattern = "lib/gcc/aarch64-*/16.*/libstdc++.so"
    if not any(prefix.glob(pattern)):
        run("micromamba", "create", "--yes", "--override-channels", "--channel", "conda-forge",
            "--prefix", prefix, "--no-deps", "libgcc-devel_linux-aarch64=16",
            "libstdcxx-devel_linux-aarch64=16")
    return next(prefix.glob(pattern)).parent


def build(root: Path, gcc: Path, level: str) -> Path:
    directory = PLACE / f"{root.name}-clang-O{level}"
    print(f"The replay is being built in {directory}.", flush=True)
    settings = {
        "CMAKE_SYSTEM_NAME": "Linux",
        "CMAKE_SYSTEM_PROCESSOR": "aarch64",
        "CMAKE_SYSROOT": root,
        "CMAKE_C_COMPILER": "clang-22",
        "CMAKE_CXX_COMPILER": "clang++-22",
        **{f"CMAKE_{language}_COMPILER_TARGET": TRIPLET for language in ("ASM", "C", "CXX")},
        "CMAKE_C_FLAGS": f"--gcc-install-dir={gcc}",
        "CMAKE_CXX_FLAGS": f"--gcc-install-dir={gcc} -O{level}",
        "CMAKE_DISABLE_PRECOMPILE_HEADERS": "ON",
        "CMAKE_FIND_ROOT_PATH_MODE_PROGRAM": "NEVER",
        **{f"CMAKE_FIND_ROOT_PATH_MODE_{kind}": "ONLY" for kind in ("INCLUDE", "LIBRARY", "PACKAGE")},
        "STEWARD_MOLD": "OFF",
        "STEWARD_TESTS": "OFF",
    }
    cmake = ["env", f"PKG_CONFIG_SYSROOT_DIR={root}",
             f"PKG_CONFIG_LIBDIR={root}/usr/lib/{TRIPLET}/pkgconfig:{root}/usr/share/pkgconfig", "cmake"]
    run(*cmake, "-S", SOURCE, "-B", directory, "-G", "Ninja",
        *(f"-D{name}={value}" for name, value in settings.items()))
    run(*cmake, "--build", directory, "--target", "build_replay")
    return directory / "tests" / "systems" / "build_replay"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-O", dest="level", choices=["0", "2"], default="0",
                        help="the level of optimisation; 0 is the default, and 2 that of a release")
    level = parser.parse_args().level
    if missing := [package for tool, package in PACKAGE_OF_TOOL.items() if not shutil.which(tool)]:
        sys.exit(f"Please install {', '.join(missing)}.")
    root, gcc = sysroot(), gcc_libraries()
    command = ["qemu-aarch64", "-L", str(root), "-E", f"LD_LIBRARY_PATH={gcc}",
               str(build(root, gcc, level))]
    print(shlex.join(command), flush=True)
    return subprocess.run(command, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
