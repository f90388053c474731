"""Follows the manual's recipes on Debian machines with systemd, which run under systemd-nspawn.

It needs root, `tools/setup --hosts` and `tools/package`. The commands come from the installed
manual, and the machines have the manual's addresses. Only the names of servers and archives are
filled in. A client increments a key all the time, and no acknowledged increment may be lost. A step
creates the cluster if no earlier step has.
"""

import json
import re
import sys

import debian
import manual
import prometheus
import steps
from counter import Counter
from fleet import GATEWAYS, OPERATOR, Fleet
from steps import Job, expect, wait_until

MOST_COMMANDS_TO_REPLACE = 4


def create_cluster(fleet: Fleet) -> None:
    """Follows "Create a cluster" until the first write, in the manual of any release."""
    section = fleet.section("installing", "Create a cluster")
    fleet.operator.follow(section.block("chennai="))
    for archive in sorted((fleet.operator.home / "cluster").glob("*.tar")):
        if archive.name != "spare-operator.tar":
            machine = fleet.recipient(archive)
            machine.receive(archive)
            machine.follow(section.block("ARCHIVE").replace("ARCHIVE", archive.name))
            machine.run(f"rm {archive.name}")
    if "steward cluster found" in section.text:  # Releases before 0.6 have no such step.
        fleet.operator.follow(section.block("steward cluster found"))
    fleet.operator.run("rm -r cluster")
    fleet.wait_until_healthy()
    fleet.operator.follow(section.block("steward status"))


def write_and_count(fleet: Fleet) -> None:
    recipe = fleet.section("installing", "Create a cluster").block("redis-cli")
    said = fleet.machine(GATEWAYS["amsterdam"]).follow(recipe)
    expect(said == "OK\n", f"the first write got {said}")
    fleet.counter = Counter()
    fleet.start_counting()


def install_new_servers(fleet: Fleet, change: Job, addresses: list[str]) -> str:
    """Installs the archives in `new` while the change waits, and returns the change's output."""
    recipe = fleet.section("changing", "Replace a server").block("steward install")
    for address in addresses:
        archive = fleet.operator.home / f"new/host-{address}.tar"
        wait_until(f"the change has written {archive.name}",
                   lambda: archive.exists() or change.has_ended())
        if not archive.exists():
            break
        fleet.operator.follow(recipe.replace(manual.addresses(recipe)[0], address))
    said = change.finish()
    fleet.operator.run("rm -r new")
    return said


def add_machines(fleet: Fleet, recipe: str) -> list[str]:
    """Boots the new machines that a change names."""
    return [fleet.machine(address).address for address in manual.addresses(recipe)]


def uninstall(fleet: Fleet, name: str, address: str) -> None:
    recipe = fleet.section("changing", "Replace a server").block("steward uninstall")
    fleet.machine(address).follow(manual.with_name(recipe, name))


def expect_only(fleet: Fleet, address: str, name: str) -> None:
    """The host runs that new member, and has no other's keys."""
    expect(fleet.unit_on(address) == f"steward-server@{name}.service", f"{address} lacks {name}")
    folders = fleet.machine(address).run("ls /var/lib/steward").split()
    expect(folders == [f"server-{name}"], f"{address} has {folders}")


def install(fleet: Fleet) -> None:
    """Installs three sites of four servers and their gateways."""
    if not fleet.machines:
        create_cluster(fleet)
        write_and_count(fleet)


