#!/usr/bin/env python3
"""Has release 0.5 write the stopped clusters in fixtures/, and records its answers.

  tests/releases/make_stopped_fixtures.py "$(tools/build-release fb8c4bc)/bin/steward" NAME...

Each cluster gets SIGKILL while some of its servers are in quarantine, recover, or have not entered
the newest epoch. Such a state lasts because a peer that could end it is down. The script waits
until the release's `status` shows that state, and fails otherwise. Repeat it if a server has voted
for a change before it was killed. Never run it with another program, and never to make a failing
test pass.
"""

import argparse
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable

import answers
from make_fixtures import run, use_every_command
from release_cluster import FIXTURES, Json, ReleaseCluster, ServerId, free_ports, wait_for

SERVER_ASKS = "asks the others of its site whether they know better"
SERVER_RECOVERS = "has forgotten what it promised, and learns"
SITE_RECOVERS = "has forgotten what it promised, and learns from a quorum of the other sites"
# The record keeps these fields of the last status, for a person who wants to know the states.
SHOWN_FIELDS = ("epoch", "sequence", "local_stable", "silent", "site_silent", "quarantine")


class Recorder:
    """A cluster of the release, and the record that its archive gets."""

    def __init__(self, cluster: ReleaseCluster) -> None:
        self.cluster = cluster
        self.record: Json = {"rules": 9, "values": {}}
        self._writes = 0

    def start(self) -> None:
        self.cluster.start_servers()
        self.cluster.wait_connected()
        self.cluster.start_gateways()

    def write(self, site: int) -> None:
        """Writes through the site's gateway, and records all values as it then gives them."""
        self._writes += 1
        port = self.cluster.gateway_ports[site]
        use_every_command(port, f"write{self._writes}")
        run(port, "clerk", ("INCR", "writes"))
        self.record["values"] = answers.values(self.cluster, site)

    def expect(self, servers: list[ServerId], **fields: Any) -> None:
        """Waits until `status` shows these fields for each of the servers."""
        def is_shown() -> bool:
            reports = self.cluster.reports()
            return all(one in reports and fields.items() <= reports[one].items() for one in servers)

        wait_for(f"{servers} report {fields}", is_shown)

    def expect_quarantine(self, servers: list[ServerId], reason: str, free_from: int) -> None:
        """The servers have learned that the epoch `free_from` would end their quarantine."""
        self.expect(servers, quarantine={"reason": reason, "free_from_epoch": free_from,
                                         "needs_readmission": True})

    def lose_disks(self, servers: list[ServerId]) -> None:
        self.cluster.kill_servers(servers)
        for server in servers:
            self.cluster.wipe_server(*server)
        self.cluster.start_servers(servers)

    def copy_disks(self) -> None:
        self.cluster.stop()
        shutil.copytree(self.cluster.directory / "data", self.cluster.directory / "copies")
        self.start()

    def start_from_copy(self, server: ServerId, *options: str) -> None:
        data = self.cluster.data(*server)
        self.cluster.kill_server(*server)
        self.cluster.wipe_server(*server)
        shutil.copytree(self.cluster.directory / "copies" / data.name, data)
        self.cluster.start_server(*server, more=options)

    def kill_all(self) -> None:
        self.record["status"] = {
            f"{site}.{server}": {name: one[name] for name in SHOWN_FIELDS}
            for (site, server), one in self.cluster.reports().items()}
        self.cluster.kill_processes()
        # The processes share this file only because they share a machine.
        self.cluster.file.with_suffix(".chain").unlink(missing_ok=True)


# --- quarantine

def stop_in_quarantine(recorder: Recorder) -> None:
    """Site 2 and server 0.3 are declared copies, and server 1.2 is empty."""
    recorder.start()
    recorder.write(2)
    recorder.copy_disks()
    recorder.write(2)
    recorder.start_from_copy((2, 0), "--restored")
    recorder.expect_quarantine([(2, 0)], "restored", free_from=1)
    recorder.write(0)
    recorder.cluster.kill_servers([(0, 2), (1, 1)])
    recorder.start_from_copy((0, 3), "--restored")
    recorder.lose_disks([(1, 2)])
    recorder.expect([(0, 3)], silent="is in quarantine, because its store is a copy")
    recorder.expect([(1, 2)], silent="is in quarantine, because its store began empty")


