"""The alert rules under `promtool test rules`. Each case changes the series of a healthy, idle
cluster, and lists all alerts that then fire. monitoring_test.py has the real processes."""

import contextlib
import http.server
import json
import re
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from alert_model import (DAY_S, MINUTES, PAXOS, PBFT, SINGLE, TRUSTED, Model, PromtoolCase,
                         address_of, clock, flat_pbft, name_of, rising, selector)
from cluster_case import wait_for
from demolib.cluster import die_with_parent, free_ports
from monitored_case import RULES, SHIPPED, fetch


def each(alert, names):
    return [f"{alert} {name}" for name in names.split()]


def link_cases():
    def full(witnesses, stated):
        return Model().set(witnesses, "link_network_queue_seconds", 1, peer_site="b").set(
            "0.0", "link_full_ratio", 1, peer_site="b").set(
            "0.0 0.1 0.2 0.3", "link_stated_each_second_bytes", stated, peer_site="b").about(
            "1.0", "0.0", "peer_sent_bytes_total", rising(60 * 240_000))

    def held(witnesses):
        return Model().set(witnesses, "ordering_window_outgrown", 1).set(
            "0.0", "ordering_window_held_ratio", 1)

    yield "a full link without a rate", full("0.0 0.1", 0), ["LinkRateMisstated a"]
    yield "a full link far below its rate", full("0.0 0.1", 10**7), ["LinkRateMisstated a"]
    yield "a full link at its rate", full("0.0 0.1", 250_000), []
    yield "only the sender sees a queue", full("0.0", 0), []
    yield "an outgrown window", held("0.0 0.1"), ["WindowTooSmall a"]
    yield "only the leader finds it outgrown", held("0.0"), []


def availability_cases():
    yield "idle", Model(), []
    yield "no redundancy", Model([SINGLE], quorum=1), []
    yield "flat", flat_pbft(), []
    yield from link_cases()
    yield "a short restart", Model().set("0.0", "ready", "1x11 0 0 0").set(
        "0.0", "start_time_seconds", "0x11 700 700 700"), []
    yield "restarts", Model().set("a", "start_time_seconds", rising(60)), ["ProcessRestarting a"]
    yield "a server is down", Model().down("0.1"), ["ProcessDown 0.1", "NoServerToSpare a"]
    yield "one of seven is down", Model([{"server": (7, 5, 3)}], quorum=1).down("0.1"), [
        "ProcessDown 0.1"]
    yield "one of two long steps goes on", Model().set("0.1", "stuck_seconds", 61).set(
        "0.2", "stuck_seconds", 20), ["ServerStuck 0.1"]
    yield "a gateway is down", Model().down("a"), ["ProcessDown a"]
    yield "an executor is not ready", Model().set("2.4", "ready", 0), [
        "ProcessNotReady 2.4", "NoServerToSpare c"]
    for name, servers, site in (("servers", "0.0 0.1", "a"), ("executors", "2.3 2.4", "c"),
                                ("nodes", "2.0 2.1", "c"), ("all", "1.0 1.1 1.2", "b")):
        yield f"{name} of a site are down", Model().down(servers), [
            *each("ProcessDown", servers), f"SiteDown {site}", "NoSiteToSpare x"]
    yield "two sites are down", Model().down("0.0 0.1 1.0 1.1"), [
        *each("ProcessDown", "0.0 0.1 1.0 1.1"), *each("SiteDown", "a b"), "ClusterDown x"]
    yield "nobody answers", Model([SINGLE], quorum=1).down("0.0"), [
        "ProcessDown 0.0", "SiteDown a", "ClusterDown x"]
    yield "cut off, though one denies it", Model().set("0.0 0.1 0.2", "hears_site_quorum", 0), [
        "SiteDown a", "NoSiteToSpare x"]
    yield "one Paxos server is isolated", Model().set("1.0", "hears_site_quorum", 0).set(
        "1.0", "ready", 0).set("1.0", "standstill_seconds", 99), [
        "ProcessNotReady 1.0", "NoServerToSpare b"]
    yield "updates wait", Model().set("0.0 0.1", "standstill_seconds", 99), ["NoProgress a"]
    yield "a leader is replaced", Model().set("0.0 0.1", "standstill_seconds", "0x13 11"), []
    yield "clients wait", Model().set("2.3 2.4", "server_unanswered_seconds", 99), ["NoProgress c"]
    yield "a server stands still", Model().set("0.0 0.1 0.2", "sequence", "50+9x14"), [
        "ServerBehind 0.3"]
    yield "a server is scraped earlier", Model().set("0.0 0.1 0.2", "sequence", "54+9x14").set(
        "0.3", "sequence", "50+9x14"), []
    replaced = "pace_replacements_total", "0x12 1 1"
    yield "a slow leader", Model().about("0.0", "0.1 0.2", *replaced, held_role="leader"), [
        "ReplacedForSlowness a"]
    yield "a trusted node saw it", Model().about("0.0", "2.1", *replaced, held_role="peer"), [
        "ReplacedForSlowness c"]
    yield "claims about different leaders", Model().about(
        "0.0", "0.1", *replaced, held_role="leader").about(
        "0.3", "0.2", *replaced, held_role="leader"), []
    yield "a replacement long ago", Model().about(
        "0.0", "0.1 0.2", "pace_replacements_total", 1, held_role="leader"), []
    yield "a wrong role", Model(stale={"2.4": {"role": "trusted"}}), [
        "TargetMislabelled 2.4", "NoServerToSpare c"]


