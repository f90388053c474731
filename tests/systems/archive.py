"""Uses the archive of tools/package on Debian 12 and 13, with the commands of its own manual.

An ordinary user follows "Getting started" in a root that has only apt and redis-cli. Root then
installs the archive and a cluster on a machine under systemd-nspawn. The test needs root, and only
its first run needs the network.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import roots

sys.path.append(str(roots.SOURCE / "tests" / "hosts"))
import machines
import sandbox
from manual import Section
from sandbox import Failure, run
from steps import TIMEOUT_S, expect, wait_until

PACKAGES = roots.SOURCE / "build" / "packages"
ADDRESSES = {roots.DEBIAN_12: "10.1.0.12", roots.DEBIAN_13: "10.1.0.13"}
# The output of "Getting started" has these, in this order.
MILESTONES = [r"^OK\nhello$", r"The cluster works\. It can still lose servers: 1 more", r"^OK$",
              r"does not answer", r"The cluster works\. It can still lose no server",
              r"^OK\n120\n120$", r"steward_wrong_answers:[1-9]", r"holds another state"]


def find_archive() -> Path:
    found = sorted(PACKAGES.glob("steward-*.tar.gz"))
    expect(found, "build/packages has no archive; run tools/package")
    return found[0]


def is_promised(codename: str) -> bool:
    needed = re.findall(r"glibc2\.(\d+)", find_archive().name)[0]
    present = run(*roots.command(roots.bare_root(codename), "getconf GNU_LIBC_VERSION"))
    return int(present.split(".")[1]) >= int(needed)


def unpack() -> Path:
    """The tree is named usr, because that is where `Section` looks for the manual."""
    tree = sandbox.work_directory() / "usr"
    tree.mkdir()
    run("tar", "-C", tree, "--strip-components=1", "-xf", find_archive())
    return tree


def check_contents(tree: Path) -> None:
    for directory in (PACKAGES, tree):
        run("sha256sum", "--check", "SHA256SUMS", cwd=directory)
    sources = dict(re.findall(r"^    (\S.*?) +(\S+)=\d", (tree / "README").read_text(), re.M))
    for part in ["headers of Boost", *(f"lib/{path.name}" for path in tree.glob("lib/*.so*"))]:
        expect(part in sources and (tree / "licenses" / sources[part]).is_file(),
               f"the archive lacks the source or the licence of {part}")
    for name in ("blst", "Lua 5", "Lua CJSON", "Lua BitOp", "lua-cmsgpack"):
        expect(name in (tree / "licenses/steward").read_text(), f"{name} has no licence")


def check_bare_system(tree: Path, codename: str) -> None:
    """redis-cli needs some of the same libraries, so it could hide that one is missing."""
    run(*roots.command(roots.bare_root(codename),
                       "/mnt/bin/steward --version; /mnt/bin/steward-trusted --help",
                       binds={tree: "/mnt:ro"}, user=roots.USER))


def get_started(tree: Path, image: Path) -> None:
    place = sandbox.work_directory() / image.name
    sandbox.overlay(image, place / "root", place)
    page = (tree / "share/doc/steward/docs/getting-started.md").read_text()
    script = "".join(re.findall(r"^```sh\n(.*?)^```", page, re.M | re.S))
    # The page provokes faults, which `status` also reports by its exit code.
    script = script.replace("steward status\n", "steward status || true\n")
    done = subprocess.run(
        roots.command(place / "root", script, user=roots.USER,
                      binds={PACKAGES: f"/home/{roots.USER}/build/packages:ro"}),
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
    expect(done.returncode == 0, f"{done.stdout}\nthe page ended with {done.returncode}")
    position = 0
    for milestone in MILESTONES:
        found = re.compile(milestone, re.M).search(done.stdout, position)
        if not found:
            raise Failure(f"{done.stdout}\nthe output lacks '{milestone}'")
        position = found.end()


def expect_refusal(machine: machines.Machine, command: str, words: str) -> None:
    said = machine.run(f"! {command}")
    expect(words in said, f"`{command}` did not say '{words}':\n{said}")


def expect_count(machine: machines.Machine, count: int) -> None:
    wait_until("the cluster is healthy", lambda: machine.run("steward status"))
    said = machine.run("redis-cli incr starts")
    expect(said == f"{count}\n", f"the counter is {said} instead of {count}")


def processes(machine: machines.Machine) -> set[str]:
    return set(machine.run("systemctl show -P MainPID 'steward-*@*'").split()) - {"0"}


def check_only_shipped_files_are_copied(machine: machines.Machine) -> None:
    machine.run("cp -a 'a b' used; cp -a cluster used; cp cluster/operator.tar used/bin\n"
                "ln -s /root/cluster used/share/keys; used/setup\n"
                "diff -r --no-dereference 'a b' /usr/local/lib/steward")
    for name in ("README", "licenses"):
        machine.run(f"mv used/{name} moved; ln -s /root/moved used/{name}")
        expect_refusal(machine, "used/setup", "is damaged")
        machine.run(f"rm used/{name}; mv moved used/{name}")


def run_units(tree: Path, machine: machines.Machine) -> None:
    """Runs all three kinds of units through an installation, an upgrade and a removal."""
    section = Section.of(tree.parent, "installing", "Install the relocatable archive")
    for file in (find_archive(), PACKAGES / "SHA256SUMS"):
        machine.receive(file)
    machine.run("umask 077\n" + section.block("setup"))
    shutil.move(machine.home / find_archive().name.removesuffix(".tar.gz"), machine.home / "a b")
    hosts = ",".join([machine.address] * 3)
    machine.run(f"steward init --site home={hosts}/{hosts}\n"
                "mkdir host; tar -C host -xf cluster/host-*.tar; tar -C host -czf host.tgz .\n"
                "steward install host.tgz cluster/gateway-home.tar cluster/operator.tar\n"
                "steward cluster found")
    expect_count(machine, 1)

    before = processes(machine)
    expect(len(before) == 7, f"{len(before)} units are running instead of 7")
    machine.run("cp -r 'a b' damaged; echo >> damaged/bin/steward")
    expect_refusal(machine, "damaged/setup", "is damaged")
    machine.run("touch /usr/bin/steward")
    expect_refusal(machine, "'a b/setup'", "remove that package")
    expect(processes(machine) == before, "a refused upgrade has restarted a unit")
    machine.run("rm /usr/bin/steward; 'a b/setup'")
    expect(not processes(machine) & before, "the upgrade has not restarted every unit")
    expect_count(machine, 2)

    machine.run(section.inline("--remove"))
    left = machine.run("find /usr/local -name '*steward*'")
    expect(not left and not processes(machine), f"the removal has left units or files:\n{left}")
    check_only_shipped_files_are_copied(machine)
    machine.run("systemctl start steward.target")
    expect_count(machine, 3)
    machine.run("systemctl disable --now steward-gateway@home\n"
                "test ! -L /etc/systemd/system/steward.target.wants/steward-gateway@home.service\n"
                "steward uninstall --all")


class Machine(machines.Machine):
    """A machine whose commands find the programs in /usr/local, as a login shell does."""

    def run(self, code: str) -> str:
        return super().run(f"PATH=/usr/local/bin:$PATH\n{code}")


def check_units(tree: Path, image: Path, address: str) -> None:
    machine = Machine(image, address)
    try:
        run_units(tree, machine)
    except Failure:
        print(machine.run("journalctl --no-pager --lines=40"))
        raise
    finally:
        machine.destroy()


def check(codenames: list[str]) -> int:
    for codename in codenames:
        expect(is_promised(codename), f"{find_archive().name} needs a newer system than {codename}")
    images = {name: (roots.root_with(name, "redis-tools"),
                     roots.root_with(name, "redis-tools", "systemd", "dbus")) for name in codenames}
    if not sandbox.is_inside():
        return sandbox.run_again_inside()
    tree = unpack()
    check_contents(tree)
    machines.make_network()
    for codename, (plain, with_systemd) in images.items():
        check_bare_system(tree, codename)
        get_started(tree, plain)
        print(f"archive: an ordinary user got started on {codename}", flush=True)
        check_units(tree, with_systemd, ADDRESSES[codename])
        print(f"archive: the units were installed, upgraded and removed on {codename}", flush=True)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("codename", nargs="?", choices=list(ADDRESSES), help="default: both")
    codename = parser.parse_args().codename
    if os.geteuid() != 0:
        parser.error("containers need root")
    try:
        return check([codename] if codename else list(ADDRESSES))
    except (Failure, subprocess.SubprocessError) as failure:
        print(f"{failure}\narchive: FAILED")
        return 1


if __name__ == "__main__":
    sys.exit(main())
