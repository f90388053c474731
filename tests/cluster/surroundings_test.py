"""What happens around the processes does not end them, and what they say of it is so: signals, logs that
cannot be written, answers that cannot, and directories that are somebody else's."""

import fcntl
import os
import shutil
import signal
import subprocess
import tempfile
import termios
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S, Cluster, ClusterCase, wait_for

OK, ERROR, BAD_INPUT, BAD_ARGUMENTS = 0, 1, 3, 128


def run(*arguments, **options):
    return subprocess.run([os.environ["STEWARD"], *map(str, arguments)], stdin=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True, timeout=PATIENCE_S, check=False,
                          **{"stdout": subprocess.PIPE, **options})


class Running(ClusterCase):
    """One site of three servers. Each test starts one of them, or a gateway, in other surroundings."""

    local = "paxos"
    sites = 1
    top = ("accountability = true",)
    VICTIM = (0, 2)

    def arguments(self, verb, client=None):
        keys = self.cluster.folder(f"client-{client or 'operator'}")
        return [os.environ["STEWARD"], *verb.split(), "--cluster", str(self.cluster.file), "--keys",
                str(keys)]

    def spawn(self, command, **options):
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True,
                                   **options)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start_victim(self, *more, **options):
        """Beside those of the cluster, in the place of one of them."""
        self.cluster.kill_server(*self.VICTIM)
        self.addCleanup(self.cluster.start_server, *self.VICTIM)
        site, server = self.VICTIM
        command = [os.environ["STEWARD"], "server", "--cluster", str(self.cluster.file), "--keys",
                   str(self.cluster.folder(f"server-{site}-{server}")), "--site", str(site),
                   "--server", str(server), "--data", str(self.cluster.data(site, server)), *more]
        return self.spawn(command, **options)

    def wait_victim(self):
        wait_for("the server takes part", lambda: (
            now := self.cluster.status().get(self.VICTIM)) and now.connected())

    def make_it_talk(self):
        """Every server logs that it lost this one."""
        self.cluster.kill_server(0, 1)
        self.cluster.start_server(0, 1)
        self.wait_victim()

    def signals(self, process, log):
        """All that by default end a process and are not meant to end this one."""
        old = log.with_suffix(".old")
        for number in signal.SIGHUP, signal.SIGUSR1:
            log.rename(old)
            process.send_signal(number)
            wait_for("the log is begun anew", log.exists)
        process.send_signal(signal.SIGUSR2)
        process.send_signal(signal.SIGPIPE)
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(PATIENCE_S), 0)
        self.assertIn("stopped", log.read_text())

    def test_signals_at_a_server(self):
        log = self.directory / "server.log"
        process = self.start_victim("--log-file", str(log))
        self.wait_victim()
        self.signals(process, log)

    def test_signals_at_a_gateway(self):
        log = self.directory / "gateway.log"
        process = self.spawn([*self.arguments("gateway"), "--site", "0", "--client", "operator",
                              "--port", "0", "--log-file", str(log)])
        wait_for("the gateway listens", lambda: log.exists() and "listening" in log.read_text())
        self.signals(process, log)

    def test_reader_of_the_log_that_died(self):
        reader, writer = os.pipe()
        process = self.start_victim(stderr=writer)
        os.close(writer)
        with open(reader, "rb", closefd=False) as log:
            self.assertTrue(any(b"listening" in line for line in log))
        os.close(reader)
        self.make_it_talk()
        self.assertIsNone(process.poll())

    def test_closed_terminal(self):
        terminal, inside = os.openpty()
        process = self.start_victim(
            stderr=inside, preexec_fn=lambda: fcntl.ioctl(inside, termios.TIOCSCTTY, 0))
        os.close(inside)
        self.assertRegex(os.read(terminal, 1 << 16), rb"server amsterdam-\w{8}: ")
        os.close(terminal)
        self.make_it_talk()
        self.assertIsNone(process.poll())

    def test_full_disk_under_the_log(self):
        log = self.directory / "full.log"
        log.symlink_to("/dev/full")
        process = self.start_victim("--log-file", str(log))
        self.wait_victim()
        log.unlink()
        process.send_signal(signal.SIGHUP)
        wait_for("the log is begun anew", log.exists)
        self.make_it_talk()
        said = wait_for("there is room for the log again", log.read_text)
        self.assertRegex(said.splitlines()[0], r"W .* lines missing here: \d+ \(No space left")

    def test_archiver_without_a_reader(self):
        """Nobody hears how far it is, and it goes on."""
        folder = self.directory / "archive"
        process = self.spawn([*self.arguments("graph archive"), "--out", str(folder), "--follow"],
                             stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.assertIn("in all", process.stdout.readline())
        process.stdout.close()

        def size():
            return sum(file.stat().st_size for file in folder.iterdir())
        before = size()
        with self.redis() as redis:
            redis.command("SET", "after", "the reader died")
        wait_for("it archives what was written later", lambda: size() > before)
        self.assertIsNone(process.poll())

    def test_data_of_another_kind(self):
        """Each is a sound store. Neither is taken for the other, and nothing is set aside."""
        folder = self.directory / "kind"
        self.assertEqual(run(*self.arguments("graph archive")[1:], "--out", folder).returncode, OK)
        self.cluster.kill_server(*self.VICTIM)
        data = self.cluster.data(*self.VICTIM)
        server = run("server", "--cluster", self.cluster.file, "--keys", self.cluster.keys, "--site",
                     0, "--server", 2, "--data", folder, "--repair")
        archive = run(*self.arguments("graph archive")[1:], "--out", data)
        asked = run("graph", "what-if", "--graph", data, "anything")
        for result, said in ((server, f"{folder} is an archive"), (archive, f"{data} holds the data"),
                             (asked, f"{data} holds the data")):
            self.assertEqual(result.returncode, BAD_INPUT, result.stderr)
            self.assertIn(said, result.stderr)
        self.assertFalse(list(self.directory.rglob("damaged-*")))
        self.cluster.start_server(*self.VICTIM)
        self.wait_victim()

    def test_answers_that_cannot_be_written(self):
        with self.redis() as redis:
            redis.command("SET", "key", "value")
        for verb in "status --json", "status", "backup", "graph affected", "graph export --format dot":
            with open("/dev/full", "w", encoding="ascii") as full:
                result = run(*self.arguments(verb)[1:], stdout=full)
            self.assertEqual(result.returncode, ERROR, verb)
            self.assertIn("not all of the answer could be written: No space left on device",
                          result.stderr.splitlines()[-1], verb)


class Alone(unittest.TestCase):
    """Nothing of this cluster runs."""

    @classmethod
    def setUpClass(cls):
        cls.directory = Path(tempfile.mkdtemp(prefix="steward-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.cluster = Cluster(os.environ["STEWARD"], cls.directory, "paxos", "paxos", 1)
        cls.cluster.write_file()
        cls.cluster.make_keys()
        log = cls.directory / "log.csv"
        log.write_text("id,client,time,dependencies\na,ann,1,\nb,ann,2,a\n")
        cls.imports = ("graph", "import", "--format", "csv", log, "--out")
        cls.graph = cls.directory / "graph"
        assert run(*cls.imports, cls.graph).returncode == OK

    def test_answers_that_cannot_be_written(self):
        """Also the long ones, of which a part is written before the end."""
        for arguments in (("--help",), ("--version",), ("sim", "--flat", "paxos/3", "--duration", 1),
                          ("keys", "show", self.cluster.keys),
                          ("keys", "verify", self.cluster.keys),
                          ("graph", "rank", "--graph", self.graph),
                          ("graph", "export", "--graph", self.graph, "--format", "graphml")):
            with open("/dev/full", "w", encoding="ascii") as full:
                result = run(*arguments, stdout=full)
            self.assertEqual(result.returncode, ERROR, arguments)
            self.assertIn("not all of the answer could be written", result.stderr, arguments)
        for arguments in (("export", "--format", "json", "--out", "/dev/full"),
                          ("cdf", "--svg", "/dev/full")):
            result = run("graph", *arguments, "--graph", self.graph)
            self.assertEqual(result.returncode, ERROR, arguments)
            self.assertEqual(result.stderr, "steward: cannot write /dev/full: No space left on "
                             "device\n")

    def test_reader_that_has_enough(self):
        """As `| head` is: nothing is said, whether or not SIGPIPE is ignored."""
        for ignored in False, True:
            reader, writer = os.pipe()
            os.close(reader)
            result = run("graph", "rank", "--graph", self.graph, stdout=writer,
                         restore_signals=not ignored)
            os.close(writer)
            self.assertEqual((result.returncode, result.stderr), (-signal.SIGPIPE, ""))

    def test_remarks_that_cannot_be_written(self):
        with open("/dev/full", "w", encoding="ascii") as full:
            result = subprocess.run([os.environ["STEWARD"], "status", "--cluster", "nothing.toml",
                                     "--keys", "nothing"], stderr=full, check=False)
        self.assertEqual(result.returncode, BAD_INPUT)

    def test_closed_standard_files(self):
        """What is printed does not go into the next file that is opened."""
        out = self.directory / "exported"
        done = subprocess.run(["sh", "-c", 'exec "$@" >&- 2>&-', "sh", os.environ["STEWARD"], "graph",
                               "rank", "--graph", str(self.graph)], check=False)
        self.assertEqual(done.returncode, ERROR)
        done = subprocess.run(["sh", "-c", 'exec "$@" >&- 2>&-', "sh", os.environ["STEWARD"], "graph",
                               "export", "--graph", str(self.graph), "--format", "dot", "--out",
                               str(out)], check=False)
        self.assertEqual(done.returncode, OK)
        self.assertTrue(out.read_text().startswith("digraph"))

    def server(self, data, *more):
        return run("server", "--cluster", self.cluster.file, "--keys", self.cluster.keys, "--site", 0,
                   "--server", 0, "--data", data, *more)

    def expect_left_alone(self, directory, result, *words):
        self.assertEqual(result.returncode, BAD_INPUT, result.stderr)
        self.assertEqual(len(result.stderr.splitlines()), 1, result.stderr)
        for word in (str(directory), *words):
            self.assertIn(word, result.stderr)
        self.assertNotIn("damaged", result.stderr)
        self.assertNotIn("--repair", result.stderr)

    def test_directories_of_others(self):
        photographs = self.directory / "photographs"
        photographs.mkdir()
        (photographs / "IMG_0001.jpg").write_bytes(b"\xff\xd8" * 1000)
        before = {file: file.stat().st_mtime_ns for file in self.directory.rglob("*")}
        for more in (), ("--repair",):
            self.expect_left_alone(photographs, self.server(photographs, *more), "IMG_0001.jpg")
            self.expect_left_alone(self.graph, self.server(self.graph, *more), "clients.txt")
        result = run("keygen", "--cluster", self.cluster.file, "--out", photographs)
        self.assertEqual(result.returncode, BAD_INPUT)
        self.assertIn("is not empty", result.stderr)
        after = {file: file.stat().st_mtime_ns for file in self.directory.rglob("*")}
        self.assertEqual(after, before)

    def test_keys_do_not_go_through_a_link(self):
        empty, link = self.directory / "empty", self.directory / "link"
        empty.mkdir()
        link.symlink_to(empty)
        self.expect_left_alone(link, run("keygen", "--cluster", self.cluster.file, "--out", link))
        self.expect_left_alone(link, run("keys", "export-test-signature", "--out", link))
        self.assertEqual(list(empty.iterdir()), [])

    def test_key_whose_making_was_interrupted(self):
        """It has its temporary name still, and is not wiped under that."""
        key, secret = self.directory / "client.key", self.directory / "keyfile"
        shutil.copy(self.cluster.folder("client-operator") / "client.key", key)
        os.link(key, f"{key}.new")
        secret.touch(0o600)
        secret.write_bytes(os.urandom(32))
        result = run("keys", "protect", key, "--new-keyfile", secret)
        self.assertEqual(result.returncode, OK, result.stderr)

    def test_files_of_others_beside_a_graph(self):
        folder = self.directory / "letters"
        folder.mkdir()
        (folder / "clients.txt").write_text("whom to write to\n")
        self.expect_left_alone(folder, run(*self.imports, folder), "clients.txt")
        self.assertEqual((folder / "clients.txt").read_text(), "whom to write to\n")
        (folder / "clients.txt").rename(folder / "people.txt")
        for _ in range(2):  # beside them, and again over what is ours
            self.assertEqual(run(*self.imports, folder).returncode, OK)
        self.assertEqual(sorted(file.name for file in folder.iterdir()),
                         ["clients.txt", "graph.bin", "items.tsv", "people.txt"])


if __name__ == "__main__":
    unittest.main()