def wait_cases():
    """Only the alerts about waits are listed."""
    def lost(servers, model=None):
        return (model or Model()).set(servers, "lost_state", 1).set(servers, "ready", 0)

    def unused(servers):
        return lost(servers, Model([PBFT], quorum=1)).set(servers, "awaits_founding", 1).set(
            servers, "sequence", 0).set("0.0 0.1 0.2 0.3 a", "epoch", 0)

    def awaiting(model, servers):
        return model.set(servers, "site_awaited", 1, peer_site="b")

    site_b = "1.0 1.1 1.2"
    yield "a new cluster", unused("0.0 0.1 0.2 0.3"), ["AwaitsFounding x"]
    yield "three empty disks of four", unused("0.0 0.1 0.2"), ["ClusterStopped x"]
    yield "no disk is left after a change", unused("0.0 0.1 0.2 0.3").set("a", "epoch", 1), [
        "ClusterStopped x"]
    yield "one lost disk", lost("0.0"), []
    yield "a lost site", lost("0.0 0.1"), ["SiteLostState a"]
    yield "two lost sites", lost("0.0 0.1 2.0 2.1"), ["ClusterStopped x"]
    yield "a silent site", awaiting(Model().down(site_b), "0.0 0.1"), ["SiteAwaited b"]
    yield "one server claims to wait", awaiting(Model().down(site_b), "0.0"), []
    yield "the awaited site runs", awaiting(Model(), "0.0 0.1"), []
    yield "it has lost state", awaiting(lost(site_b), "0.0 0.1"), ["SiteAwaited b", "SiteLostState b"]
    yield "no statement helps", awaiting(lost(f"{site_b} 2.0 2.1"), "0.0 0.1"), ["ClusterStopped x"]
    yield "a silent server", Model().down("1.2").about("1.2", "1.0", "peer_awaited", 1), [
        "ServerAwaited b"]
    yield "an outvoted server", lost("1.0").set("1.0", "outvoted", 1), ["ServerOutvoted 1.0"]


def change_cases():
    pending = "change_pending"
    yield "a change is pending", Model().set("0.0 0.1", pending, 1), []
    yield "it stays pending", Model().set("0.0 0.1", pending, 1).slowed(3), ["ChangePending x"]
    yield "one server says so", Model([PBFT], quorum=1).set("0.0", pending, 1).slowed(3), []
    yield "one site says so", flat_pbft().set("0.0", pending, 1).slowed(3), []
    yield "a server has missed its end", Model([PAXOS], quorum=1).set("0.0", pending, 1).set(
        "0.0", "epoch", 0).slowed(3), ["EpochBehind 0.0"]
    yield "older epochs", Model().set("0.1 2.0 b", "epoch", 0), each("EpochBehind", "0.1 2.0 b")
    yield "most are in an older epoch", Model([PBFT, SINGLE, SINGLE]).set(
        "0.0 0.1 0.2 0.3", "epoch", 0), each("EpochBehind", "0.0 0.1 0.2 0.3")
    yield "a short delay", Model().set("0.1", "epoch", "1x11 0 0 0"), []
    yield "a site claims a later epoch", flat_pbft().set("0.0 a", "epoch", 9), []
    yield "a digest of an older epoch", Model().set("0.2", "epoch", 0).set(
        "0.2", "checkpoint_digest", 1), ["EpochBehind 0.2"]


