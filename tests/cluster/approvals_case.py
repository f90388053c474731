"""A cluster in which two of three operators must approve every admin command."""

import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, Redis, wait_for, wait_for_gateways

FIRST, SECOND, THIRD = "operator", "second", "third"
AUDITOR = "auditor"
GATEWAY = "gateway-amsterdam"
REFUSED, PENDING = 3, 5  # exit codes
MAY_READ = ("allkeys", "+@read")
MAY_DO_ALL = ("allkeys", "allchannels", "allcommands")


class ApprovingCluster(ChangingCluster):
    """Its operators run commands as people do, each with an own key folder."""

    needs_founding = False

    def run(self, client, verb, *arguments, code=0):
        """Returns the finished command, which has to end with this exit code."""
        done = subprocess.run(self.command(verb, *map(str, arguments), client=client), text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, cwd=self.directory,
                              timeout=2 * PATIENCE_S)
        if done.returncode != code:
            raise AssertionError(f"steward {verb} {arguments} of {client} ended with code "
                                 f"{done.returncode}, not {code}:\n{done.stdout}{done.stderr}")
        return done

    def say(self, client, verb, *arguments, code=0):
        """Returns all that the command has printed."""
        done = self.run(client, verb, *arguments, code=code)
        return done.stdout + done.stderr

    def propose(self, verb, *arguments, client=FIRST):
        """Returns the name of the pending action."""
        said = self.say(client, verb, *arguments, code=PENDING)
        name = re.search(r"pending, with 1 of 2 approvals.*`steward approve (\w{64})`", said)
        if not name:
            raise AssertionError(f"steward {verb} names no pending action:\n{said}")
        return name[1]

    def agree(self, verb, *arguments):
        """The first operator proposes the command, and the second one approves it."""
        return self.say(SECOND, "approve", self.propose(verb, *arguments))

    def pending(self):
        """Maps the name of each pending action to its signers and its description."""
        found = re.findall(r"^Action (\w{64}) has \d of \d approvals, by (.*):\n((?:  .*\n)+)",
                           self.run(AUDITOR, "approve").stdout, re.MULTILINE)
        return {name: (by, re.sub(r"(?m)^  ", "", text).rstrip("\n")) for name, by, text in found}

    def entries(self, *options):
        """Returns the entries of `steward log`."""
        return json.loads(self.run(AUDITOR, "log", "--json", *options).stdout)

    def found_by(self, operators):
        """These operators run `steward cluster found` at the same time."""
        commands = [subprocess.Popen(self.command("cluster found", f"--timeout={PATIENCE_S}",
                                                  client=name), text=True, stdin=subprocess.DEVNULL,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
                    for name in operators]
        said = [command.communicate()[0] for command in commands]
        if any(command.returncode for command in commands):
            raise AssertionError(f"steward cluster found has failed: {said}")
        return said

    def connect(self, port=None):
        return Redis("127.0.0.1", port or self.gateway_ports[0], timeout_s=PATIENCE_S)

    def call(self, *command, port=None):
        """Returns the gateway's reply on a new connection. An error is returned, not raised."""
        with self.connect(port) as redis:
            return redis.pipeline([command])[0]

    def start_gateway_of(self, client):
        """Returns its port once it listens."""
        port = self.start_gateway(0, client)
        wait_for_gateways(self)
        return port

    def wait_healthy(self):
        def is_healthy():
            self.check_alive()
            return self.health()[0] == 0

        wait_for("the cluster is healthy", is_healthy)

    def kill_and_restart(self):
        servers = self.live_servers()
        self.kill_servers(servers)
        for server in servers:
            self.start_server(*server)
        self.wait_healthy()


class ApprovalsCase(unittest.TestCase):
    """Each test has its own clusters, because actions change what every client may do."""

    def unfounded_cluster(self, local="single", sites=1, needed=2, wide="paxos", **sections):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-")))
        cluster = ApprovingCluster(os.environ["STEWARD"], directory, wide, local, sites,
                                   shaped=False, **sections)
        self.addCleanup(cluster.stop)
        self.addCleanup(cluster.check_alive)
        cluster.write_file()
        cluster.make_keys(f"--operator={SECOND}", f"--operator={THIRD}", f"--auditor={AUDITOR}",
                          f"--operators-needed={needed}")
        cluster.start()
        return cluster

    def new_cluster(self, *shape, needed=2, **options):
        cluster = self.unfounded_cluster(*shape, needed=needed, **options)
        cluster.found_by([FIRST, SECOND][:needed])
        cluster.wait_healthy()
        wait_for_gateways(cluster)
        return cluster

    def assert_error(self, reply, pattern):
        self.assertIsInstance(reply, Exception)
        self.assertRegex(str(reply), pattern)
