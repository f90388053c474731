"""The machines of the manual's example cluster, and what the steps ask of them."""

import json
import re
from pathlib import Path

import debian
import machines
import sandbox
from counter import Counter
from machines import Machine
from manual import Section
from sandbox import Failure, run
from steps import expect, wait_until

# The manual gives no address to these machines.
OPERATOR = "10.9.0.1"
GATEWAYS = {"amsterdam": "10.1.0.100", "boston": "10.2.0.100", "chennai": "10.3.0.100"}


class Fleet:
    def __init__(self, image: Path) -> None:
        machines.make_network()
        self._image = image
        self._work = sandbox.work_directory()
        self.package = debian.package()  # New machines get this one.
        self.machines: dict[str, Machine] = {}
        self.counter = Counter()
        run("dpkg-deb", "--extract", self.package, self._work / "package")
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self._work / "id_ed25519")

    def machine(self, address: str) -> Machine:
        """Boots the machine and installs the package, unless it exists."""
        if address not in self.machines:
            machine = self.machines[address] = Machine(self._image, address)
            self._admit_operator(machine)
            machine.receive(self.package, f"build/packages/{self.package.name}")
            recipe = self.section_of_package("installing", "Install the packages").block("apt ")
            machine.run(recipe.removeprefix("tools/package\n") + " && rm -r build")
        return self.machines[address]

    def _admit_operator(self, machine: Machine) -> None:
        """The operator logs in with a key of this run. All machines have the image's host key."""
        machine.receive(self._work / "id_ed25519.pub", ".ssh/authorized_keys")
        if machine.address == OPERATOR:
            machine.receive(self._work / "id_ed25519", ".ssh/id_ed25519")
            host_key = (self._image / "etc/ssh/ssh_host_ed25519_key.pub").read_text()
            (machine.home / ".ssh/known_hosts").write_text(f"10.* {host_key}")

    @property
    def operator(self) -> Machine:
        return self.machine(OPERATOR)

    def section(self, page: str, heading: str) -> Section:
        """From the manual that is installed on the operator's machine."""
        return Section.of(self.operator.root, page, heading)

    def section_of_package(self, page: str, heading: str) -> Section:
        """From the manual of today's package, for what precedes its installation."""
        return Section.of(self._work / "package", page, heading)

    def typed(self) -> list[str]:
        """The manual's commands that have run on the present machines."""
        return [command for machine in self.machines.values() for command in machine.typed]

    def destroy(self, *addresses: str) -> None:
        for address in addresses:
            self.machines.pop(address).destroy()

    def destroy_all_but(self, directory: str) -> None:
        """Only this directory of the operator's machine survives, on a new one."""
        run("cp", "-a", self.operator.root / directory, self._work / "kept")
        self.destroy(*self.machines)
        run("mv", "-T", self._work / "kept", self.operator.root / directory)

    def start_counting(self) -> None:
        self.counter.start(self.machines[GATEWAYS["amsterdam"]].network)

    def recipient(self, archive: Path) -> Machine:
        kind, _, name = archive.stem.partition("-")
        if kind == "host":
            return self.machine(name)
        return self.machine(GATEWAYS[name]) if kind == "gateway" else self.operator

    def members(self, site: str = "") -> dict[str, str]:
        """Maps the host of each current member, or of each of one site, to the member's name."""
        shown = json.loads(self.operator.run("steward cluster show --json 2> /dev/null"))
        return {server["address"].split(":")[0]: server["name"] for one in shown["sites"]
                if site in ("", one["name"]) for server in one["servers"]}

    def unit_on(self, address: str) -> str:
        """The one server or gateway that runs on this machine."""
        units = self.machines[address].run(
            "systemctl list-units --plain --no-legend --state=active 'steward-*@*'").splitlines()
        expect(len(units) == 1, f"{address} runs {units}")
        return units[0].split()[0]

    def _is_healthy(self) -> bool:
        said = self.operator.run("steward status")
        expect(not re.search("^!", said, re.M), said)
        return True

    def wait_until_healthy(self) -> None:
        wait_until("status reports no problem", self._is_healthy)

    def check(self) -> str:
        self.wait_until_healthy()
        return self.counter.check()

    def save_logs(self, directory: Path) -> None:
        for address, machine in self.machines.items():
            try:
                (directory / f"{address}.log").write_text(machine.run("journalctl --no-pager"))
            except Failure as failure:
                print(f"{address} gives no journal: {failure}")