def integrity_cases():
    server, site = "evidence_against_server", "evidence_against_site"
    yield "two accusers", Model().about("0.3", "0.0 0.1", server, 1), [
        "EvidenceAgainstServer 0.3"]
    yield "a trusted accuser", Model().about("2.4", "2.0", server, 1), [
        "EvidenceAgainstServer 2.4"]
    yield "accusers of another site", Model().about("0.3", "1.0 1.1", server, 1), [
        "EvidenceAgainstServer b"]
    yield "two sites accuse", flat_pbft().set("0.0 1.0", site, 1, peer_site="d"), [
        "EvidenceAgainstSite d"]
    yield "one site accuses", flat_pbft().set("0.0", site, 1, peer_site="d"), []
    yield "wrong answers", Model().about("0.0", "a", "gateway_wrong_answers_total", rising(1)), [
        "WrongAnswers a"]
    yield "digests differ", Model().set("0.2 1.1 2.5", "checkpoint_digest", 2**48 - 2), each(
        "ServerStateDiffers", "0.2 1.1 2.5")
    yield "digests differed before writes resumed", Model().set(
        "0.2", "checkpoint_digest", "1x7 stale"), ["ServerStateDiffers 0.2"]
    yield "all digests differ", Model().set("1.0", "checkpoint_digest", 1).set(
        "1.1", "checkpoint_digest", 2), each("ServerStateDiffers", "1.0 1.1 1.2")
    yield "another sequence", Model().set("0.2", "checkpoint_digest", 1).set(
        "0.2", "checkpoint_sequence", 64), []
    yield "one server contradicts another", Model().set("0.2", "checkpoint_digest", 1).set(
        "0.0 0.1", "checkpoint_digest", "_"), []
    yield "a checkpoint differs", Model().set(
        "0.2", "agreement_state_differs_total", rising(1), level="local"), [
        "ServerStateDiffers 0.2"]
    yield "a fork", Model().set("0.0 0.1", "site_state_differs", 1, peer_site="b"), [
        "SiteStateDiffers a"]


def resource_cases():
    yield "damage stays", Model().set("0.0", "server_damaged_ranges", 1), ["RecordsDamaged 0.0"]
    yield "damage is repaired", Model().set("0.0", "server_damaged_ranges", "0x12 1 0").set(
        "0.0", "server_repaired_bytes_total", "0x13 900"), ["RecordsRepaired 0.0"]
    yield "files stay lost", Model().set("2.0", "state_files_lost", 1), ["FilesLost 2.0"]
    yield "files are written again", Model().set("0.0", "state_files_lost", "0x12 1 0").set(
        "0.0", "state_files_restored_total", "0x13 1"), ["FilesRestored 0.0"]
    yield "a disk fills", Model().set("2.0", "disk_available_bytes", 14), ["DiskFilling 2.0"]
    yield "one of two disks is slow", Model().set(
        "0.0 0.1", "runtime_disk_write_seconds_count", rising(100)).set(
        "0.0", "runtime_disk_write_seconds_sum", rising(26)).set(
        "0.1", "runtime_disk_write_seconds_sum", rising(24)), ["DiskSlow 0.0"]
    yield "near maxmemory", Model().set("0.0 0.1", "stored_limit_bytes", 100), ["StoreNearlyFull x"]
    yield "one site claims so", flat_pbft().set("0.0", "stored_limit_bytes", 100), []
    yield "below maxmemory", Model().set("0.0 0.1", "stored_limit_bytes", 110), []
    for days in 13, 1, 0:
        yield f"a certificate has {days} days", Model().set(
            "b", "gateway_certificate_expiry_time_seconds", days * DAY_S), ["CertificateExpiring b"]


