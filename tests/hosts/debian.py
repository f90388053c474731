"""The packages and the Debian 12 roots that the tests install. They are kept in build/hosts."""

import hashlib
import shutil
from pathlib import Path

from sandbox import Failure, run

SOURCE = Path(__file__).resolve().parents[2]
PLACE = SOURCE / "build" / "hosts"
LAST_RELEASE = "fb8c4bc"
TOOLS = {"dbus", "openssh-server", "prometheus", "redis-tools", "systemd", "systemd-sysv"}


def package() -> Path:
    found = sorted((SOURCE / "build" / "packages").glob("steward_*.deb"))
    if not found:
        raise Failure("build/packages has no package; run tools/package")
    return found[0]


def file_of_release(path: str) -> str:
    return run("git", "show", f"{LAST_RELEASE}:{path}", cwd=SOURCE)


def package_of_release() -> Path:
    """The last release with its own units, manual and maintainer scripts, but without man pages."""
    result = PLACE / f"steward_{LAST_RELEASE}.deb"
    if result.exists():
        return result
    prefix = Path(run(SOURCE / "tools" / "build-release", LAST_RELEASE).strip())
    work = PLACE / "packaging"
    shutil.rmtree(work, ignore_errors=True)
    usr = work / "debian" / "steward" / "usr"
    for name in ("bin", "lib", "share"):
        shutil.copytree(prefix / name, usr / name, symlinks=True,
                        ignore=shutil.ignore_patterns("cmake", "*.so"))
    for name in ("control", "steward.postinst", "steward.postrm", "steward.prerm"):
        (work / "debian" / name).write_text(file_of_release(f"packaging/debian/{name}"))
    version = run(usr / "bin" / "steward", "--version").split()[1]
    (work / "debian" / "changelog").write_text(
        f"steward ({version}) bookworm; urgency=medium\n\n  * The last release.\n\n"
        f" -- The Steward project <steward@example.org>  {run('date', '-R')}")
    run("sh", "-ec", "export DH_OPTIONS=-psteward DEB_RULES_REQUIRES_ROOT=no; dh_fixperms;"
        "dh_makeshlibs; dh_shlibdeps -- --warnings=0 -xsteward; dh_installdeb; dh_gencontrol;"
        "dh_builddeb --destdir=. -- -z1", cwd=work)
    next(work.glob("steward_*.deb")).rename(result)
    shutil.rmtree(work)
    return result


def root() -> Path:
    """A root with TOOLS and with what Steward's packages depend on.

    It has no package sources, because the tests have no route to any. Only the first call needs
    the network.
    """
    names = set(TOOLS)
    for deb in (package(), package_of_release()):
        names |= {entry.split()[0] for entry in run("dpkg-deb", "-f", deb, "Depends").split(",")}
    wanted = ",".join(sorted(names))
    result = PLACE / f"root-{hashlib.sha256(wanted.encode()).hexdigest()[:12]}"
    if result.exists():
        return result
    draft = PLACE / "root-unfinished"
    run("rm", "-rf", "--one-file-system", draft)
    mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian",
                 "Codename: bookworm").split()[0]
    run("unshare", "--mount", "mmdebstrap", "--variant=apt", f"--include={wanted}", "bookworm",
        draft, f"deb {mirror} bookworm main")
    for name in ("etc/apt/sources.list", "etc/resolv.conf"):
        (draft / name).write_text("")
    for link in draft.glob("etc/systemd/system/*.wants/prometheus.service"):
        link.unlink()
    return draft.rename(result)