def monitor(fleet: Fleet) -> None:
    """Sets up Prometheus, and checks the journal's priorities and the watchdog."""
    install(fleet)
    fleet.operator.follow(fleet.section("operations", "Set up Prometheus").block("/etc/prometheus"))
    # The manual describes this part in words, because a real Prometheus has other jobs too.
    fleet.operator.run("cp /usr/share/steward/monitoring/prometheus.yml /etc/prometheus/ && "
                       "systemctl restart prometheus")
    targets = json.loads(fleet.operator.run("steward cluster targets"))
    expect(len(targets) >= len(fleet.members()), f"the targets are only {targets}")
    prometheus.wait_for_targets(OPERATOR, len(targets), fleet.members()["10.3.0.4"])

    host, unit = fleet.machine("10.3.0.4"), fleet.unit_on("10.3.0.4")
    # The packaged timeout is five minutes.
    host.run(f"systemctl cat {unit} | grep STEWARD_WATCHDOG_SEC\n"
             f"mkdir /run/systemd/system/{unit}.d; cd $_\n"
             "printf '[Service]\\nEnvironment=STEWARD_WATCHDOG_SEC=20\\n' > 90-short.conf\n"
             "systemctl daemon-reload")
    host.follow(fleet.section("operations", "Restart a server").block("systemctl restart"))
    host.run(f"steward ready --timeout {steps.TIMEOUT_S} && systemctl kill --signal=STOP {unit}")
    wait_until("the watchdog has restarted the frozen server",
               lambda: host.run(f"systemctl show --property=NRestarts --value {unit}") == "1\n")
    host.run(f"journalctl -u {unit} --grep 'Watchdog timeout' && "
             f"rm -r /run/systemd/system/{unit}.d && systemctl daemon-reload")

    # The peer has warned of the server that was away.
    peer = fleet.machine("10.3.0.3")
    reading = fleet.section("operations", "Read the logs").block("journalctl")
    everything, warnings = peer.follow(reading), peer.follow(f"{reading} -p warning")
    expect("is listening" in everything and "is listening" not in warnings
           and "10.3.0.4" in warnings, f"the journal has these warnings:\n{warnings}")


def replace_at(fleet: Fleet, old_address: str, recipe: str) -> None:
    old = fleet.members()[old_address]
    [address] = add_machines(fleet, recipe) or [old_address]
    typed = len(fleet.typed())
    install_new_servers(fleet, fleet.operator.begin(manual.with_name(recipe, old)), [address])
    uninstall(fleet, old, old_address)
    count = len(fleet.typed()) - typed
    expect(count <= MOST_COMMANDS_TO_REPLACE, f"the replacement took {count} commands")
    print(f"  The replacement took {count} commands.")
    members = fleet.members()
    expect(old not in members.values(), f"{old} is still a member")
    expect_only(fleet, address, members[address])


def replace(fleet: Fleet) -> None:
    """Replaces a server with one on a new host."""
    install(fleet)
    replace_at(fleet, "10.1.0.3",
               fleet.section("changing", "Replace a server").block("replace-server"))
    left = fleet.machine("10.1.0.3").run("ls /var/lib/steward")
    expect(not left, f"the old host still has {left}")
    fleet.destroy("10.1.0.3")


def replace_in_place(fleet: Fleet) -> None:
    """Replaces a server with one on the same host."""
    install(fleet)
    recipe = fleet.section("changing", "Replace a server").block("replace-server")
    replace_at(fleet, "10.1.0.4", re.sub(r" --address \S+", "", recipe))


def remove(fleet: Fleet) -> None:
    """Adds servers and removes one, after which status still names the right host."""
    install(fleet)
    adding = fleet.section("changing", "Add servers, or tolerate more faults").block("add-server")
    addresses = add_machines(fleet, adding)
    install_new_servers(fleet, fleet.operator.begin(adding), addresses)
    fleet.check()

    # The numbers of all other servers of the site change.
    name = fleet.members()["10.1.0.1"]
    recipe = manual.with_name(fleet.section("changing", "Remove a server").block("remove-server"),
                              name)
    fleet.operator.follow(recipe)
    members = fleet.members()
    fleet.operator.run(f"{recipe} || true")
    expect("10.1.0.1" not in members and fleet.members() == members,
           f"after repeating the command, the members are {fleet.members()}")
    wait_until("the removed server has stopped for good", lambda: fleet.machine("10.1.0.1").run(
        "systemctl show --property=SubState --value steward-server@0-0") in ("dead\n", "failed\n"))
    uninstall(fleet, name, "10.1.0.1")
    fleet.destroy("10.1.0.1")

    stopped = fleet.machine("10.1.0.2")
    stopped.run("systemctl stop steward.target 'steward-*'")
    said = fleet.operator.run("steward status")
    silent = [line for line in said.splitlines() if "does not answer" in line]
    expect(silent and all(members[stopped.address] in line for line in silent)
           and any(stopped.address in line and members[stopped.address] in line
                   for line in said.splitlines()), f"status does not name {stopped.address}:\n{said}")
    stopped.follow(fleet.section("recovery", "A server has crashed").block("systemctl"))