def clock_cases():
    lag = "agreed_time_lag_seconds"
    yield "clocks are off", Model().set("0.1", "clock_seconds", clock(3)).set(
        "2.4", "clock_seconds", clock(-3)).set("0.2", "clock_seconds", clock(-1)), each(
        "ClockOff", "0.1 2.4")
    yield "one of two clocks is off", Model([SINGLE] * 2).set("0.0", "clock_seconds", clock(99)), []
    yield "agreed time lags", Model().set("0.0 0.1 2.3 2.4", lag, 11), each("AgreedTimeLags", "a c")
    yield "one server claims a lag", Model().set("0.0 2.3", lag, 99), []
    yield "a fast clock sees a lag", Model().set("1.0", "clock_seconds", clock(99)).set(
        "1.0", lag, 99), ["ClockOff 1.0"]


def snapshot_cases():
    """These last 42 hours, and only the alert about snapshots is listed."""
    def taken(hours_ago, model=None, servers=None):
        model = (model or Model([PBFT], quorum=1)).slowed(180)
        return model.set(servers or model.servers, "last_snapshot_seconds",
                         int((3 * MINUTES - hours_ago) * 3600))

    old = ["SnapshotOld x"]
    yield "a recent one", taken(35), []
    yield "an old one", taken(37), old
    yield "none for long", Model().slowed(180), old
    yield "none in a new cluster", Model([SINGLE], quorum=1).slowed(180).set(
        "0.0", "last_snapshot_seconds", "_x3 0x11"), []
    yield "a clock that is a little fast", taken(-0.5), []
    yield "a time in the future", taken(-2), old
    yield "executors report it", taken(37, Model([TRUSTED], quorum=1), "0.3 0.4 0.5"), old
    yield "a Paxos server lags", taken(37, taken(1, Model([PAXOS], quorum=1)), "0.0"), []
    yield "one lags and one lies", taken(37, taken(1), "0.0 0.1"), []
    yield "only a liar answers", taken(37).down("0.1 0.2 0.3"), []
    yield "one site denies it", taken(37, taken(1, flat_pbft()), "0.0"), []
    yield "one site claims it", taken(1, taken(37, flat_pbft()), "0.0"), old
    for value in 0, 1, 41 * 3600, "Inf " * 15, "NaN " * 15:
        yield f"a liar raises it with {value}", taken(1).lie("0.0", value), []
        yield f"a liar silences it with {value}", taken(37).lie("0.0", value).down("0.1"), old


def cases():
    return [*availability_cases(), *change_cases(), *integrity_cases(), *resource_cases(),
            *clock_cases()]


def promtool_case(name, model, expected, among='instance!="nobody"'):
    """An alert is about its instance, or else about its site, or else about its cluster."""
    about = f'ALERTS{{alertstate="firing", {among}}}'
    for label in "cluster", "site", "instance":
        about = f'label_replace({about}, "about", "$1", "{label}", "(.+)")'
    return model.case(name, f"count by (alertname, about) ({about})",
                      [{"alertname": f"Steward{alert}", "about": subject}
                       for alert, subject in map(str.split, expected)])


