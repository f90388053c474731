"""The series of an imagined cluster, for `promtool test rules`."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any, Self, Sequence

from monitored_case import PATIENCE_S, RULES

Labels = dict[str, str]

# Longer than every `for` of the rules, except that of StewardChangePending.
MINUTES = 14
DAY_S = 86400
# For each role of a site: members, quorum and witnesses.
Site = dict[str, tuple[int, int, int]]
PBFT: Site = {"server": (4, 3, 2)}
PAXOS: Site = {"server": (3, 2, 1)}
SINGLE: Site = {"server": (1, 1, 1)}
TRUSTED: Site = {"trusted": (3, 2, 1), "executor": (3, 2, 2)}


def selector(name: str, labels: Labels) -> str:
    return name + "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}"


def rising(step: int) -> str:
    return f"0+{step}x{MINUTES}"


def clock(offset_s: int) -> str:
    """Prometheus' own clock begins at 0, and so is a day behind a right one."""
    return f"{DAY_S + offset_s}+60x{MINUTES}"


def name_of(instance: str) -> str:
    site, index = map(int, instance.split("."))
    return f"{'abcd'[site]}-{site:04}{index:04}"


def address_of(instance: str) -> str:
    return f"host{instance}:7000"


class Model:
    """A healthy, idle cluster of sites a, b, c and d. The instance of a server is its first number,
    such as "0.2", and that of a gateway is its site.

    `numbers` has the servers whose number has changed since. `target_names` is false for a targets
    file of 0.3, and `stale` has further labels that the targets file gets wrong."""

    def __init__(self, sites: Sequence[Site] = (PBFT, PAXOS, TRUSTED), quorum: int = 2,
                 witnesses: int = 1, *, numbers: Labels | None = None,
                 target_names: bool = True, stale: dict[str, Labels] | None = None) -> None:
        self.numbers = numbers or {}
        self.step_minutes = 1
        self.targets: dict[str, Labels] = {}
        self.series: dict[str, dict[str, str]] = {}
        shape = dict(zip("abcd", sites))
        for number, (site, groups) in enumerate(shape.items()):
            roles = [role for role, sizes in groups.items() for _ in range(sizes[0])]
            for index, role in enumerate(roles):
                one = f"{number}.{index}"
                labels = {"site": site, "role": role, "server": one}
                own = labels | {"server": self.numbers.get(one, one), "name": name_of(one),
                                "address": address_of(one)}
                if target_names:
                    labels["name"] = name_of(one)
                self.add_target(one, labels | (stale or {}).get(one, {}), own)
                self.add_member(one, role)
            gateway = {"site": site, "role": "gateway"}
            self.add_target(site, gateway, gateway)
            self.set(site, "gateway_certificate_expiry_time_seconds", 15 * DAY_S)
            self.about(f"{number}.0", site, "gateway_wrong_answers_total", 0)
        self.servers = " ".join(one for one in self.targets if "." in one)
        for name, value in ("sites", len(sites)), ("site_quorum", quorum), (
                "site_witnesses", witnesses):
            self.set(self.servers, f"config_{name}", value)
        for site, groups in shape.items():
            for role, sizes in groups.items():
                for name, value in zip(("members", "quorum", "witnesses"), sizes):
                    self.set(self.servers, f"config_{name}", value, for_site=site, for_role=role)
        for member in self.servers.split():
            self.about(member, self.servers, "member_info", 1)

    def add_target(self, one: str, labels: Labels, own: Labels) -> None:
        self.targets[one] = {"job": "steward", "cluster": "x", "instance": one, **labels}
        self.series[one] = {selector("up", self.targets[one]): f"1x{MINUTES}"}
        self.set(one, "info", 1, **{f"own_{key}": value for key, value in own.items()})
        self.set(one, "ready", 1).set(one, "start_time_seconds", 0).set(one, "epoch", 1)

    def add_member(self, one: str, role: str) -> None:
        values: dict[str, int | str] = {
            "sequence": 50, "disk_size_bytes": 100, "disk_available_bytes": 16,
            "runtime_disk_write_seconds_sum": 9, "runtime_disk_write_seconds_count": 9,
            "server_unanswered_seconds": 0, "server_repaired_bytes_total": 7,
            "state_files_lost": 0, "state_files_restored_total": 2}
        if role != "executor":
            values |= {"hears_site_quorum": 1, "standstill_seconds": 0, "awaits_founding": 0,
                       "lost_state": 0, "outvoted": 0}
        if role != "trusted":
            values |= {"checkpoint_digest": 2**48 - 1, "checkpoint_sequence": 48,
                       "stored_bytes": 95, "stored_limit_bytes": 0,
                       "server_damaged_ranges": 0, "clock_seconds": clock(0),
                       "agreed_time_lag_seconds": 0, "last_snapshot_seconds": 0}
        for metric, value in values.items():
            self.set(one, metric, value)

    def set(self, instances: str, metric: str, values: int | str, /, **labels: str) -> Self:
        """`values` is a constant, or a text in promtool's notation."""
        for one in instances.split():
            series = selector(f"steward_{metric}", labels | self.targets[one])
            self.series[one][series] = values if isinstance(values, str) else f"{values}x{MINUTES}"
        return self

    def peer_labels(self, peer: str) -> Labels:
        return {"peer": self.numbers.get(peer, peer), "peer_site": name_of(peer)[0],
                "peer_name": name_of(peer), "peer_address": address_of(peer)}

    def about(self, member: str, instances: str, metric: str, values: int | str, /,
              **labels: str) -> Self:
        """Sets a series that is about another server. `labels` replace the true ones."""
        return self.set(instances, metric, values, **(self.peer_labels(member) | labels))

    def drop(self, instances: str, part: str) -> Self:
        for one in instances.split():
            self.series[one] = {series: values for series, values in self.series[one].items()
                                if part not in series}
        return self

    def down(self, instances: str) -> Self:
        for one in instances.split():
            self.series[one] = {selector("up", self.targets[one]): f"0x{MINUTES}"}
        return self

    def slowed(self, step_minutes: int) -> Self:
        self.step_minutes = step_minutes
        return self

    def lie(self, one: str, values: int | str) -> Self:
        """Every metric of the rules, twice, and about everybody."""
        abouts = [{}, {"level": "local"}, {"peer": "9.9"}, {"own_name": name_of("0.1")},
                  *map(self.peer_labels, ("0.1", "2.4"))]
        for site in "abz":
            abouts += [{"peer_site": site}, {"for_site": site, "for_role": "server"}]
        self.series[one] = {selector("up", self.targets[one]): f"1x{MINUTES}"}
        for metric in set(re.findall(r"steward_(\w+)", RULES.read_text())) - {"ready"}:
            for about in abouts:
                for copy in "12":
                    self.set(one, metric, values, id=copy, **about)
        return self.set(one, "ready", 1, id="1").set(one, "ready", 1, id="2")

    def case(self, name: str, expression: str, samples: list[Labels]) -> dict[str, Any]:
        """A test that `expression` ends with these series, each with the value 1."""
        return {"name": name, "interval": f"{self.step_minutes}m",
                "input_series": [{"series": series, "values": values}
                                 for own in self.series.values() for series, values in own.items()],
                "promql_expr_test": [{
                    "expr": expression, "eval_time": f"{MINUTES * self.step_minutes}m",
                    "exp_samples": [{"labels": selector("", one), "value": 1} for one in samples]}]}


def flat_pbft() -> Model:
    return Model([SINGLE] * 4, quorum=3, witnesses=2)


class PromtoolCase(unittest.TestCase):
    def promtool(self, *arguments: str | Path) -> None:
        done = subprocess.run(["promtool", *arguments], capture_output=True, text=True,
                              timeout=4 * PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def expect(self, tests: list[dict[str, Any]], interval: str = "1m") -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "tests.json"
        file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": interval,
                                    "tests": tests}))
        self.promtool("test", "rules", file)
