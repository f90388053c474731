"""Debian machines with a running systemd, as systemd-nspawn containers on one bridge."""

import shutil
import subprocess
from pathlib import Path

import manual
import sandbox
from sandbox import run
from steps import Job, expect, show, wait_until

BRIDGE = "hosts"


def make_network() -> None:
    run("ip", "link", "add", BRIDGE, "up", "type", "bridge")
    run("ip", "address", "add", "10.9.0.254/8", "dev", BRIDGE)


class Machine:
    """A fresh machine with an address in 10.0.0.0/8. Commands run as root, in /root."""

    def __init__(self, image: Path, address: str) -> None:
        self.address = address
        self.typed: list[str] = []  # The commands of the manual that have run here.
        self._name = "h" + address.replace(".", "-")
        self._place = sandbox.work_directory() / self._name
        self.root = self._place / "root"
        self.home = self.root / "root"
        self.network = Path("/run/netns") / self._name
        sandbox.overlay(image, self.root, self._place)
        (self.root / "etc/hostname").write_text(self._name + "\n")
        (self.root / "etc/machine-id").write_text("")
        self._connect()
        self._nspawn = self._boot()
        self._init = ""
        wait_until(f"{address} has booted", self._has_booted)

    def _connect(self) -> None:
        run("ip", "netns", "add", self._name)
        run("ip", "link", "add", self._name, "up", "master", BRIDGE, "type", "veth",
            "peer", "eth0", "netns", self._name)
        run("ip", "-n", self._name, "address", "add", f"{self.address}/8", "dev", "eth0")
        for device in ("lo", "eth0"):
            run("ip", "-n", self._name, "link", "set", device, "up")

    def _boot(self) -> subprocess.Popen[bytes]:
        """Each systemd needs a control group of its own, which no service manager here provides."""
        self._groups = [own / self._name for own in sandbox.own_cgroups().values()]
        for group in self._groups:
            sandbox.make_cgroup(group)
        join = "".join(f"echo 0 > '{group}/cgroup.procs'; " for group in self._groups)
        with (self._place / "console").open("w") as console:
            return subprocess.Popen(
                ["sh", "-ec", join + 'exec "$@"', "-", "systemd-nspawn", "--boot", "--keep-unit",
                 "--register=no", f"--directory={self.root}", f"--machine={self._name}",
                 f"--network-namespace-path={self.network}", "--console=pipe", "--resolv-conf=off",
                 "--link-journal=no", "--timezone=off"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console)

    def _has_booted(self) -> bool:
        pid = self._nspawn.pid
        if self._nspawn.poll() is not None:
            raise SystemExit(f"systemd-nspawn has failed:\n{(self._place / 'console').read_text()}")
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        if not children:
            return False
        self._init = children[-1]
        # Until systemd runs, the process may still have the namespaces of the test.
        expect(run("cat", f"/proc/{self._init}/comm") == "systemd\n", "systemd has not started")
        return self.run("systemctl is-system-running --wait") == "running\n"

    def _job(self, code: str) -> Job:
        return Job(["nsenter", "--target", self._init, "--all", "env", "-i", "--chdir=/root",
                    "HOME=/root", "PATH=/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive"], code)

    def run(self, code: str) -> str:
        """Runs a command of the test, as opposed to one of the manual."""
        return self._job(code).finish()

    def begin(self, recipe: str) -> Job:
        show(self.address, recipe)
        self.typed += manual.commands(recipe)
        return self._job(recipe)

    def follow(self, recipe: str) -> str:
        return self.begin(recipe).finish()

    def receive(self, file: Path, name: str = "") -> None:
        """Copies a file to this machine, as scp would."""
        target = self.home / (name or file.name)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, target)

    def destroy(self) -> None:
        """Cuts the power and loses the disk."""
        run("kill", "-KILL", self._init)
        self._nspawn.wait()
        run("ip", "link", "delete", self._name)
        run("ip", "netns", "delete", self._name)
        run("umount", self.root)
        shutil.rmtree(self._place)
        for group in self._groups:
            sandbox.remove_cgroup(group)