def stop_contradicted(recorder: Recorder) -> None:
    """Site 2 is an undeclared copy, which the others have exposed."""
    recorder.start()
    recorder.write(2)
    recorder.copy_disks()
    recorder.write(2)
    recorder.start_from_copy((2, 0))
    recorder.expect_quarantine([(2, 0)], "contradicted", free_from=1)
    recorder.write(0)


def stop_with_empty_site(recorder: Recorder) -> None:
    """Site 2 is empty in epoch 1. Both epochs have begun with an opening batch."""
    cluster = recorder.cluster
    recorder.start()
    recorder.write(2)
    cluster.change("client add", "reports", "--read-only")
    cluster.wait_settled(1)
    recorder.write(2)
    recorder.lose_disks(cluster.servers_of(2))
    recorder.expect_quarantine(cluster.servers_of(2), "empty", free_from=2)
    recorder.write(0)


# --- recovery

def stop_in_recovery(recorder: Recorder) -> None:
    """Site 1 has recovered since its last checkpoint. Site 2 and server 0.3 still recover."""
    cluster = recorder.cluster
    recorder.start()
    recorder.write(1)
    cluster.kill_server(2, 0)
    recorder.lose_disks([(1, 0)])
    recorder.expect([(1, 0)], site_silent=SITE_RECOVERS)
    cluster.start_server(2, 0)
    cluster.wait_connected()
    recorder.write(1)
    cluster.wait_equal()
    recorder.expect([(1, 0)], site_silent="", local_stable=0)

    cluster.kill_server(1, 0)
    recorder.write(2)
    recorder.lose_disks([(2, 0)])
    recorder.expect([(2, 0)], site_silent=SITE_RECOVERS)

    cluster.kill_server(0, 2)
    recorder.lose_disks([(0, 3)])
    recorder.expect([(0, 3)], silent=SERVER_RECOVERS)


def stop_with_recovering_site(recorder: Recorder) -> None:
    """Site 2 has lost its disks, and only site 0 has the last writes."""
    cluster = recorder.cluster
    recorder.start()
    recorder.write(2)
    cluster.kill_servers(cluster.servers_of(1))
    recorder.write(2)
    recorder.lose_disks(cluster.servers_of(2))
    recorder.expect(cluster.servers_of(2), silent="", site_silent=SITE_RECOVERS)


# --- changes

def propose_new_site(recorder: Recorder) -> list[int]:
    """Starts the servers that are to replace those of site 0, and returns their ports."""
    cluster = recorder.cluster
    recorder.start()
    recorder.write(0)
    ports = free_ports(cluster.servers_at(0))
    places = [f"--{'address' if number < cluster.voters_at(0) else 'executor'}=127.0.0.1:{port}"
              for number, port in enumerate(ports)]
    cluster.change("cluster replace-site", "--site=0", *places, "--no-wait")
    recorder.write(1)
    recorder.record["joining"] = ports
    return ports


