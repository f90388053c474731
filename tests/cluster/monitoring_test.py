"""A real Prometheus scrapes real processes: the formats, the dashboard's queries, and the alerts
about single servers. alerts_test.py has the slower faults."""

import json
import os
import re
import subprocess
import unittest

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, wait_for
from monitored_case import RULES, SHIPPED, MonitoredCase, fetch, free_ports


class AllKindsOfSites(MonitoredCase):
    """The tests build on each other, in the order of their names."""

    local = "pbft+trusted+single"
    ordering = ("checkpoint_interval = 16", "wide_checkpoint_interval = 16", "wide_window = 8")
    clients = ("tls",)

    @classmethod
    def start(cls):
        super().start()
        cls.make_certificate(days=30)
        cls.targets["tls"] = {"site": "amsterdam", "role": "gateway"}
        cls.ports["tls"] = free_ports(1)[0]
        cls.cluster.start_gateway(0, "tls", "--http", str(cls.ports["tls"]),
                                  "--tls-cert", str(cls.directory / "gateway.crt"),
                                  "--tls-key", str(cls.directory / "gateway.key"))

    @classmethod
    def make_certificate(cls, days):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-noenc", "-subj",
                        "/CN=gateway", "-days", str(days), "-keyout", "gateway.key", "-out",
                        "gateway.crt"],
                       cwd=cls.directory, check=True, capture_output=True, timeout=PATIENCE_S)

    def test_1_the_format_is_clean(self):
        for name, port in self.ports.items():
            done = subprocess.run(["promtool", "check", "metrics"], text=True, capture_output=True,
                                  input=fetch(port, "/metrics")[1], timeout=PATIENCE_S, check=False)
            self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""), name)

    def test_2_a_resting_cluster_has_one_digest_and_no_alert(self):
        self.write(40)
        wait_for("all eight copies of the state are compared", lambda: self.query(
            "count by (sequence, digest) (steward:member:state) == 8"))
        self.expect()
        spare = {(one["metric"]["site"], one["metric"]["role"]): one["value"][1]
                 for one in self.query("steward:group:spare")}
        self.assertEqual(spare, {("amsterdam", "server"): "1", ("boston", "trusted"): "1",
                                 ("boston", "executor"): "1", ("chennai", "server"): "0"})

    def test_3_all_metrics_that_are_named_exist(self):
        known = set(self.api("label/__name__/values")) | {
            # These are empty in a healthy cluster.
            "steward:member:outvoted", "steward:member:accuses", "steward:member:accused",
            "steward:member:saw_slow", "steward:gateway:outvoted", "steward:process:misnamed",
            "steward:process:outdated", "steward:cluster:unfounded", "steward:site:lost",
            "steward:cluster:stopped"}
        for file in RULES, SHIPPED / "grafana-dashboard.json", (
                SHIPPED.parents[1] / "docs" / "operations.md"):
            self.assertEqual(set(re.findall(r"steward[_:][\w:]+", file.read_text())) - known, set())

    def test_4_certificate_and_maxmemory(self):
        self.make_certificate(days=10)
        with self.redis() as redis:
            redis.command("SET", "large", "x" * 100_000)
        self.cluster.maxmemory("105000B")
        self.expect("CertificateExpiring tls", "StoreNearlyFull x")

    def test_5_every_query_of_the_dashboard_has_a_result(self):
        dashboard = json.loads((SHIPPED / "grafana-dashboard.json").read_text())
        queries = [target["expr"] for panel in dashboard["panels"]
                   for target in panel.get("targets", ())]
        self.assertGreater(len(queries), 20)
        for query in queries:
            for name, value in ("$cluster", "x"), ("$site", ".*"), ("$__rate_interval", "5m"):
                query = query.replace(name, value)
            self.assertTrue(self.query(query), query)

    def test_6_the_alerts_end_with_their_causes(self):
        self.make_certificate(days=30)
        self.cluster.maxmemory("1GiB")
        self.expect()

    def test_7_members_and_a_site_are_down(self):
        self.kill("0.3", "1.2", "2.0")
        self.expect("ProcessDown 0.3", "ProcessDown 1.2", "ProcessDown 2.0",
                    "ProcessNotReady chennai", "NoServerToSpare amsterdam",
                    "NoServerToSpare boston", "SiteDown chennai", "NoSiteToSpare x")
        for name in "0.3", "1.2", "2.0":
            self.start_server(name)
        self.expect()

    def test_8_a_byzantine_executor_is_named(self):
        self.kill("1.3")
        self.start_server("1.3", program=[os.environ["LYING_SERVER"]])
        self.expect()
        wait_for("it is ready", lambda: fetch(self.ports["1.3"], "/ready")[0] == 200)

        def outvoted():
            self.write(20, site=1)
            return {"EvidenceAgainstServer 1.3", "WrongAnswers boston"} <= self.firing()

        wait_for("the gateway and the trusted nodes accuse it", outvoted)
        self.expect("EvidenceAgainstServer 1.3", "WrongAnswers boston", "ServerStateDiffers 1.3")
        named = self.query('ALERTS{alertname=~"Steward(EvidenceAgainstServer|WrongAnswers)"}')
        self.assertEqual({(one["metric"]["peer_name"], one["metric"]["peer_address"]) for one in named},
                         {(self.targets["1.3"]["name"], f"127.0.0.1:{self.cluster.server_ports[1, 3]}")})


class Removal(MonitoredCase):
    cluster_type = ChangingCluster
    local = "paxos"
    sites = 1

    def peers(self, name, metric):
        return {(one["peer"], one["peer_name"], one["peer_address"])
                for one in self.labels(name, metric)}

    def test_the_metrics_follow_without_a_restart(self):
        cluster = self.cluster
        first, last = ((self.targets[f"0.{index}"]["name"],
                        f"127.0.0.1:{cluster.server_ports[0, index]}") for index in (0, 2))
        self.assertRegex(last[0], "^amsterdam-[0-9a-f]{8}$")
        self.assertIn(("0.2", *last), self.peers("0.0", "steward_peer_up"))
        started = self.value("0.2", "steward_start_time_seconds")

        cluster.ask("cluster replace-server", "--site=0", "--server=1", "--address", new_address(),
                    "--out=unused", "--no-wait")
        self.expect("ChangePending x")
        cluster.ask("cluster withdraw")
        self.expect()

        cluster.change("cluster remove-server", "--site=0", "--server=1", "--faults=0")
        for name in "0.0", "0.2", "amsterdam":
            wait_for(f"{name} is in epoch 1", lambda: self.value(name, "steward_epoch") == 1)
        own, = self.labels("0.2", "steward_info")
        self.assertEqual((own["own_server"], own["own_name"], own["own_address"]), ("0.1", *last))
        self.assertEqual(self.value("0.2", "steward_start_time_seconds"), started)
        for metric in "peer_up", "evidence_against_server":
            self.assertEqual(self.peers("0.0", f"steward_{metric}"), {("0.1", *last)})
        for name, metric in (("0.0", "member_info"), ("0.0", "pace_replacements_total"),
                             ("amsterdam", "gateway_wrong_answers_total"),
                             ("amsterdam", "gateway_server_slow")):
            self.assertEqual(self.peers(name, f"steward_{metric}"), {("0.0", *first), ("0.1", *last)})

        # The targets are stale now: only the removed server is reported, under its own name.
        self.expect("ProcessDown 0.1")
        self.assertEqual([one["metric"]["name"] for one in self.query(
            'ALERTS{alertname="StewardProcessDown", alertstate="firing"}')],
            [self.targets["0.1"]["name"]])


if __name__ == "__main__":
    unittest.main()
