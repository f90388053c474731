"""Who may use a gateway: with a password, over TLS, with a certificate; and never a browser."""

import os
import socket
import subprocess
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase, Redis, wait_for

PASSWORD = "correct horse"
NOAUTH = "NOAUTH Authentication required."
# The interpreter that Debian's packages are for.
PYTHON = "/usr/bin/python3"
REDIS_PY = Path(__file__).with_name("redis_py_client.py")


def exchange(port, data):
    """What comes back until the gateway closes."""
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S) as one:
        one.sendall(data)
        text = b""
        while more := one.recv(65536):
            text += more
        return text


class Access(ClusterCase):
    """Beside the gateways of a cluster that knows nothing of passwords, one for each way to lock
    them."""

    clients = ("password", "tls", "mutual")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.files = cls.directory / "files"
        cls.files.mkdir()
        cls.passwords = cls.files / "passwords"
        cls.write_passwords(PASSWORD)
        cls.make_certificates()
        password = ("--password-file", cls.passwords)
        tls = ("--tls-cert", cls.file("gateway.crt"), "--tls-key", cls.file("gateway.key"))
        cls.password = cls.start_locked("password", *password)
        cls.tls = cls.start_locked("tls", *tls, *password)
        cls.mutual = cls.start_locked("mutual", *tls, "--tls-ca", cls.file("ca.crt"))

    @classmethod
    def start_locked(cls, client, *options):
        port = cls.cluster.start_gateway(0, client, *map(str, options))
        wait_for(f"the gateway of {client} listens", lambda: cls.listens(port))
        return port

    @classmethod
    def file(cls, name):
        return str(cls.files / name)

    @classmethod
    def write_passwords(cls, *passwords):
        new = cls.files / "new"
        new.write_text("".join(f"{one}\r\n" for one in passwords))
        new.chmod(0o600)
        new.rename(cls.passwords)

    @classmethod
    def make_certificates(cls):
        """An authority, what it signs for the gateway and a client, and a client's of its own."""
        def openssl(*arguments):
            subprocess.run(["openssl", *arguments], cwd=cls.files, check=True, capture_output=True,
                           timeout=PATIENCE_S)
        new = ("req", "-x509", "-newkey", "rsa:2048", "-noenc", "-days", "2")
        openssl(*new, "-subj", "/CN=authority", "-keyout", "ca.key", "-out", "ca.crt")
        for name in "gateway", "client":
            openssl(*new, "-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1",
                    "-addext", "basicConstraints=critical,CA:FALSE", "-CA", "ca.crt", "-CAkey",
                    "ca.key", "-keyout", f"{name}.key", "-out", f"{name}.crt")
        openssl(*new, "-subj", "/CN=stranger", "-keyout", "stranger.key", "-out", "stranger.crt")

    def cli(self, port, *arguments, certificate=None, ca=None):
        """What redis-cli says, both streams."""
        options = ["--no-auth-warning"]
        if ca:
            options += ["--tls", "--cacert", self.file(ca)]
        if certificate:
            options += ["--cert", self.file(f"{certificate}.crt"), "--key",
                        self.file(f"{certificate}.key")]
        result = subprocess.run(["redis-cli", "-p", str(port), *options, *arguments], text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, timeout=PATIENCE_S, check=False)
        return result.stdout.strip()

    def run_client(self, *command):
        result = subprocess.run(list(map(str, command)), capture_output=True, text=True,
                                timeout=PATIENCE_S, check=False)
        self.assertEqual(result.returncode, 0, f"{command}: {result.stdout} {result.stderr}")

    def test_password(self):
        port, known = self.password, ("-a", PASSWORD)
        self.assertEqual(self.cli(port, "FLUSHALL"), NOAUTH)
        self.assertEqual(self.cli(port, *known, "SET", "a", "1"), "OK")
        self.assertEqual(self.cli(port, "--user", "default", "--pass", PASSWORD, "-3", "GET", "a"),
                         "1")
        self.assertIn("WRONGPASS", self.cli(port, "-a", "horse", "PING"))
        self.assertNotIn(PASSWORD, self.cli(port, *known, "CONFIG", "GET", "*"))
        self.assertRegex(self.cli(port, *known, "INFO", "steward"), r"steward_wrong_passwords:[1-9]")
        self.run_client(PYTHON, "-B", REDIS_PY, port, PASSWORD)

    def test_passwords_change_without_a_pause(self):
        """Both are good for a while. Then the connections of the old one end."""
        with Redis("127.0.0.1", self.password, timeout_s=PATIENCE_S) as old:
            self.assertEqual(old.command("AUTH", PASSWORD), b"OK")
            self.write_passwords(PASSWORD, "new one")
            wait_for("the new password opens",
                     lambda: self.cli(self.password, "-a", "new one", "PING") == "PONG")
            self.assertEqual(self.cli(self.password, "-a", PASSWORD, "PING"), "PONG")
            self.assertEqual(old.command("PING"), b"PONG")
            self.write_passwords("new one")
            wait_for("the old password does not",
                     lambda: "WRONGPASS" in self.cli(self.password, "-a", PASSWORD, "PING"))
            self.assertRaises(OSError, old.command, "PING")
        # The gateway with TLS reads the same file, at other moments.
        wait_for("the old password does not open over TLS",
                 lambda: "WRONGPASS" in self.cli(self.tls, "-a", PASSWORD, "PING", ca="ca.crt"))
        self.write_passwords(PASSWORD)
        wait_for("the old password opens again",
                 lambda: self.cli(self.password, "-a", PASSWORD, "PING") == "PONG" ==
                 self.cli(self.tls, "-a", PASSWORD, "PING", ca="ca.crt"))

    def test_tls(self):
        port = self.tls
        self.assertEqual(self.cli(port, "-a", PASSWORD, "SET", "a", "tls", ca="ca.crt"), "OK")
        self.assertEqual(self.cli(port, "FLUSHALL", ca="ca.crt"), NOAUTH)
        self.assertIn("certificate verify failed", self.cli(port, "PING", ca="stranger.crt"))
        self.assertIn("speaks TLS only", self.cli(port, "PING"))
        self.run_client(PYTHON, "-B", REDIS_PY, port, PASSWORD, self.file("ca.crt"))
        self.run_client(os.environ["HIREDIS_TLS_CLIENT"], port, self.file("ca.crt"), PASSWORD)

    def test_client_certificates(self):
        port, own = self.mutual, (self.file("client.crt"), self.file("client.key"))
        self.assertEqual(self.cli(port, "SET", "a", "b", ca="ca.crt", certificate="client"), "OK")
        for certificate in None, "stranger":
            said = self.cli(port, "SET", "a", "stranger", ca="ca.crt", certificate=certificate)
            self.assertNotIn("OK", said)
        self.assertEqual(self.cli(port, "GET", "a", ca="ca.crt", certificate="client"), "b")
        self.run_client(PYTHON, "-B", REDIS_PY, port, "", self.file("ca.crt"), *own)
        self.run_client(os.environ["HIREDIS_TLS_CLIENT"], port, self.file("ca.crt"), "", *own)

    def test_handshakes_that_never_end(self):
        """The gateway ends them."""
        for beginning in b"", bytes.fromhex("1603010200010001fc0303"):
            self.assertEqual(exchange(self.tls, beginning), b"")

    def test_new_certificates_are_taken_up(self):
        """By new connections; the old ones go on."""
        ca = self.cli(self.tls, "-a", PASSWORD, "PING", ca="ca.crt")
        self.assertEqual(ca, "PONG")
        old = {name: (self.files / name).read_bytes() for name in ("gateway.crt", "gateway.key")}
        for name, source in (("gateway.crt", "stranger.crt"), ("gateway.key", "stranger.key")):
            (self.files / name).write_bytes((self.files / source).read_bytes())
        wait_for("the new certificate is shown", lambda: "certificate verify failed" in
                 self.cli(self.tls, "-a", PASSWORD, "PING", ca="ca.crt"))
        for name, content in old.items():
            (self.files / name).write_bytes(content)
        wait_for("the old certificate is shown again", lambda:
                 self.cli(self.tls, "-a", PASSWORD, "PING", ca="ca.crt") == "PONG")

    def test_browsers(self):
        """Nothing of what a page can make a browser send is executed."""
        port = self.cluster.gateway_ports[0]
        headers = b" HTTP/1.1\r\nHost: a\r\nX: 1\r\n\r\nSET browser body\r\n"
        hello = b"\x16\x03\x01\x00\x40\x01\r\nSET browser hello\r\n"
        with self.redis() as redis:
            redis.command("SET", "/x", "safe")
            before = self.foreign(redis)
            for method in b"GET", b"POST", b"SET", b"DEL", b"APPEND", b"*3":
                self.assertFalse(exchange(port, method + b" /x" + headers).startswith(b"+"), method)
            self.assertIn(b"does not speak TLS", exchange(port, hello))
            exchange(port, b"\x00\x01\x00\x40\x21\x12\xa4\x42\r\nSET browser stun\r\n")
            self.assertEqual(redis.command("GET", "/x"), b"safe")
            self.assertIsNone(redis.command("GET", "browser"))
            self.assertEqual(self.foreign(redis), before + 7)

    @staticmethod
    def foreign(redis):
        info = redis.command("INFO", "steward").decode()
        return int(info.split("steward_foreign_connections:")[1].split()[0])

    def test_without_any_of_it(self):
        """Gateways that were started as ever serve as ever, and nobody is warned of them."""
        for port in self.cluster.gateway_ports:
            self.assertEqual(self.cli(port, "SET", "plain", "1"), "OK")
            self.assertIn("without any password configured", self.cli(port, "AUTH", "x"))
        log = (self.cluster.logs / "gateway-amsterdam.log").read_text()
        self.assertNotIn("can read and change everything", log)


if __name__ == "__main__":
    unittest.main()
