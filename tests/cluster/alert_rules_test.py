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

from cluster_case import wait_for
from demolib.cluster import die_with_parent, free_ports
from monitored_case import PATIENCE_S, RULES, SHIPPED, fetch

# Longer than every `for` of the rules.
MINUTES = 14
DAY_S = 86400
# For each role of a site: members, quorum and witnesses.
PBFT = {"server": (4, 3, 2)}
PAXOS = {"server": (3, 2, 1)}
SINGLE = {"server": (1, 1, 1)}
TRUSTED = {"trusted": (3, 2, 1), "executor": (3, 2, 2)}


def selector(name, labels):
    return name + "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}"


class Model:
    """The series of sites a, b, c and d. Servers are named as "0.2", and gateways as "a"."""

    def __init__(self, sites=(PBFT, PAXOS, TRUSTED), quorum=2, witnesses=1):
        self.targets = {}
        self.series = {}
        shape = dict(zip("abcd", sites))
        for number, (site, groups) in enumerate(shape.items()):
            roles = [role for role, sizes in groups.items() for _ in range(sizes[0])]
            for index, role in enumerate(roles):
                self.add_member(f"{number}.{index}", site, role)
            self.add_target(site, {"site": site, "role": "gateway"})
            self.set(site, "gateway_certificate_expiry_time_seconds", 15 * DAY_S)
            self.set(site, "gateway_wrong_answers_total", 0, peer=f"{number}.0")
        servers = " ".join(name for name in self.targets if "." in name)
        for name, value in ("sites", len(sites)), ("site_quorum", quorum), (
                "site_witnesses", witnesses):
            self.set(servers, f"config_{name}", value)
        for site, groups in shape.items():
            for role, sizes in groups.items():
                for name, value in zip(("members", "quorum", "witnesses"), sizes):
                    self.set(servers, f"config_{name}", value, for_site=site, for_role=role)

    def add_target(self, name, labels):
        self.targets[name] = {"job": "steward", "cluster": "x", "instance": name, **labels}
        self.series[name] = {selector("up", self.targets[name]): f"1x{MINUTES}"}
        self.set(name, "info", 1, **{f"own_{key}": value for key, value in labels.items()})
        self.set(name, "ready", 1).set(name, "start_time_seconds", 0)

    def add_member(self, name, site, role):
        self.add_target(name, {"site": site, "role": role, "server": name})
        values = {"sequence": 50, "disk_size_bytes": 100, "disk_available_bytes": 16,
                  "runtime_disk_write_seconds_sum": 9, "runtime_disk_write_seconds_count": 9,
                  "server_unanswered_seconds": 0, "server_repaired_bytes_total": 7}
        if role != "executor":
            values |= {"hears_site_quorum": 1, "standstill_seconds": 0}
        if role != "trusted":
            values |= {"state_digest": 2**48 - 1, "stored_bytes": 95, "stored_limit_bytes": 0,
                       "server_damaged_ranges": 0, "clock_seconds": clock(0),
                       "agreed_time_lag_seconds": 0}
        for metric, value in values.items():
            self.set(name, metric, value)

    def set(self, names, metric, values, **labels):
        """`values` is a constant, or a text in promtool's notation."""
        for name in names.split():
            series = selector(f"steward_{metric}", labels | self.targets[name])
            self.series[name][series] = values if isinstance(values, str) else f"{values}x{MINUTES}"
        return self

    def down(self, names):
        for name in names.split():
            self.series[name] = {selector("up", self.targets[name]): f"0x{MINUTES}"}
        return self

    def lie(self, name, values):
        """Every metric of the rules, twice, and about everybody."""
        abouts = [{}, {"level": "local"}, *({"peer": peer} for peer in ("0.1", "2.4", "9.9"))]
        for site in "abz":
            abouts += [{"peer_site": site}, {"for_site": site, "for_role": "server"}]
        self.series[name] = {selector("up", self.targets[name]): f"1x{MINUTES}"}
        for metric in set(re.findall(r"steward_(\w+)", RULES.read_text())) - {"ready"}:
            for about in abouts:
                for copy in "12":
                    self.set(name, metric, values, id=copy, **about)
        return self.set(name, "ready", 1, id=1).set(name, "ready", 1, id=2)


def rising(step):
    return f"0+{step}x{MINUTES}"


def clock(offset_s):
    """Prometheus' own clock begins at 0, and so is a day behind a right one."""
    return f"{DAY_S + offset_s}+60x{MINUTES}"


def each(alert, names):
    return [f"{alert} {name}" for name in names.split()]


def flat_pbft():
    return Model([SINGLE] * 4, quorum=3, witnesses=2)


def availability_cases():
    yield "idle", Model(), []
    yield "no redundancy", Model([SINGLE], quorum=1), []
    yield "flat", flat_pbft(), []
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
    yield "a slow leader", Model().set("0.1 0.2", *replaced, held_role="leader", peer="0.0"), [
        "ReplacedForSlowness a"]
    yield "a trusted node saw it", Model().set("2.1", *replaced, held_role="peer", peer="0.0"), [
        "ReplacedForSlowness c"]
    yield "claims about different leaders", Model().set(
        "0.1", *replaced, held_role="leader", peer="0.0").set(
        "0.2", *replaced, held_role="leader", peer="0.3"), []
    yield "a replacement long ago", Model().set(
        "0.1 0.2", "pace_replacements_total", 1, held_role="leader", peer="0.0"), []
    swapped = Model()
    swapped.series["0.1"] = {series.replace('own_server="0.1"', 'own_server="0.2"'): values
                             for series, values in swapped.series["0.1"].items()}
    yield "a wrong label", swapped, ["TargetMislabelled 0.1"]


