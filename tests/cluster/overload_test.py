"""More clients, commands and bytes than a gateway can serve at once: it pushes back, finishes what it
has accepted, and what a client does wrong costs that client."""

import contextlib
import resource
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase, Redis, wait_for
from demolib.cluster import die_with_parent, free_ports

VALUE = b"v" * 500_000
SHARED_BYTES = 256 << 20


class Overload(ClusterCase):
    """One site of three servers; each test has a gateway of its own."""

    local = "paxos"
    sites = 1
    clients = ("crowd",)

    def start_gateway(self, files=None, host="127.0.0.1", password=None):
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))

        def prepare():
            die_with_parent()
            resource.setrlimit(resource.RLIMIT_NOFILE, (files or most, files or most))

        flags = []
        if password:
            file = self.enterContext(tempfile.NamedTemporaryFile("w"))
            print(password, file=file, flush=True)
            flags = ["--password-file", file.name]
        self.port = free_ports(1)[0]
        self.gateway = subprocess.Popen(
            [self.cluster.steward, "gateway", "--cluster", self.cluster.file, "--keys",
             self.cluster.folder("client-crowd"), "--site", "0", "--client", "crowd", "--host", host,
             "--port", str(self.port), *flags], stderr=subprocess.DEVNULL, preexec_fn=prepare)
        self.addCleanup(self.gateway.wait)
        self.addCleanup(self.gateway.kill)
        wait_for("the gateway listens", lambda: self.listens(self.port))
        self.other = self.connect()
        if password:
            self.other.command("AUTH", password)
        self.other.command("FLUSHALL")

    def connect(self, host="127.0.0.1"):
        return self.enterContext(Redis(host, self.port, timeout_s=PATIENCE_S))

    def raw(self):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.port), PATIENCE_S))

    def info(self, name):
        lines = self.other.command("INFO", "stats", "steward").decode().splitlines()
        return int(dict(line.split(":", 1) for line in lines if ":" in line)[name])

    def assert_bounded(self):
        self.assertLessEqual(self.info("steward_buffered_bytes"), SHARED_BYTES)
        status = Path(f"/proc/{self.gateway.pid}/status").read_text()
        print(f"at most {int(status.split('VmHWM:')[1].split()[0]) >> 10} MiB resident", flush=True)

    @contextlib.contextmanager
    def servers_paused(self):
        for server in range(3):
            self.cluster.pause_server(0, server)
        try:
            yield
        finally:
            for server in range(3):
                self.cluster.resume_server(0, server)

    def count_together(self, connections, depth):
        self.start_gateway()
        crowd = [self.connect() for _ in range(connections)]
        for one in crowd:
            one.send([("INCR", "n")] * depth)
        counts = {count for one in crowd for count in one.receive(depth)}
        self.assertFalse(counts ^ set(range(1, connections * depth + 1)))

    def test_3000_connections_with_one_write(self):
        self.count_together(3000, 1)

    def test_500_connections_with_pipelines_of_500(self):
        self.count_together(500, 500)

    def test_large_values_from_40_connections(self):
        self.start_gateway()
        commands = [("SET", "a", VALUE), ("INCR", "n"), ("GET", "a")]
        with ThreadPoolExecutor(40) as pool:
            replies = list(pool.map(lambda one: one.pipeline(commands),
                                    [self.connect() for _ in range(40)]))
        self.assertEqual({count for _, count, _ in replies}, set(range(1, 41)))
        self.assertTrue(all(value == VALUE for _, _, value in replies))

    def test_half_sent_commands_give_way(self):
        self.start_gateway()
        for _ in range(600):
            self.raw().sendall(b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$500000\r\n" + VALUE[:230_000])
        self.assertEqual(self.other.command("INCR", "n"), 1)
        self.assertEqual(self.other.command("SET", "a", VALUE), b"OK")
        wait_for("some are closed", lambda: self.info("evicted_clients"))
        self.assert_bounded()

    def test_strangers_do_not_take_the_shared_memory(self):
        self.start_gateway(password="the password of this test")
        for _ in range(300):
            self.raw().sendall(b"*3\r\n" + (b"$16000\r\n" + VALUE[:16_000] + b"\r\n") * 2)
        wait_for("64 are left", lambda: self.info("evicted_clients") == 300 - 64)
        self.assertLess(self.info("steward_buffered_bytes"), 4 << 20)
        self.assertEqual(self.other.command("SET", "a", VALUE), b"OK")

    def test_a_slow_reader_stays_while_others_wait_for_room(self):
        self.start_gateway()
        self.other.command("SET", "a", VALUE)
        slow, deaf = self.raw(), self.raw()
        for one in slow, deaf:
            one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
            one.sendall(b"MGET" + b" a" * 15 + b"\r\nQUIT\r\n")
            one.recv(1)
        began, received = time.monotonic(), bytearray()

        def read_slowly():
            while len(received) < (time.monotonic() - began) * 200_000:
                received.extend(slow.recv(10_000) or self.fail("the slow reader was closed"))
            return self.info("evicted_clients")

        with self.servers_paused():
            for _ in range(150):
                self.connect().send([("SET", "b", VALUE)])
                read_slowly()
            wait_for("who reads nothing is closed", read_slowly)
            while more := slow.recv(1 << 20):
                received.extend(more)
            self.gateway.kill()
        self.assertEqual(received.count(VALUE), 15)

    def test_readers_who_never_read(self):
        self.start_gateway()
        self.other.command("SET", "a", VALUE)
        crowd = [self.connect() for _ in range(10)]
        for one in crowd:
            one.send([("GET", "a")] * 1000)
        for count in range(1, 21):
            self.assertEqual(self.other.command("INCR", "n"), count)
        wait_for("nothing more is asked for them", lambda: not (
            self.info("steward_requests_under_way") or self.info("steward_requests_waiting")))
        self.assertLess(self.info("steward_buffered_bytes"), 30 << 20)
        self.assertTrue(crowd[0].receive(30) == [VALUE] * 30)

    def test_unread_replies_are_bounded_together(self):
        self.start_gateway()
        for _ in range(45):
            self.connect().send([("CLIENT", "SETNAME", VALUE[:50_000]), ("MULTI",),
                                 *[("CLIENT", "GETNAME")] * 200, ("EXEC",)])
        wait_for("some are closed", lambda: self.info("evicted_clients"))
        self.assertEqual(self.other.command("SET", "a", VALUE), b"OK")
        self.assert_bounded()

    def test_others_have_their_turn(self):
        self.start_gateway()
        blank, long, enough = self.raw(), self.connect(), threading.Event()

        def send_blank_lines():
            while not enough.is_set():
                blank.sendall(b"\r\n" * 50_000)

        with ThreadPoolExecutor() as pool:
            pool.submit(send_blank_lines)
            try:
                long.pipeline([("MULTI",), *[("COMMAND",)] * 50_000])
                long.send([("EXEC",)])
                for count in range(1, 21):
                    self.assertEqual(self.other.command("INCR", "n"), count)
            finally:
                enough.set()
        self.assertRegex(str(long.receive(1)[0]), "EXECABORT .* exceed 8 MiB")

    def test_stopping_answers_what_was_sent_on(self):
        self.start_gateway()
        light, heavy = [self.connect() for _ in range(20)], [self.connect() for _ in range(10)]
        with self.servers_paused():
            for one in light:
                one.send([("INCR", "n")])
            for one in heavy:
                one.send([("SET", "a", VALUE)])
            wait_for("all is read", lambda: self.info("steward_requests_waiting") == 4
                     and self.info("steward_requests_under_way") == 26)
            light[0].send([("INCR", "n")])  # stays unread
            self.gateway.terminate()
            wait_for("nobody is let in", lambda: not self.listens(self.port))
        self.assertEqual(self.gateway.wait(PATIENCE_S), 0)
        self.assertEqual({one.receive(1)[0] for one in light}, set(range(1, 21)))
        self.assertEqual(sorted(str(one.receive(1)[0]).split()[0] for one in heavy),
                         ["CLUSTERDOWN"] * 4 + ["b'OK'"] * 6)
        with self.redis() as redis:
            self.assertEqual(redis.command("INCR", "n"), 21)

    def test_idle_connections_do_not_lock_it(self):
        self.start_gateway(files=1024)
        for _ in range(1000):
            self.raw()

        def is_let_in():
            with contextlib.suppress(OSError):
                return self.connect().pipeline([("INCR", "n")]) == [1]

        wait_for("a new client is served", is_let_in)
        self.assertEqual(self.other.command("INCR", "n"), 2)

    def test_vanished_clients_are_looked_for_within_a_minute(self):
        self.start_gateway()

        def keepalive_ticks():
            rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
            return [int(row[5][3:], 16) for row in rows
                    if row[1].endswith(f":{self.port:04X}") and row[5].startswith("02:")]

        self.assertLessEqual(max(wait_for("the timer runs", keepalive_ticks)), 60 * 100)

    def test_listens_at_all_addresses_of_its_name(self):
        self.start_gateway(host="localhost")
        for family, *_, address in socket.getaddrinfo("localhost", 0, type=socket.SOCK_STREAM):
            try:
                socket.create_server(address, family=family).close()
            except OSError:
                continue  # this machine does not have it
            self.assertEqual(self.connect(address[0]).command("PING"), b"PONG")


if __name__ == "__main__":
    unittest.main()