class AlertRules(PromtoolCase):
    def test_the_files_are_valid(self):
        self.promtool("check", "rules", "--lint-fatal", RULES)
        self.promtool("check", "config", "--lint-fatal", SHIPPED / "prometheus.yml")

    def test_every_alert_has_a_case_and_is_in_the_manual(self):
        alerts = set(re.findall(r"alert: Steward(\w+)", RULES.read_text()))
        self.assertEqual({one.split()[0] for _, _, fired in (*cases(), *wait_cases(), *snapshot_cases())
                          for one in fired}, alerts)
        manual = (SHIPPED.parents[1] / "docs" / "reference" / "alerts.md").read_text()
        self.assertEqual(set(re.findall(r"`Steward(\w+)`", manual)), alerts)

    def test_exactly_the_expected_alerts_fire(self):
        self.expect([promtool_case(*case) for case in cases()])

    def test_each_wait_has_its_alert(self):
        waits = 'alertname=~"Steward(.*Await.*|SiteLostState|ClusterStopped|ServerOutvoted)"'
        self.expect([promtool_case(*case, among=waits) for case in wait_cases()])

    def test_the_age_of_the_last_snapshot_rests_on_correct_servers(self):
        self.expect([promtool_case(*case, among='alertname="StewardSnapshotOld"')
                     for case in snapshot_cases()], interval="3h")

    def test_a_byzantine_server_raises_alerts_only_about_itself(self):
        self.expect([promtool_case(f"{liar} says {values}", Model().lie(liar, values), [],
                                   among=f'instance!="{liar}"')
                     for liar, values in (("0.0", 0), ("0.0", 1), ("0.0", rising(99)),
                                          ("2.3", 1), ("2.3", "Inf " * 15), ("2.3", "NaN " * 15))])

    def test_a_server_cannot_make_a_gateway_a_witness(self):
        model = Model().about("0.1", "a", "evidence_against_server", 1)
        for metric in "evidence_against_site", "site_state_differs":
            model.set("a", metric, 1, peer_site="b")
        model.set("a", "stored_bytes", 1).set("a", "stored_limit_bytes", 1)
        for name, value in ("members", 2), ("quorum", 1), ("witnesses", 1):
            model.set("0.0", f"config_{name}", value, for_site="a", for_role="gateway")
        case = promtool_case("a server and a gateway", model, [])
        case["promql_expr_test"].append({"expr": '{__name__=~"steward:group:.*", role="gateway"}',
                                         "eval_time": f"{MINUTES}m", "exp_samples": []})
        self.expect([case])

    def test_a_byzantine_server_hides_no_fault_of_the_others(self):
        self.expect([promtool_case(
            f"it says {value}", Model().lie("0.0", value).down("0.1 0.2"),
            [*each("ProcessDown", "0.1 0.2"), "SiteDown a", "NoSiteToSpare x"],
            among='instance!="0.0"') for value in (1, 999)])