def integrity_cases():
    server, site = "evidence_against_server", "evidence_against_site"
    yield "two accusers", Model().set("0.0 0.1", server, 1, peer="0.3"), [
        "EvidenceAgainstServer 0.3"]
    yield "a trusted accuser", Model().set("2.0", server, 1, peer="2.4"), [
        "EvidenceAgainstServer 2.4"]
    yield "accusers of another site", Model().set("1.0 1.1", server, 1, peer="0.3"), []
    yield "two sites accuse", flat_pbft().set("0.0 1.0", site, 1, peer_site="d"), [
        "EvidenceAgainstSite d"]
    yield "one site accuses", flat_pbft().set("0.0", site, 1, peer_site="d"), []
    yield "wrong answers", Model().set("a", "gateway_wrong_answers_total", rising(1), peer="0.0"), [
        "WrongAnswers a"]
    yield "digests differ", Model().set("0.2 1.1 2.5", "state_digest", 2**48 - 2), each(
        "ServerStateDiffers", "0.2 1.1 2.5")
    yield "digests differed before writes resumed", Model().set(
        "0.2", "state_digest", "1x7 stale"), ["ServerStateDiffers 0.2"]
    yield "all digests differ", Model().set("1.0", "state_digest", 1).set(
        "1.1", "state_digest", 2), each("ServerStateDiffers", "1.0 1.1 1.2")
    yield "another sequence", Model().set("0.2", "state_digest", 1).set("0.2", "sequence", 51), []
    yield "one server contradicts another", Model().set("0.2", "state_digest", 1).set(
        "0.0 0.1", "state_digest", "_"), []
    yield "a checkpoint differs", Model().set(
        "0.2", "agreement_state_differs_total", rising(1), level="local"), [
        "ServerStateDiffers 0.2"]
    yield "a fork", Model().set("0.0 0.1", "site_state_differs", 1, peer_site="b"), [
        "SiteStateDiffers a"]


def resource_cases():
    yield "damage stays", Model().set("0.0", "server_damaged_ranges", 1), ["RecordsDamaged 0.0"]
    yield "damage is repaired", Model().set("0.0", "server_damaged_ranges", "0x12 1 0").set(
        "0.0", "server_repaired_bytes_total", "0x13 900"), ["RecordsRepaired 0.0"]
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


def cases():
    return [*availability_cases(), *integrity_cases(), *resource_cases(), *clock_cases()]


def promtool_case(name, model, expected, among='instance!="nobody"'):
    """An alert is about its instance, or else about its site, or else about its cluster."""
    about = f'ALERTS{{alertstate="firing", {among}}}'
    for label in "cluster", "site", "instance":
        about = f'label_replace({about}, "about", "$1", "{label}", "(.+)")'
    samples = [{"labels": selector("", {"alertname": f"Steward{alert}", "about": subject}),
                "value": 1} for alert, subject in map(str.split, expected)]
    return {"name": name, "interval": "1m",
            "input_series": [{"series": series, "values": values}
                             for own in model.series.values() for series, values in own.items()],
            "promql_expr_test": [{"expr": f"count by (alertname, about) ({about})",
                                  "eval_time": f"{MINUTES}m", "exp_samples": samples}]}


class AlertRules(unittest.TestCase):
    def promtool(self, *arguments):
        done = subprocess.run(["promtool", *arguments], capture_output=True, text=True,
                              timeout=4 * PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def expect(self, tests):
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "tests.json"
        file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "1m",
                                    "tests": tests}))
        self.promtool("test", "rules", file)

    def test_the_files_are_valid(self):
        self.promtool("check", "rules", "--lint-fatal", RULES)
        self.promtool("check", "config", "--lint-fatal", SHIPPED / "prometheus.yml")

    def test_every_alert_has_a_case_and_is_in_the_manual(self):
        alerts = set(re.findall(r"alert: Steward(\w+)", RULES.read_text()))
        self.assertEqual({one.split()[0] for _, _, fired in cases() for one in fired}, alerts)
        manual = (SHIPPED.parents[1] / "docs" / "operations.md").read_text()
        self.assertEqual(set(re.findall(r"`Steward(\w+)`", manual)), alerts)

    def test_exactly_the_expected_alerts_fire(self):
        self.expect([promtool_case(*case) for case in cases()])

    def test_a_byzantine_server_raises_alerts_only_about_itself(self):
        self.expect([promtool_case(f"{liar} says {values}", Model().lie(liar, values), [],
                                   among=f'instance!="{liar}"')
                     for liar, values in (("0.0", 0), ("0.0", 1), ("0.0", rising(99)),
                                          ("2.3", 1), ("2.3", "Inf " * 15), ("2.3", "NaN " * 15))])

    def test_a_server_cannot_make_a_gateway_a_witness(self):
        model = Model().set("a", "evidence_against_server", 1, peer="0.1")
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


class Answers(http.server.BaseHTTPRequestHandler):
    """One good page, and one for each limit of prometheus.yml."""

    GOOD = "steward_ready 1\n"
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
            f"{example[:example.index('static_configs:')]}static_configs: {json.dumps(targets)}\n")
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
