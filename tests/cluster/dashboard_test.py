"""`steward dashboard` beside real clusters, seen through headless Chromium."""

import copy
import hashlib
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time
import unittest

from selenium.webdriver import ActionChains, Keys

from approvals_case import AUDITOR, FIRST, GATEWAY, SECOND, THIRD, ApprovingCluster
from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, LoadedCase, wait_for
from demolib.browser import DESKTOP, PHONE, Browser
from demolib.dashboard import Dashboard
from demolib.resp import ReplyError
from wrong_file_test import WrongFileCase

MARKUP = "<img/src=x/onerror=alert(1)>"


class DashboardCase(LoadedCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.dashboard = Dashboard(cls.cluster)
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.browser.resize(DESKTOP)
        self.browser.driver.get(self.dashboard.url)
        self.browser.errors()
        self.see("#verdict", "The cluster")

    def see(self, selector, pattern):
        try:
            wait_for(f"{selector} shows {pattern}",
                     lambda: re.search(pattern, self.browser.text(selector)))
        except AssertionError as error:
            self.fail(f"{error}; the page shows:\n{self.browser.text('body')}")

    def script(self, code, *arguments):
        return self.browser.driver.execute_script(code, *arguments)

    def show(self, state):
        """From now on the page gets this state in place of the cluster's."""
        self.script("const text = arguments[0]; window.fetch = async () => new Response(text)",
                    json.dumps(state))
        self.see("#cluster", re.escape(state["cluster"]))

    def is_in_view(self, selector):
        """Whether the first such element lies in the window, and nothing covers its corners."""
        return self.script(
            "const one = document.querySelector(arguments[0]), box = one.getBoundingClientRect();"
            "return [[box.left + 9, box.top + 5], [box.right - 9, box.bottom - 5]]"
            ".every(([x, y]) => one.contains(document.elementFromPoint(x, y)))", selector)

    def assert_fits(self, size):
        self.browser.resize(size)
        wait_for(f"the page fits {size[0]} pixels",
                 lambda: self.script("return document.documentElement.scrollWidth") <= size[0])


class ThreeSites(DashboardCase):
    local = "pbft+paxos+single"
    shaped = True

    def get(self, path, host, method="GET"):
        connection = http.client.HTTPConnection("127.0.0.1", self.dashboard.port, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        connection.request(method, path, headers={"Host": host})
        return connection.getresponse()

    def test_it_follows_faults_and_their_repair(self):
        self.write_at([0])
        self.see("#verdict", "is healthy. It can lose 1 whole site")
        self.see("#leader", "(amsterdam|boston|chennai) leads")
        self.see("#throughput-now", r"[1-9].* updates/s")
        self.see("#latency-now", r"\d m?s")
        self.see("#diagram .tag", r"\d m?s[\d.]+ [kM]bit/s")
        self.assertEqual(self.browser.count("#diagram .server"), 8)
        delays = wait_for("every link is measured", self.delays)
        self.assertTrue(all(delay > 50 for delay in delays), "emulated plus measured")

        leader = wait_for("amsterdam has a leader", lambda: self.cluster.leaders()[0])[1]
        label = re.escape(self.cluster.label(0, leader))
        self.cluster.kill_server(0, leader)
        self.see("#events", f"Server {label} does not answer")
        self.see("#sites article:first-child", r"can take\s+no more")
        self.see("#sites article:first-child",
                 rf"Leader \(view \d+\)\s+amsterdam-\w+\s+0\.[^{leader}] at 127")
        self.see("#problems", "Site amsterdam: 3 of 4 servers answer")

        self.cluster.cut(2)
        self.see("#sites article:last-child", "cut off")
        self.see("#events", "The link between boston and chennai is down")
        self.see("#verdict", "cannot afford to lose a site")

        self.cluster.cut(2, heal=True)
        self.cluster.start_server(0, leader)
        self.see("#events", f"Server {label} is up")
        self.see("#verdict", "is healthy")
        self.assertEqual(self.browser.errors(), [])

    def delays(self):
        delays = [link["delay_ms"] for link in self.dashboard.state()["links"]]
        return all(delays) and delays

    def test_a_server_that_hangs_does_not_stop_the_page(self):
        self.cluster.pause_server(1, 2)
        try:
            self.see("#problems", "Site boston: 2 of 3 servers answer")
            self.assertEqual(self.dashboard.state()["sites"][1]["servers"][2]["failure"],
                             "it says nothing")
        finally:
            self.cluster.resume_server(1, 2)
        self.see("#verdict", "is healthy")

    def test_it_is_read_only_and_checks_the_host(self):
        self.assertEqual(self.get("/state.json", "localhost:1").status, 200)
        self.assertEqual(self.get("/state.json", f"other.test:{self.dashboard.port}").status, 403)
        self.assertEqual(self.get("/", "localhost", "POST").status, 405)

    def test_it_loads_only_its_own_files_and_refuses_markup(self):
        self.assertIn("default-src 'none'", self.get("/", "localhost").getheader(
            "Content-Security-Policy"))
        loaded = self.script("return performance.getEntriesByType('resource').map((e) => e.name)")
        self.assertIn(self.dashboard.url + "main.js", loaded)
        self.assertEqual([name for name in loaded if not name.startswith(self.dashboard.url)], [])
        self.assertEqual(self.script("try { document.body.innerHTML = '<b>'; }"
                                     "catch (error) { return error.name; }"), "TypeError")

    def test_it_works_by_keyboard(self):
        def press(*keys):
            ActionChains(self.browser.driver).send_keys(*keys).perform()

        press(Keys.TAB, Keys.ENTER)
        self.see("#updated", "Paused")
        press(Keys.SPACE)
        self.see("#updated", "Updated")
        wait_for("Tab reaches the table of servers", lambda: press(Keys.TAB) or self.script(
            "return document.activeElement.textContent === 'All servers'"))
        press(Keys.ENTER)
        self.see("#servers", f"127.0.0.1:{self.cluster.server_ports[0, 0]}")
        before = self.browser.text("#updated")
        wait_for("the page is updated", lambda: self.browser.text("#updated") != before)
        self.assertEqual(self.script("return document.activeElement.textContent"), "All servers")

    def test_any_number_of_sites_fits_a_desktop_and_a_phone(self):
        real = self.dashboard.state()
        for count in (1, 2, 4, 7, 32):
            links = [{**real["links"][0], "one": one, "other": other}
                     for one, other in itertools.combinations(range(count), 2)]
            self.show({**real, "cluster": f"{count} sites", "sites": real["sites"][:1] * count,
                       "links": links, "leader": None})
            for size in (DESKTOP, PHONE):
                self.assert_fits(size)
                self.assertEqual(self.browser.count("#diagram .site"), count)
                self.assertEqual(self.browser.count("#diagram .link"), len(links))
        self.assertEqual(self.browser.errors(), [])

    def test_sites_with_similar_names_have_different_labels(self):
        state = self.dashboard.state()
        for pattern in ("europe-west-frankfurt-{}", "europe-west-frankfurt-{}-production-site"):
            for number, site in enumerate(state["sites"], 1):
                site["name"] = pattern.format(number)
            self.show({**state, "cluster": pattern})
            for size in (DESKTOP, PHONE):
                self.assert_fits(size)
                self.assertEqual(len(set(self.browser.text("#diagram .name").splitlines())), 3)

    def test_a_phone_shows_a_dead_site_first_and_no_load_for_its_links(self):
        self.assert_fits(PHONE)
        self.script("for (const one of document.querySelectorAll('details')) one.open = true")
        self.cluster.pause_server(2, 0)
        try:
            self.see("#servers tbody tr:first-child", r"^does not answer\s+chennai-")
            self.script("document.getElementById('all-servers').scrollIntoView()")
            self.assertTrue(self.is_in_view("#servers .badge.bad"))
            self.see("#links tbody tr:last-child", r"^unknown\s+boston\s+chennai.*\s–\s+–$")
        finally:
            self.cluster.resume_server(2, 0)
        self.see("#verdict", "is healthy")

    def test_the_warning_about_a_frozen_dashboard_stays_in_view(self):
        self.assert_fits(PHONE)
        self.script("scrollTo(0, document.body.scrollHeight)")
        os.kill(self.cluster.dashboard_pid(), signal.SIGSTOP)
        try:
            self.see("#stale", "does not answer, so this page is out of date")
            self.assertGreater(self.script("return scrollY"), PHONE[1])
            self.assertTrue(self.is_in_view("#stale"))
            self.assertEqual(self.browser.driver.title, "Out of date – Steward")
        finally:
            os.kill(self.cluster.dashboard_pid(), signal.SIGCONT)
        self.see("#stale", "^$")

    def test_a_paused_page_looks_old_and_gives_the_present_verdict(self):
        self.see("#verdict", "is healthy")
        self.script("document.getElementById('pause').click()")
        self.script("window.realFetch = fetch; window.fetch = () => Promise.reject()")
        self.see("#stale", "out of date")
        self.script("window.fetch = window.realFetch")
        self.cluster.kill_server(1, 2)
        try:
            self.see("#paused", "This page is paused.*Now the cluster works, with problems")
            self.see("#verdict", "is healthy")
            self.assertEqual(self.script("return getComputedStyle(document.getElementById('main'))"
                                         ".filter"), "grayscale(1)")
            self.assertRegex(self.browser.driver.title, "^Paused – .* works, with problems")
        finally:
            self.cluster.start_server(1, 2)
        self.script("document.getElementById('pause').click()")
        self.assertEqual(self.browser.text("#paused") + self.browser.text("#stale"), "")
        self.see("#events", r"Server boston-\S+ \(1\.2 at \S+ is up")
        self.see("#verdict", "is healthy")

    def test_a_state_that_stands_still_is_out_of_date(self):
        self.show({**self.dashboard.state(), "cluster": "still"})
        self.see("#stale", "has had no news of the cluster since .* out of date")

    def test_what_servers_say_is_text(self):
        state = copy.deepcopy(self.dashboard.state())
        state.update(cluster="altered", problems=[MARKUP + "x" * 500], accusations=[
            {"accused": "server 0.1", "confirmed": False,
             "claims": [{"offence": MARKUP, "accusers": "0.3"}]}])
        state["sites"][0]["servers"][0].update(failure=MARKUP, report={
            "sequence": 2**64 - 1, "resident_bytes": 0,
            "transfer": {"pages": 8, "fetched_pages": 2, "all_known": True, "fetched_bytes": 3000}})
        state["slowness"] = [MARKUP]
        self.show(state)
        self.see("#problems", re.escape(MARKUP))
        self.see("#slowness", re.escape(MARKUP) + r"\s+Check the disk")
        self.see("#evidence", "unconfirmed A claim against server 0.1")
        self.see("#transfers", r"\(0.0 at \S+ says it has fetched 2 of 8 pages \(3 kB\)")
        self.assertEqual(self.browser.count("img"), 0)
        self.assert_fits(PHONE)

    def test_the_command_prints_its_address_and_the_page_notices_its_end(self):
        command = [self.cluster.steward, "dashboard", "--cluster", str(self.cluster.file),
                   "--keys", str(self.cluster.folder("client-operator"))]
        taken = subprocess.run([*command, "--port", str(self.dashboard.port)], text=True,
                               capture_output=True, timeout=PATIENCE_S)
        self.assertNotEqual(taken.returncode, 0)
        self.assertIn("cannot serve HTTP", taken.stderr)
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                address = re.search(r"http://127\.0\.0\.1:\d+/", process.stdout.readline())[0]
                self.browser.driver.get(address)
                self.see("#verdict", "The cluster")
            finally:
                process.terminate()
            self.assertEqual(process.wait(PATIENCE_S), 0)
        self.see("#stale", "out of date")


class LyingExecutor(DashboardCase):
    local = "trusted"
    sites = 1
    ordering = ("checkpoint_interval = 16",)

    @classmethod
    def start(cls):
        cls.cluster.start({(0, 3): [os.environ["LYING_SERVER"]]})

    def test_it_is_named_and_uses_up_the_fault_of_the_executors(self):
        self.write_at([0])
        self.see("#evidence", f"^confirmed Server {re.escape(self.cluster.label(0, 3))} is faulty")
        self.see("#sites", r"Spare trusted nodes\s+1 more\s+Spare executors\s+no more")
        self.see("#legend", "trusted node\nexecutor")
        self.see("#throughput-now", r"[1-9].* updates/s")
        self.see("#latency-now", r"\d m?s")
        self.assertEqual(self.browser.errors(), [])


class Renumbering(DashboardCase):
    """`steward status` is tested here too, because it needs the same changes."""

    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1

    def status(self) -> str:
        """It fails unless the exit code is 0."""
        return self.cluster.run_as("operator", "status")

    def test_a_stopped_server_is_named_rightly_after_the_numbers_have_shifted(self) -> None:
        cluster = self.cluster
        removed, stopped = cluster.member(0, 1), cluster.member(0, 3)
        self.assertEqual(stopped["address"], f"127.0.0.1:{cluster.server_ports[0, 3]}")
        self.assertNotIn("pending", self.status())
        add = ("cluster add-server", "--site=0", "--address", new_address())
        cluster.ask(*add, "--out=unused", "--timeout=1", code=5)
        self.see("#change", "A change is pending: run steward cluster show")
        self.see("#events", "A change of the configuration is pending")
        self.assertIn("epoch 0.\nA change is pending: run `steward cluster show`", self.status())
        self.assertTrue(cluster.health()[1]["change_is_pending"])
        cluster.ask("cluster withdraw")
        self.see("#events", "is no longer pending")
        cluster.change(*add)
        self.assertEqual(len(cluster.wait_settled(1)), 5)
        samples = len(self.dashboard.state()["history"])
        cluster.change("cluster remove-server", "--site=0", "--server=1")
        cluster.wait_settled(2)
        self.see("#cluster", "epoch 2")
        self.see("#logged", r"(?s)(Change the configuration\s+operator\s+1.*){2}")
        self.assertGreaterEqual(len(self.dashboard.state()["history"]), samples)
        self.see("#events", rf"(?s)Epoch 2 is in force.*- server [^\n]*{removed['address']}.*"
                            "Epoch 1 is in force.*is no longer pending")

        cluster.stop_server(0, 3)  # This is its number of epoch 0.
        name, address = stopped["name"], stopped["address"]
        label = f"{name} (0.2 at {address})"
        wait_for("status names it", lambda: f"the others have not heard {label}" in self.status())
        self.assertRegex(self.status(),
                         rf"(?m)^amsterdam +0\.2 +does not answer: .* {name} +{address}$")
        self.assertNotIn(removed["name"], self.status())
        report = cluster.health()[1]
        self.assertEqual((report["epoch"], report["change_is_pending"]), (2, False))
        self.assertEqual([(one["server"], one["name"], one["address"]) for one in report["servers"]
                          if not one["reachable"]], [(2, name, address)])
        self.assertEqual([peer["name"] for peer in report["servers"][0]["peers"]
                          if not peer["hears"]], [name])
        self.see("#events", re.escape(f"Server {label} does not answer"))
        self.assertEqual(self.browser.text("#change"), "")
        self.assert_fits(PHONE)
        self.assertEqual(self.browser.errors(), [])


class Approvals(DashboardCase):
    cluster_type = ApprovingCluster
    sites = 1

    @classmethod
    def start(cls):
        shutil.rmtree(cls.cluster.keys)
        cls.cluster.make_keys(f"--operator={SECOND}", f"--operator={THIRD}", f"--auditor={AUDITOR}",
                              "--operators-needed=2")
        cls.cluster.start()
        cls.cluster.found_by([FIRST, SECOND])

    def open_as(self, client):
        process = self.enterContext(subprocess.Popen(self.cluster.command("dashboard", client=client),
                                                     stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.terminate)
        self.browser.driver.get(re.search(r"http://127\.0\.0\.1:\d+/", process.stdout.readline())[0])

    def assert_has_no_secret(self):
        self.assertNotRegex(json.dumps(self.dashboard.state()), "secret|[0-9a-f]{32}")

    def test_actions_are_shown_as_text_and_without_values(self):
        cluster = self.cluster
        run = cluster.propose("run", "--", "SET", "secret-key", "secret-value")
        cluster.propose("acl set", "--user", "x" + MARKUP, "--", "on", "~secret*", ">secret-" + "pass" * 8,
                        client=THIRD)
        self.see("#pending", r"Run the command set\s+It has 1 of 2 approvals, by operator")
        self.see("#pending", rf"Change the rule of user 'x{re.escape(MARKUP)}'\s+It has .* by third")
        self.assert_has_no_secret()
        self.assertEqual(self.browser.count("img"), 0)

        cluster.run(SECOND, "approve", run)
        self.see("#pending", "^None")
        self.see("#logged tbody tr:first-child", r"Run the command set\s+operator, second\s+2$")
        cluster.run(SECOND, "approve", cluster.propose("run", "--", "INCR", "secret-key"), code=3)
        self.see("#logged tbody tr:first-child", "failed Run the command incr")
        cluster.agree("scripts", "--allow", "ab" * 20)
        self.see("#logged tbody tr:first-child", r"\d:\d\d:\d\d\s+Change the allowed scripts")
        (self.directory / "payload").write_text("secret")
        cluster.propose("run", "--payload", "payload")
        self.see("#pending", "Send other bytes to the service")
        self.assert_has_no_secret()
        self.assert_fits(PHONE)
        cluster.run(FIRST, "approve", "--withdraw")
        self.see("#pending", "^None")
        self.assertEqual(self.browser.errors(), [])

    def test_an_unchanged_log_is_not_read_again(self):
        def is_quiet():
            before = self.client_updates()
            time.sleep(5)  # This is longer than the pause between two reads.
            return self.client_updates() == before

        self.see("#pending", "^None")
        wait_for("the page orders nothing", is_quiet)

    def test_it_needs_the_key_of_an_operator_or_an_auditor(self):
        self.open_as(GATEWAY)
        self.see("#pending", "need the key of an operator or an auditor")
        self.assertEqual(self.browser.text("#logged"), "")
        self.open_as(AUDITOR)
        self.see("#pending", "^None")


class Accountability(DashboardCase):
    top = ("accountability = true",)

    def test_marks_and_what_they_taint_are_shown_as_text(self):
        self.see("#marks", "Nothing is marked")
        with self.redis(1) as bad, self.redis(1) as good:
            bad.command("CLIENT", "SETNAME", "<b>intruder</b>")
            good.command("CLIENT", "SETNAME", "planner")
            bad.command("SET", MARKUP, "there")
            good.command("GET", MARKUP)
            good.command("SET", "plan", "go there")
        mark = "client:gateway-boston/<b>intruder</b>"
        self.cluster.graph("mark", "--site", "1", mark)
        self.see("#marks", "1 corrupt, 1 suspect")
        self.see("#marks", "Client gateway-boston/<b>intruder</b> is malicious")
        self.see("#tainted", rf"corrupt\s+SET {re.escape(MARKUP)}")
        self.see("#tainted", r"suspect\s+SET plan\s+gateway-boston/planner\s+rests on \d")
        self.see("#events", "The Accountability Graph has 1 mark")
        self.assertEqual(self.browser.count("img, b"), 0)
        self.assert_fits(PHONE)

        self.cluster.kill_server(0, 0)
        self.cluster.graph("unmark", "--site", "1", mark)
        self.see("#marks", r"according to (boston|chennai)\.\s+Nothing is marked")
        self.assertEqual(self.browser.text("#tainted"), "")
        self.assertEqual(self.browser.errors(), [])


class OneSiteWithAGraph(DashboardCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)

    def test_a_full_store_has_the_warning_of_status(self):
        self.cluster.maxmemory("2KiB")
        self.addCleanup(self.cluster.maxmemory, "0")
        with self.redis() as redis:
            replies = redis.pipeline([("SET", f"filler:{i}", "x" * 500) for i in range(5)])
        self.assertIsInstance(replies[-1], ReplyError)
        self.see("#logged", r"Set maxmemory\s+operator\s+1")
        self.see("#verdict", "works, with problems")
        self.see("#problems", "Maxmemory is full: .* raise it with steward maxmemory")
        self.wait_equal()
        report = self.cluster.health()[1]
        self.assertEqual([one["code"] for one in report["problem_codes"]], ["store_full"])
        wait_for("the page has the problems of status",
                 lambda: self.dashboard.state()["problems"] == report["problems"])

    def test_keys_are_readable_and_distinct_and_an_adoption_is_an_event(self):
        self.see("#marks", "Nothing is marked")
        long = "k" * 64
        shown = {"ключ": "ключ", "мост": "мост", "键": "键", "مفتاح": "مفتاح", "a  b": "'a  b'",
                 "a\u202e\x1b": r"a\xe2\x80\xae\x1b", b"\xff": r"\xff"}
        for key in (long + "1", long + "2"):
            digest = hashlib.sha256(key.encode()).hexdigest()[:16]
            shown[key] = f"'{long}'... (65 bytes, SHA-256 {digest})"
        with self.redis() as redis:
            redis.command("CLIENT", "SETNAME", "buyer")
            redis.command("SET", "price", "1")
            redis.command("GET", "price")
            for key in shown:
                redis.command("SET", key, "3")
            redis.command("MSET", "m1", "1", "m2", "2")
        titles = ["SET price", *(f"SET {one}" for one in shown.values()), "MSET m1 (+1 key)"]
        self.cluster.graph("mark", "price")
        self.see("#tainted", "MSET")
        self.assertEqual(self.browser.text("#tainted code").splitlines(), titles)
        affected = json.loads(self.cluster.graph("affected", "--json"))["affected"]
        self.assertEqual([one["what"] for one in affected], titles)
        wrote = json.loads(self.cluster.graph("wrote", "gateway-amsterdam/buyer", "--json"))
        self.assertEqual([one["what"] for one in wrote], titles)
        listed = self.cluster.graph("affected")
        self.assertEqual([one for one in titles if one not in listed], [])
        self.assertIn("SET ключ  rests on", self.cluster.graph("explain", "ключ"))
        self.assert_fits(PHONE)

        self.assertNotIn("adopted", self.browser.text("#events"))
        self.cluster.graph("adopt", json.loads(self.cluster.graph("regenerate", "--json"))["digest"])
        self.see("#events", "A regenerated state has been adopted")
        self.see("#logged", "(?s)Adopt a regenerated state.*Add a mark to the Accountability Graph")
        self.assertEqual(self.browser.errors(), [])


class WrongClusterFile(WrongFileCase, DashboardCase):
    """This is step 6 of "Getting started", under load."""

    def test_the_server_stays_marked_and_then_stops_with_the_cause(self):
        self.see("#events", re.escape(self.cluster.label(0, 3)) + " has another cluster file")
        self.see("#sites", "degraded")
        server = self.cluster.expect_end_of_server(0, 3)

        def has_ended():
            redis.command("INCR", "counter")
            site = self.dashboard.state()["sites"][0]
            self.assertEqual(site["servers"][3]["condition"]["level"], "bad")
            self.assertNotEqual(site["condition"]["level"], "good")
            return server.poll() is not None

        with self.redis() as redis:
            for _ in range(48):
                has_ended()
            wait_for("the server has fetched the others' state", has_ended)
        self.assertEqual(server.returncode, 3)
        log = self.cluster.log(0, 3)
        self.assertIn("accountability is false there and true here", log)
        self.assertIn("stopping: this server cannot load the state that its peers agree on", log)
        self.assertNotIn("disk failed", log)

        self.cluster.wipe_server(0, 3)
        self.cluster.start_server(0, 3)
        self.see("#verdict", "is healthy")


class AccountabilityWithACut(DashboardCase):
    top = ("accountability = true",)
    shaped = True

    def test_marks_come_from_the_working_quorum_or_are_called_not_current(self):
        self.see("#marks", r"according to amsterdam\.\s+Nothing is marked")
        self.cluster.cut(0)
        with self.redis(1) as bad:
            bad.command("CLIENT", "SETNAME", "intruder")
            bad.command("SET", "key", "value")
        self.cluster.graph("mark", "--site", "1", "client:gateway-boston/intruder")
        self.see("#marks", r"^Of .* according to (boston|chennai)\.\s+Client .*intruder is malicious")
        self.cluster.cut(1)
        self.see("#marks", r"not current Site \w+ is not in a working quorum")


if __name__ == "__main__":
    unittest.main()