class Naming(PromtoolCase):
    """Which machine an alert points to. Changes have shifted the numbers, so that the server that
    began as 0.3 is now 0.2, while the targets give that number to an innocent one."""

    SHIFTED = {"0.2": "0.1", "0.3": "0.2", "0.1": "0.3"}
    EVIDENCE = "evidence_against_server", 1
    WRONG = "gateway_wrong_answers_total", rising(1)
    SLOW = "pace_replacements_total", "0x12 1 1"
    GUILTY = {"peer_name": name_of("0.3"), "peer_address": address_of("0.3")}
    INNOCENT = {"peer_name": name_of("0.2"), "peer_address": address_of("0.2")}

    def site(self, **options):
        return Model([PBFT], quorum=1, numbers=self.SHIFTED, **options)

    def check(self, *cases):
        """Each case lists its alerts with all the labels that identify a machine."""
        firing = ('count by (alertname, instance, name, peer, peer_name, peer_address) '
                  '(ALERTS{alertstate="firing"})')
        self.expect([model.case(name, firing, [{"alertname": f"Steward{alert}", **labels}
                                               for alert, labels in alerts])
                     for name, model, *alerts in cases])

    @staticmethod
    def target(instance):
        return {"instance": instance, "name": name_of(instance)}

    def test_evidence_follows_the_name_and_not_the_number(self):
        def accused(**options):
            return self.site(**options).about("0.3", "0.0 0.1", *self.EVIDENCE)

        alert = "EvidenceAgainstServer"
        mislabelled = [("TargetMislabelled", {"instance": one}) for one in self.SHIFTED]
        swapped = {"0.2": {"name": name_of("0.3")}, "0.3": {"name": name_of("0.2")}}
        self.check(
            ("targets with names", accused(), (alert, self.GUILTY | self.target("0.3"))),
            ("targets of 0.3", accused(target_names=False),
             (alert, self.GUILTY | {"instance": "0.3"}), *mislabelled),
            ("stale names", accused(stale=swapped), (alert, self.GUILTY | {"instance": "0.3"}),
             *mislabelled[:2]),
            ("it has no target", accused().drop("0.3", ""), (alert, self.GUILTY),
             ("NoServerToSpare", {})))

    def test_a_false_name_frames_nobody_and_hides_nobody(self):
        alert = "EvidenceAgainstServer"
        impostor = self.site().drop("0.3", "steward_info").set(
            "0.3", "info", 1, own_site="a", own_role="server", own_name=name_of("0.2"))
        seven = Model([{"server": (7, 5, 3)}], quorum=1).about("0.3", "0.0 0.1", *self.EVIDENCE)
        faulty_site = flat_pbft().drop("0.0", "member_info")
        for metric in "member_info", "evidence_against_server":
            faulty_site.about("0.0", "0.0", metric, 1, peer_address=address_of("1.0"))
        self.check(
            ("the accused takes another's name",
             impostor.about("0.3", "0.0 0.1", *self.EVIDENCE).set(
                 "0.3", "checkpoint_digest", 1).about("0.2", "0.3", *self.EVIDENCE),
             (alert, self.GUILTY), ("TargetMislabelled", {"instance": "0.3"}),
             ("ServerStateDiffers", {"instance": "0.3"})),
            ("a witness gives a false name",
             seven.about("0.3", "0.4", *self.EVIDENCE, **self.INNOCENT), (alert, {})),
            ("enough others give the true one",
             Model([PBFT], quorum=1).about("0.3", "0.0 0.1", *self.EVIDENCE).about(
                 "0.3", "0.3", *self.EVIDENCE, **self.INNOCENT),
             (alert, self.GUILTY | self.target("0.3"))),
            ("a Byzantine site gives a false address", faulty_site,
             (alert, {"peer_name": name_of("0.0"), "peer_address": address_of("0.0"),
                      **self.target("0.0")})),
            ("a server exports the label name",
             Model([PBFT], quorum=1, target_names=False).set(
                 "0.3", "stuck_seconds", 61, name=name_of("0.2")),
             ("ServerStuck", {"instance": "0.3"})))

    def test_slowness_and_wrong_answers_follow_the_name_too(self):
        model = self.site().about("0.3", "0.0 0.1", *self.SLOW, held_role="leader").about(
            "0.3", "a", *self.WRONG)
        named = self.GUILTY | {"peer": "0.2"}
        self.check(("shifted numbers", model, ("ReplacedForSlowness", named),
                    ("WrongAnswers", named | {"instance": "a"})))

    def test_a_new_server_inherits_no_alert(self):
        before, after = "1x9 stale", "_x10 1x4"
        model = Model([PBFT], quorum=1, target_names=False).drop("0.3", "steward_info")
        for name, values in ("a-removed0", before), (name_of("0.3"), after):
            model.set("0.3", "info", values, own_site="a", own_role="server", own_server="0.3",
                      own_name=name)
        model.set("0.3", "checkpoint_digest", before)
        model.about("0.3", "a", self.WRONG[0], "0+1x9 stale", peer_name="a-removed0")
        lagging = Model([PAXOS], quorum=1).set("0.0", "epoch", 0)
        for metric in "member_info", "evidence_against_server":
            lagging.about("0.2", "0.0", metric, 1, peer_name="a-removed0")
        self.check(("on the same host", model),
                   ("from a witness in an older epoch", lagging, ("EpochBehind", self.target("0.0"))))

    def test_alerts_about_a_target_have_its_name_unless_that_is_wrong(self):
        stopped = self.site(stale={"0.3": {"name": name_of("0.2")}})
        stopped.series["0.3"] = {
            series: "1x4 0x9" if series.startswith("up{") else "1x4 stale"
            for series in stopped.series["0.3"] if series.startswith(("up{", "steward_info"))}
        spare = "NoServerToSpare", {}
        self.check(("shifted numbers", self.site()),
                   ("down", self.site().down("0.3"), ("ProcessDown", self.target("0.3")), spare),
                   ("down under a wrong name", stopped, ("ProcessDown", {"instance": "0.3"}), spare))

    def test_a_relabelled_target_has_one_voice(self):
        model = Model([PBFT], quorum=1).set("0.2", "checkpoint_digest", 1).set(
            "0.0 0.1", "checkpoint_sequence", 64)
        # After a restart, Prometheus finds the series of the old labels for five more minutes.
        model.series["before"] = {
            series.replace('server="0.2"', 'server="0.4"'): values.replace(f"x{MINUTES}", "x11")
            for series, values in model.series["0.2"].items()}
        model.series["0.2"] = {series: "_x12 " + values.replace(f"x{MINUTES}", "x2")
                               for series, values in model.series["0.2"].items()}
        self.expect([model.case("relabelled", 'ALERTS{alertname="StewardServerStateDiffers"} or '
                                'count(steward:process:ready{instance="0.2"})', [{}])])

    def test_the_advice_has_the_command_and_no_number(self):
        case = self.site().about("0.3", "0.0 0.1", *self.EVIDENCE).case("advice", "vector(1)", [{}])
        case["alert_rule_test"] = [{
            "eval_time": f"{MINUTES}m", "alertname": "StewardEvidenceAgainstServer",
            "exp_alerts": [{
                "exp_labels": {"cluster": "x", "site": "a", "role": "server", "server": "0.3",
                               "severity": "critical", **self.target("0.3"), **self.GUILTY},
                "exp_annotations": {
                    "summary": "Site a holds evidence that a-00000003 at host0.3:7000 is faulty.",
                    "description":
                        "Run `steward status`, which names the server and its offence. Replace it on "
                        "a clean host with `steward cluster replace-server --server a-00000003 "
                        "--address HOST:PORT --out DIR`, and update the targets. See "
                        "docs/recovery.md#a-server-is-byzantine."}}]}]
        self.expect([case])
        self.assertNotRegex(RULES.read_text(), r"\$labels\.(server|peer)\b")


