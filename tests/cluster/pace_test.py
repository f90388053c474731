"""A server that is slowed from outside loses its role, and the operator is told which one it was.
A busy machine may cause further replacements, so the tests look up who holds each role."""

import contextlib
import json
import re
import threading
import unittest

from cluster_case import LoadedCase, Writer, wait_for
from monitored_case import HttpCase, fetch

# A slowed server makes progress several times within each timeout, so only pace can replace it. Its
# stops exceed the allowance even where a busy machine has made the beats ten times as long.
TIMEOUTS = ('view_change = "3s"', 'link = "5s"')
STOPPED_S = 0.6
RUNNING_S = 0.04
# Each session of a gateway enters through another server. With only one, that might be the slow
# leader, and no follower would know that an update waits.
WRITERS = 4


def name_of(server):
    return "{}.{}".format(*server)


class PaceCase(HttpCase, LoadedCase):
    """Site 0 is under test. A role is the leader, or the link to site 1, and its holder is given by
    the fields that name it in the JSON of `steward status`."""

    timeouts = TIMEOUTS

    def setUp(self):
        self.writers = [Writer(self.cluster.gateway_ports[0], f"writer-{number}")
                        for number in range(WRITERS)]
        self.addCleanup(self.stop_writers)
        self.progress(5)

    @contextlib.contextmanager
    def slowed(self, server):
        done = threading.Event()

        def stutter():
            while not done.wait(RUNNING_S):
                self.cluster.pause_server(*server)
                done.wait(STOPPED_S)
                self.cluster.resume_server(*server)

        thread = threading.Thread(target=stutter)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def holders(self):
        """Returns the holder of each role, or None until all voters of the site agree on them."""
        self.cluster.check_alive()
        opinions = []
        for server in self.cluster.health()[1]["servers"][:self.cluster.voters_at(0)]:
            if not server["reachable"] or server["local_changing"]:
                return None
            roles = {"leader": {"role": "leader", "site": 0, "server": server["local_leader"]}}
            for link in server["links"]:
                roles["link"] = {"role": "link", "site": 0, "server": link["forwarder"],
                                 "peer_site": link["site"], "peer": link["peer"]}
            opinions.append(roles)
        return opinions[0] if all(one == opinions[0] for one in opinions) else None

    def settled_holders(self):
        return wait_for("the site agrees on who holds its roles", self.holders)

    def times_replaced(self, holder):
        return sum(one["times"] for one in self.cluster.health()[1]["replaced_for_slowness"]
                   if holder.items() <= one.items())

    def slow_until_replaced(self, holder, server):
        """Returns whether `steward status` has counted the replacement."""
        before = self.times_replaced(holder)
        with self.slowed(server):
            wait_for(f"{holder} is replaced",
                     lambda: (now := self.holders()) and now[holder["role"]] != holder)
        return self.times_replaced(holder) > before

    def replace_leader(self):
        holder = self.settled_holders()["leader"]
        return self.slow_until_replaced(holder, (0, holder["server"])) and holder

    def replace_forwarder(self):
        """If the forwarder also leads, this moves the link on by slowing its other end."""
        holders = self.settled_holders()
        link = holders["link"]
        if link["server"] == holders["leader"]["server"]:
            self.slow_until_replaced(link, (1, link["peer"]))
            return None
        return self.slow_until_replaced(link, (0, link["server"])) and link

    def assert_told(self, sentence, ends):
        """`ends` maps each value of the label held_role to the server that it has to name."""
        voters = [(0, index) for index in range(self.cluster.voters_at(0))]
        text = wait_for("the cluster is healthy", self.healthy_status)
        self.assertRegex(text, rf"(?m)^{re.escape(sentence)} was replaced (once|\d+ times) for being slow")
        self.assertIn("Check the disk, load and network", text)
        wait_for("a log has the warning", lambda: any(
            f"{sentence} was replaced" in self.cluster.log(*voter) for voter in voters))
        for role, server in ends.items():
            member = self.cluster.member(*server)
            series = (f'steward_pace_replacements_total{{held_role="{role}",'
                      f'peer="{name_of(server)}",peer_site="{self.cluster.sites[server[0]]}",'
                      f'peer_name="{member["name"]}",peer_address="{member["address"]}"}}')
            wait_for(f"{series} has risen",
                     lambda: any(self.value(name_of(voter), series) for voter in voters))

    def healthy_status(self):
        return self.cluster.health()[0] == 0 and self.cluster.run_as("operator", "status")

    def assert_leader_is_replaced(self):
        leader = (0, wait_for("a slow leader is counted", self.replace_leader)["server"])
        self.assert_told(f"leader {self.cluster.label(*leader)} of site amsterdam", {"leader": leader})

    def assert_nothing_is_lost(self):
        self.progress(5)
        self.stop_writers()
        self.wait_equal()
        with self.redis() as redis:
            for writer in self.writers:
                writer.verify(self, redis)


class TwoSites(PaceCase):
    local = "pbft+paxos"
    sites = 2

    def test_a_slow_leader_and_then_a_slow_forwarder_are_replaced(self):
        dashboard = self.cluster.start_dashboard()
        self.assert_leader_is_replaced()

        link = wait_for("a slow forwarder is counted", self.replace_forwarder)
        forwarder, peer = (0, link["server"]), (1, link["peer"])
        sentence = (f"the link from {self.cluster.label(*forwarder)} in amsterdam to "
                    f"{self.cluster.label(*peer)} in boston")
        self.assert_told(sentence, {"forwarder": forwarder, "peer": peer})

        def is_on_the_page():
            status, body = fetch(dashboard, "/state.json")
            return status == 200 and any(sentence in line for line in json.loads(body)["slowness"])

        wait_for("the live page names the link", is_on_the_page)
        self.assert_nothing_is_lost()


class TrustedSite(PaceCase):
    local = "trusted"
    sites = 1

    def test_a_slow_trusted_node_loses_the_lead(self):
        self.assert_leader_is_replaced()
        self.assert_nothing_is_lost()


if __name__ == "__main__":
    unittest.main()
