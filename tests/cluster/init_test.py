"""What `steward init` writes, and what it refuses. tests/packaging runs what it writes."""

import contextlib
import json
import os
import subprocess
import tarfile
import tempfile
import tomllib
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S

TWO_SITES = ("--site=a=b,c,d,e", "--site=f=g,h,i,j")


class Init(unittest.TestCase):
    def setUp(self):
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory())) / "a new: cluster"

    def init(self, *arguments, typed="", code=0):
        done = subprocess.run([os.environ["STEWARD"], "init", "--out", self.out, *arguments],
                              input=typed, capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, code, done.stderr)
        self.printed = done.stdout
        return done.stderr

    def cluster(self):
        with tarfile.open(self.out / "operator.tar") as archive:
            return tomllib.load(archive.extractfile("etc/steward/cluster.toml"))

    def secrets(self, name):
        self.assertEqual((self.out / name).stat().st_mode & 0o777, 0o600)
        with tarfile.open(self.out / name) as archive:
            return sorted(one.name for one in archive if one.name.endswith((".key", ".share")))

    def test_each_machine_gets_its_own_keys_only(self):
        self.init(*(f"--site={site}={site}1,{site}2,{site}3,{site}4" for site in "abc"), "--client=shop")
        self.assertEqual(len(list(self.out.iterdir())), 12 + 3 + 3 + 1)
        self.assertEqual(self.cluster()["site_faults"], 1)
        self.assertNotIn("recovery", self.cluster())
        self.assertRegex(self.printed, "(?s)steward cluster found.*has ever run, find its disks instead")
        self.assertEqual(self.secrets("host-b3.tar"), ["var/lib/steward/server-1-2/keys/server.key",
                                                       "var/lib/steward/server-1-2/keys/site.share"])
        self.assertEqual(self.secrets("gateway-c.tar"), ["var/lib/steward/gateway-c/keys/client.key"])
        self.assertEqual(self.secrets("client-shop.tar"), ["etc/steward/client-shop/client.key"])
        self.assertIn("is there already", self.init("--site=a=b,c,d,e", code=3))

    def text(self, name, member):
        with tarfile.open(self.out / name) as archive:
            return archive.extractfile(member).read().decode()

    def test_the_spare_key_gives_way_to_a_client_of_its_name(self):
        self.init("--site=a=b,c,d,e", "--client=spare")
        self.assertEqual(self.secrets("client-spare.tar"), ["etc/steward/client-spare/client.key"])
        self.assertEqual(self.secrets("spare-operator.tar"), ["etc/steward/client-spare-2/client.key"])
        self.assertEqual(self.secrets("operator.tar"), ["etc/steward/client-operator/client.key"])

    def test_named_operators_and_auditors_get_their_own_archives(self):
        said = self.init("--site=a=b,c,d,e", "--operator=ann", "--operator=bob", "--operator=eve",
                         "--operators-needed=2", "--auditor=audit")
        self.assertNotIn("warning", said)
        people = ["auditor-audit", "operator-ann", "operator-bob", "operator-eve"]
        self.assertEqual(sorted(one.stem for one in self.out.glob("*or*.tar")), people)
        for person in people:
            self.assertEqual(self.secrets(f"{person}.tar"),
                             [f"etc/steward/client-{person.split('-')[1]}/client.key"])
        keys = json.loads(self.text("operator-ann.tar", "etc/steward/client-ann/cluster.pub"))
        self.assertEqual(keys["format"], "steward cluster keys 6")
        self.assertFalse({"operator", "spare"} & {one["name"] for one in keys["clients"]})
        self.assertIn("On the machines of 2 operators", self.printed)
        client, ceremony = self.single_points()
        self.assertIn("without a rule (gateway-a)", client)
        self.assertIn("This machine has seen all keys", ceremony)

    def single_points(self):
        return self.printed.split("could still corrupt the data:\n")[1].splitlines()

    def test_single_operators_and_shared_hosts_are_single_points(self):
        self.init("--site=a=b,b,c,d")
        operators, _, host, _ = self.single_points()
        self.assertRegex(operators, r"\(spare, operator\).*operators_needed=2")
        self.assertIn("(b) can change all data", host)

    def test_required_operators_are_named_and_can_be_replaced(self):
        required = ("--site=a=b,c,d,e", "--operators-needed=2")
        for names, words in (((), "name each with --operator"),
                             (("--operator=ann",), "name more with --operator"),
                             (("--operator=ann", "--operator=ann"), "given twice"),
                             (("--operator=ann", "--operator=bob", "--auditor=bob"), "given twice")):
            self.assertIn(words, self.init(*required, *names, code=3))
            self.assertFalse(self.out.exists())
        self.assertIn("if one operator's key is lost",
                      self.init(*required, "--operator=ann", "--operator=bob"))

    def test_metrics_for_every_process(self):
        self.init("--site=a=h,h,::1,k", "--site=b=t1,t2,t3/e1,e2,e3", "--metrics", "--metrics-host=b=app")
        written = (self.out / "steward-targets.json").read_text()
        targets = {one["targets"][0]: one["labels"] for one in json.loads(written)}
        self.assertEqual(len(targets), 4 + 6 + 1)
        self.assertEqual(targets["app:9020"], {"cluster": "steward", "site": "b", "role": "gateway"})
        self.assertEqual([targets[one]["role"] for one in ("h:9640", "t1:9640", "e1:9640")],
                         ["server", "trusted", "executor"])
        self.assertEqual(targets["h:9641"]["server"], "0.1")
        self.assertIn(f"Description=Steward server {targets['h:9641']['name']}\n", self.text(
            "host-h.tar", "etc/systemd/system/steward-server@0-1.service.d/20-name.conf"))
        for archive, party, http in (("host-h", "server-0-1", "h:9641"),
                                     ("host-__1", "server-0-2", "[::1]:9640"),
                                     ("gateway-a", "gateway-a", "9019"),
                                     ("gateway-b", "gateway-b", "app:9020")):
            self.assertIn(f'OPTIONS="--http {http}"\n',
                          self.text(f"{archive}.tar", f"etc/steward/{party}.env"))
        for archive in "operator.tar", "spare-operator.tar":
            self.assertEqual(self.text(archive, "etc/steward/steward-targets.json"), written)

    def test_it_asks_and_takes_hosts_as_people_write_them(self):
        self.init(typed="home\r\none, one; two:9000 ::1,[::1], x y,\r\n\r\n")
        (site,) = self.cluster()["site"]
        self.assertEqual(site["servers"][:5],
                         ["one:7000", "one:7001", "two:9000", "[::1]:7000", "[::1]:7001"])
        self.assertEqual(site["faults"], 2)
        self.assertEqual(len(self.secrets("host-__1.tar")), 4)

    def test_it_states_the_links_without_emulating_them(self):
        said = self.init(*TWO_SITES, "--link-rate=2.5Gbit/s", "--link-latency=25ms")
        self.assertEqual(self.cluster()["topology"], {"wide_rate": "2500Mbit/s", "wide_latency": "25ms"})
        self.assertNotIn("not stated", self.printed)
        self.assertNotIn("warning", said)

    def test_without_a_terminal_it_says_what_it_assumes_of_the_links(self):
        self.assertNotIn("Rate of", self.init(*TWO_SITES, typed="1Gbit/s\n1ms\n"))
        self.assertNotIn("topology", self.cluster())
        self.assertRegex(self.printed, r"(?s)--link-rate.*assume 10Mbit/s.*--link-latency.*assume none")

    def test_it_warns_of_links_outside_the_supported_range(self):
        self.assertIn("below 2Mbit/s", self.init(*TWO_SITES, "--link-rate=1Mbit/s"))

    def on_terminal(self, *arguments, typed):
        """Returns what the terminal has shown."""
        self.out = self.out.with_name(self.out.name + "+")
        terminal, inside = os.openpty()
        self.addCleanup(os.close, terminal)
        os.write(terminal, typed.encode())
        with open(inside, "wb") as device:
            subprocess.run([os.environ["STEWARD"], "init", "--out", self.out, *arguments], check=True,
                           stdin=device, stderr=device, stdout=subprocess.DEVNULL, timeout=PATIENCE_S)
        shown = b""
        with contextlib.suppress(OSError):  # It marks the end of a closed terminal.
            while more := os.read(terminal, 4096):
                shown += more
        return shown.decode()

    def test_on_a_terminal_it_asks_for_what_it_lacks_of_the_links(self):
        shown = self.on_terminal(*TWO_SITES, typed="100\n100Mbit/s\n40ms\n")
        self.assertIn("Write it like 100Mbit/s", shown)
        self.assertEqual(self.cluster()["topology"], {"wide_rate": "100Mbit/s", "wide_latency": "40ms"})
        shown = self.on_terminal(*TWO_SITES, "--link-latency=5ms", typed="\n")
        self.assertNotIn("One-way latency", shown)
        self.assertEqual(self.cluster()["topology"], {"wide_latency": "5ms"})
        self.assertNotIn("link", self.on_terminal(TWO_SITES[0], typed=""))

    def test_long_hosts_that_differ_at_their_end_get_archives_of_their_own(self):
        hosts = [".".join(["a" * 63] * 3 + ["b" * 60 + last]) for last in "1234"]
        self.assertIn("at most 253 characters", self.init(f"--site=a={'x,'.join(hosts)}", code=3))
        self.init(f"--site=a={','.join(hosts)}")
        self.assertEqual(self.cluster()["site"][0]["servers"], [f"{host}:7000" for host in hosts])
        self.assertEqual(len(list(self.out.glob("host-*.tar"))), 4)

    def test_a_site_with_trusted_nodes(self):
        self.assertNotIn("warning", self.init("--site=a=t1,t2,t3/e1,e2,e3,e4,e5"))
        (site,) = self.cluster()["site"]
        self.assertEqual((site["protocol"], site["faults"], site["executor_faults"]), ("trusted", 1, 2))
        self.assertEqual(self.secrets("host-t3.tar"), ["var/lib/steward/trusted-0-2/keys/server.key",
                                                       "var/lib/steward/trusted-0-2/keys/site.share"])
        self.assertEqual(self.secrets("host-e1.tar"), ["var/lib/steward/server-0-3/keys/server.key"])
        with tarfile.open(self.out / "host-t3.tar") as archive:
            self.assertIn("etc/systemd/system/steward.target.wants/steward-trusted@0-2.service",
                          archive.getnames())

    def test_it_warns_of_a_trusted_node_beside_an_executor(self):
        self.assertIn("host t2 runs both", self.init("--site=a=t1,t2,t3/e1,t2,e3"))

    def test_it_warns_of_an_address_that_works_on_one_machine_only(self):
        self.assertRegex(self.init("--site=a=127.0.0.1,127.0.0.1,127.1:7002,0.0.0.0:7003"),
                         "warning: .*'127.1' is ambiguous")

    def test_it_warns_of_a_view_change_that_may_grow_too_large(self):
        example = Path(__file__).parents[2] / "examples" / "pbft-pbft-4x4.toml"
        file = self.out.with_name("long.toml")
        file.write_text(example.read_text() + "[ordering]\nwide_checkpoint_interval = 900\n")
        self.assertRegex(self.init("--cluster", file), "warning: .*900 is too long for 4 sites")

    def test_a_cluster_file_of_ones_own(self):
        self.init("--cluster", Path(__file__).parents[2] / "examples" / "steward-3x4.toml")
        self.assertEqual(self.cluster()["wide"], "steward")
        self.assertNotIn("open_gateways", self.cluster())
        self.assertNotIn("gateway_host", self.cluster()["site"][0])

    def test_it_leaves_compression_off(self):
        self.init("--site=a=b,c,d,e", "--site=f=g,h,i,j")
        self.assertNotIn("compression", self.cluster())
        self.assertNotIn("compress", self.printed.replace(str(self.out), ""))

    def test_a_cluster_file_has_compression_only_if_it_accepts_the_risk(self):
        example = Path(__file__).parents[2] / "examples" / "flat-paxos-3.toml"
        file = self.out.with_name("own.toml")
        for number, value in enumerate(("", "false", "true", '"may-reveal-secrets"')):
            self.out = self.out.with_name(f"cluster-{number}")
            file.write_text((value and f"compression = {value}\n") + example.read_text())
            remarks = self.init("--cluster", file)
            is_on = "secrets" in value
            self.assertEqual(self.cluster().get("compression"), value.strip('"') if is_on else None)
            self.assertEqual("is compressed" in self.printed, is_on)
            self.assertEqual("no longer turns compression on" in remarks, value == "true")

    def test_a_mistake_leaves_nothing_behind(self):
        for arguments, said in (([], "there is no site"), (["--site=a=b,c,d"], "four servers"),
                                (["--site=a=b,c,d/e,f"], "three executors"),
                                (['--site=a=b,c,d,e"'], "ASCII letters"),
                                (["--site=a=b,c,d,224.0.0.1:7001"], "multicast"),
                                (["--site=a=b,c,d/e,f,127.0.0.256"], "executors[2]': '127.0.0.256'"),
                                (["--site=a=b,b:9640,d,e", "--metrics"], "another process"),
                                (["--site=a=b,c,d,e:65000", "--metrics"], "--metrics-offset"),
                                (["--site=a=b,c,d,e", "--metrics", "--metrics-host=x=h"], "SITE=HOST"),
                                ([*TWO_SITES, "--link-rate=100"], "like 100Mbit/s"),
                                ([*TWO_SITES, "--link-rate=unlimited"], "like 100Mbit/s"),
                                ([*TWO_SITES, "--link-latency=6s"], "half of the time that ping"),
                                (["--site=../a=b,c,d,e"], "name"),
                                (["--site=a=b,c,d,e", "--client=../x"], "name")):
            with self.subTest(arguments):
                self.assertIn(said, self.init(*arguments, code=3))
                self.assertFalse(self.out.exists())


if __name__ == "__main__":
    unittest.main()