class Answers(http.server.BaseHTTPRequestHandler):
    """One good page, and one for each limit of prometheus.yml."""

    # It has the longest name and the longest address that a server can have.
    GOOD = selector("steward_x", {"peer_name": "s" * 64 + "-3fa9c1d2",
                                  "peer_address": "h" * 253 + ":65535"}) + " 1\n"
    PAGES = {"/good": GOOD, "/redirect": GOOD, "/body": "# padding\n" * 500_000 + GOOD,
             "/samples": "".join(f'steward_x{{a="{n}"}} 1\n' for n in range(10_001)),
             "/labels": selector("steward_x", {f"a{n}": 1 for n in range(31)}) + " 1\n",
             "/name": selector("steward_x", {"a" * 101: 1}) + " 1\n",
             "/value": selector("steward_x", {"a": "x" * 301}) + " 1\n"}

    def do_GET(self):
        self.send_response(302 if self.path == "/redirect" else 200)
        self.send_header("Location", "/good")
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        with contextlib.suppress(ConnectionError):
            self.wfile.write(self.PAGES[self.path].encode())

    def log_message(self, *_):
        pass


class ScrapeLimits(unittest.TestCase):
    def test_prometheus_refuses_redirects_and_oversized_answers(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answers))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        targets = [{"targets": [f"127.0.0.1:{server.server_port}"],
                    "labels": {"__metrics_path__": path, "instance": path}}
                   for path in Answers.PAGES]
        example = (SHIPPED / "prometheus.yml").read_text().replace("15s", "2s")
        (folder / "prometheus.yml").write_text(
            f"{example[:example.index('file_sd_configs:')]}static_configs: {json.dumps(targets)}\n")
        port = free_ports(1)[0]
        prometheus = self.enterContext(subprocess.Popen(
            ["prometheus", "--config.file=prometheus.yml", f"--web.listen-address=127.0.0.1:{port}"],
            cwd=folder, stderr=subprocess.DEVNULL, preexec_fn=die_with_parent))
        self.addCleanup(prometheus.kill)

        def scraped():
            status, body = fetch(port, "/api/v1/query?query=up")
            found = json.loads(body)["data"]["result"] if status == 200 else []
            return len(found) == len(targets) and found

        up = wait_for("every page is scraped", scraped)
        self.assertEqual([one["metric"]["instance"] for one in up if one["value"][1] == "1"],
                         ["/good"])


if __name__ == "__main__":
    unittest.main()
