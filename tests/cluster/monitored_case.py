"""A cluster whose processes all have --http, and a real Prometheus with the shipped rules."""

import json
import re
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import die_with_parent, free_ports

SHIPPED = Path(__file__).resolve().parents[2] / "packaging" / "monitoring"
RULES = SHIPPED / "alerts.yml"


def fetch(port, path, method="GET"):
    """The status and the body, or (None, "") if nobody listens."""
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", method=method)
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with without_proxy.open(request, timeout=PATIENCE_S) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()
    except OSError:
        return None, ""


class HttpCase(ClusterCase):
    """Servers are named as "0.2", and gateways by their site."""

    server_options = ()

    @classmethod
    def start(cls):
        cluster = cls.cluster
        cls.targets = {}
        for number, site in enumerate(cluster.sites):
            for index in range(cluster.servers_at(number)):
                role = "executor" if index >= cluster.voters_at(number) else "server"
                name = f"{number}.{index}"
                cls.targets[name] = {
                    "site": site, "server": name,
                    "role": "trusted" if cluster.is_trusted_node(number, index) else role}
            cls.targets[site] = {"site": site, "role": "gateway"}
        cls.ports = dict(zip(cls.targets, free_ports(len(cls.targets))))
        for name in cls.targets:
            if name not in cluster.sites:
                cls.start_server(name)
        for number, site in enumerate(cluster.sites):
            cluster.gateway_ports[number] = cluster.start_gateway(
                number, f"gateway-{site}", "--http", str(cls.ports[site]), *cls.gateway_options)
        for name, port in cls.ports.items():
            wait_for(f"{name} is ready", lambda: fetch(port, "/ready") == (200, "ready\n"))

    @classmethod
    def start_server(cls, name, *more, program=()):
        cls.cluster.start_server(*map(int, name.split(".")), program, more=(
            "--http", f"127.0.0.1:{cls.ports[name]}", *cls.server_options, *more))

    def kill(self, *names):
        self.cluster.kill_servers([tuple(map(int, name.split("."))) for name in names])

    def write(self, count, site=0):
        with self.redis(site) as redis:
            for _ in range(count):
                redis.command("INCR", "counter")

    @classmethod
    def labels(cls, name, metric):
        """The labels of each series of this metric that the process exports now."""
        found = re.findall(rf"^{metric}{{(.*)}} ", fetch(cls.ports[name], "/metrics")[1], re.MULTILINE)
        return [dict(re.findall(r'(\w+)="([^"]*)"', one)) for one in found]

    def value(self, name, series):
        """As the process exports it now; None if it does not."""
        found = re.search(rf"^{re.escape(series)} (.*)$", fetch(self.ports[name], "/metrics")[1],
                          re.MULTILINE)
        return found and float(found[1])


class MonitoredCase(HttpCase):
    """The rules are those that are shipped, except that their delays are a few seconds."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        rules = re.sub(r"for: \d+m", "for: 1s", RULES.read_text()).replace("offset 2m", "offset 3s")
        (cls.directory / RULES.name).write_text(rules)
        for name, labels in cls.targets.items():
            if "server" in labels:
                labels["name"] = cls.labels(name, "steward_info")[0]["own_name"]
        cls.write_targets()
        example = (SHIPPED / "prometheus.yml").read_text().replace("15s", "1s")
        config = cls.directory / "prometheus.yml"
        config.write_text(example[:example.index("file_sd_configs:")] +
                          "file_sd_configs: [{files: [targets.json], refresh_interval: 1s}]\n")
        cls.prometheus_port = free_ports(1)[0]
        with open(cls.cluster.logs / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(
                ["prometheus", f"--config.file={config}",
                 f"--storage.tsdb.path={cls.directory / 'tsdb'}",
                 f"--web.listen-address=127.0.0.1:{cls.prometheus_port}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)
        cls.addClassCleanup(prometheus.wait)
        cls.addClassCleanup(prometheus.kill)
        wait_for("Prometheus is ready", lambda: fetch(cls.prometheus_port, "/-/ready")[0] == 200)
        wait_for("the rules see all processes ready",
                 lambda: len(cls.query("steward:process:ready == 1")) == len(cls.targets))

    @classmethod
    def write_targets(cls):
        new = cls.directory / "targets.new"
        new.write_text(json.dumps([
            {"targets": [f"127.0.0.1:{cls.ports[name]}"],
             "labels": {"cluster": "x", "instance": name, **labels}}
            for name, labels in cls.targets.items()]))
        new.rename(cls.directory / "targets.json")

    @classmethod
    def api(cls, path, **parameters):
        status, body = fetch(cls.prometheus_port,
                             f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        if status != 200:
            raise AssertionError(f"{path} {parameters}: {body}")
        return json.loads(body)["data"]

    @classmethod
    def query(cls, expression):
        return cls.api("query", query=expression)["result"]

    def firing(self):
        """Each as its name and its instance, site or cluster. The alerts about disks are left out
        unless `watched_disks` names the server, because they depend on this machine. So does the
        alert about slowness, which is always left out."""
        alerts = set()
        for alert in self.api("alerts")["alerts"]:
            labels = alert["labels"]
            name = labels["alertname"].removeprefix("Steward")
            about = labels.get("instance") or labels.get("site") or labels["cluster"]
            self.assertNotRegex(str(alert["annotations"]), "no value|error expanding")
            if name == "ReplacedForSlowness":
                continue
            if alert["state"] == "firing" and ("Disk" not in name or about in self.watched_disks):
                alerts.add(f"{name} {about}")
        return alerts

    watched_disks = ()

    def expect(self, *alerts, exactly=True):
        try:
            wait_for("the alerts fire", lambda: self.firing() == set(alerts) if exactly
                     else self.firing() >= set(alerts))
        except AssertionError:
            self.fail(f"expected {sorted(alerts)}, but these fire: {sorted(self.firing())}")

    def tearDown(self):
        super().tearDown()
        for rule in self.api("rules")["groups"][0]["rules"]:
            self.assertEqual(rule["health"], "ok", rule)