def lost_disks(fleet: Fleet) -> None:
    """Readmits a site that has lost its data, but not its keys."""
    install(fleet)
    hosts = [fleet.machine(address) for address in fleet.members("boston")]
    for host in hosts:
        host.run("systemctl kill --signal=KILL 'steward-server@*' && systemctl stop steward.target "
                 "'steward-server@*' && rm -r /var/lib/steward/server-*/data")
    fleet.counter.check()
    for host in hosts:
        host.follow(fleet.section("recovery", "A server has lost its disk").block("systemctl"))
    recipe = fleet.section("recovery", "A whole site has lost its disks").block("readmit")
    wait_until("status prints the command",
               lambda: recipe in fleet.operator.run("steward status || true"))
    fleet.operator.follow(recipe)


def lost_site(fleet: Fleet) -> None:
    """Rebuilds a site on new machines, and then needs it for a quorum."""
    install(fleet)
    fleet.destroy(*fleet.members("boston"))
    fleet.counter.check()
    recipe = fleet.section("recovery", "A site is lost with its keys").block("replace-site")
    addresses = add_machines(fleet, recipe)
    install_new_servers(fleet, fleet.operator.begin(recipe), addresses)
    expect(list(fleet.members("boston")) == addresses, f"boston is {fleet.members('boston')}")
    fleet.check()
    others = [fleet.machine(address) for address in fleet.members("chennai")]
    for host in others:
        host.run("systemctl stop steward.target 'steward-server@*'")
    fleet.counter.check()
    for host in others:
        host.run("systemctl start steward.target")


def restore(fleet: Fleet) -> None:
    """Takes a snapshot, loses every machine, and restores it into a new cluster."""
    install(fleet)
    fleet.counter.check()
    fleet.counter.stop()
    fleet.operator.run("mkdir -p /srv/backups")
    fleet.operator.follow(fleet.section("recovery", "Take a snapshot").block("--snapshot"))
    fleet.destroy_all_but("srv/backups")
    create_cluster(fleet)
    fleet.operator.follow(fleet.section("recovery", "Restore a snapshot").block("steward restore"))
    fleet.start_counting()


def upgrade(fleet: Fleet) -> None:
    """Installs the last release by its own manual, upgrades it, and replaces a server."""
    fleet.counter.stop()
    fleet.destroy(*fleet.machines)
    fleet.package = debian.package_of_release()
    create_cluster(fleet)
    write_and_count(fleet)
    old = fleet.operator.run("steward --version").split()[1]
    fleet.package = debian.package()
    section = fleet.section_of_package("changing", "Upgrade a cluster")
    fleet.operator.follow(section.block("steward backup"))
    clients = [OPERATOR, *GATEWAYS.values()]
    machines = [fleet.machine(address) for address in dict.fromkeys([*clients, *fleet.machines])]
    for machine in machines:
        machine.follow(section.block("systemctl stop"))
    for machine in machines:
        machine.receive(fleet.package)
        machine.follow(section.block("apt install"))
        machine.run(f"rm {fleet.package.name}")
    fleet.check()
    said = fleet.operator.follow(section.block("steward rules"))
    expect(old not in said.split(), f"the package has not restarted every server:\n{said}")
    count = len(fleet.members())
    expect(re.search(rf"^{count} of {count} servers follow rules (\d+); the newest are \1$", said, re.M)
           is not None, f"not every server has raised the cluster version:\n{said}")
    replace(fleet)


if __name__ == "__main__":
    sys.exit(steps.main("hosts", __doc__, Fleet,
                        [install, monitor, replace, replace_in_place, remove, lost_disks,
                         lost_site, restore, upgrade]))