def finish_without(cluster: ReleaseCluster, servers: list[ServerId], joining: list[int]) -> str:
    """Kills these servers when they have signed that they are ready, and returns the last line of
    the command that finishes the change."""
    command = cluster.command("cluster resume", "--via=1", "--timeout=30")
    with subprocess.Popen(command, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as process:
        line = ""
        for line in process.stdout or ():
            if "all servers are ready" in line:
                cluster.kill_processes([*(f"server-{site}.{server}" for site, server in servers),
                                        *(f"joined-{port}" for port in joining)])
    return line


def knows_link(keys: Path) -> bool:
    return (keys / "cluster.chain").exists()


def stop_before_switch(recorder: Recorder) -> None:
    """The change is finished, but too few of the next members have voted for a chain link."""
    cluster = recorder.cluster
    ports = propose_new_site(recorder)
    said = finish_without(cluster, cluster.servers_of(2), ports)
    if "the change is finished, but" not in said or any(map(knows_link, cluster.keys.iterdir())):
        raise RuntimeError(f"the change has not stopped before the switch: {said}")
    recorder.expect(cluster.servers_of(0) + cluster.servers_of(1), epoch=0)
    recorder.record["pending"] = True


def stop_within_switch(recorder: Recorder) -> None:
    """Server 1.2 and the joining server 0.2 have not switched. The others have ordered writes in
    the new epoch, and the old servers of site 0 have retired."""
    cluster = recorder.cluster
    ports = propose_new_site(recorder)
    said = finish_without(cluster, [(1, 2)], ports[2:])
    if knows_link(cluster.folder("server-1-2")) or knows_link(cluster.keys_at(ports[2])):
        raise RuntimeError(f"a server has switched before it was killed: {said}")
    recorder.expect([(0, 0), (0, 1), (1, 0), (1, 1), (2, 0)], epoch=1)
    recorder.write(2)
    wait_for("the old servers retire", lambda: len(cluster.retired()) == len(ports))
    for site, server in cluster.servers_of(0):
        cluster.wipe_server(site, server)
        shutil.rmtree(cluster.folder(f"server-{site}-{server}"))


def miss_last_change(recorder: Recorder, *settings: str) -> None:
    cluster = recorder.cluster
    recorder.start()
    for epoch, setting in enumerate(settings, 1):
        recorder.write(2)
        if epoch == len(settings):
            cluster.kill_server(2, 0)
        cluster.change("cluster set", setting)
        recorder.expect(cluster.live_servers(), epoch=epoch, silent="", site_silent="")
    recorder.write(0)


def stop_after_missed_first_change(recorder: Recorder) -> None:
    """Site 2 has witnessed no change."""
    miss_last_change(recorder, "timeouts.client_retry=1s")


def stop_after_every_mode(recorder: Recorder) -> None:
    """The chain names each mode. Site 2 has witnessed all changes but the last."""
    miss_last_change(recorder, "recovery=strict", "recovery=epoch-strict", "recovery=automatic",
                     "recovery=epoch")


# --- new clusters

def stop_before_first_batch(recorder: Recorder) -> None:
    """All servers vote, and no client has connected."""
    cluster = recorder.cluster
    cluster.start_servers()
    cluster.wait_connected()
    recorder.expect(cluster.all_servers(), sequence=0, local_committed=0, quarantine=None)


def stop_before_first_vote(recorder: Recorder) -> None:
    """Only server 0.0 has run, and has waited for its peers."""
    recorder.cluster.start_server(0, 0)
    recorder.expect([(0, 0)], silent=SERVER_ASKS)


@dataclass
class Kind:
    wide: str
    local: str
    recovery: str
    stop: Callable[[Recorder], None]
    ordering: tuple[str, ...] = ("checkpoint_interval = 32", "wide_checkpoint_interval = 32")


# A site's whole recovery fits between two local checkpoints.
LONG_LOG = ("checkpoint_interval = 256", "wide_checkpoint_interval = 8", "wide_window = 2")
KINDS = {
    "quarantine": Kind("paxos", "pbft+paxos+single", "epoch-strict", stop_in_quarantine),
    "contradicted": Kind("paxos", "single", "epoch", stop_contradicted),
    "steward-quarantine": Kind("steward", "pbft", "epoch", stop_with_empty_site),
    "recovery": Kind("paxos", "pbft+single+single", "automatic", stop_in_recovery, LONG_LOG),
    "steward-recovery": Kind("steward", "pbft", "automatic", stop_with_recovering_site),
    "finished": Kind("paxos", "paxos+single+single", "strict", stop_before_switch),
    "trusted-finished": Kind("paxos", "trusted+single+single", "epoch", stop_before_switch),
    "switching": Kind("paxos", "paxos+paxos+single", "automatic", stop_within_switch),
    "missed": Kind("paxos", "single", "epoch", stop_after_missed_first_change),
    "modes": Kind("paxos", "single", "automatic", stop_after_every_mode),
    "steward-idle": Kind("steward", "pbft", "epoch", stop_before_first_batch),
    "unused": Kind("paxos", "paxos+single+single", "automatic", stop_before_first_vote),
}


def make(steward: str, name: str) -> None:
    kind, archive = KINDS[name], FIXTURES / f"stopped-{name}.tar.xz"
    with tempfile.TemporaryDirectory(prefix="steward-fixture-") as directory:
        cluster = ReleaseCluster(steward, directory, kind.wide, kind.local, 3, shaped=False,
                                 ordering=kind.ordering, top=(f'recovery = "{kind.recovery}"',))
        cluster.write_file()
        cluster.make_keys()
        recorder = Recorder(cluster)
        try:
            kind.stop(recorder)
            recorder.kill_all()
        finally:
            cluster.stop()
        cluster.pack(archive, recorder.record)
    print(f"{archive}: {len(recorder.record['values'])} keys, {archive.stat().st_size} bytes")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steward", help="the program of release 0.5")
    parser.add_argument("names", nargs="+", metavar="name", choices=KINDS, help=", ".join(KINDS))
    options = parser.parse_args()
    for name in options.names:
        make(options.steward, name)


if __name__ == "__main__":
    main()
