"""What a gateway makes of its files of passwords, certificates and revocation lists. It answers AUTH
and PING itself, so no server runs."""

import os
import socket
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from cluster_case import PATIENCE_S, Cluster, wait_for

OPENSSL_CONFIGURATION = """
openssl_conf = start
[start]
ssl_conf = ssl
[ssl]
system_default = system
[system]
MinProtocol = {}
"""
AUTHORITY_CONFIGURATION = """
[ca]
default_ca = own
[own]
database = index
default_md = sha256
default_crl_days = 30
"""


class GatewayFiles(unittest.TestCase):
    """The root has signed the gateway, ann and an intermediate, which has signed bob and eve."""

    def setUp(self):
        self.files = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-")))
        self.cluster = Cluster(os.environ["STEWARD"], self.files, "paxos", "single", 1)
        self.addCleanup(self.cluster.stop)
        self.cluster.write_file()
        self.cluster.make_keys()
        self.certify("root")
        for name in "gateway", "ann", "intermediate":
            self.certify(name, "root")
        for name in "bob", "eve":
            self.certify(name, "intermediate")
        self.write("ca", "root.crt")

    def openssl(self, line):
        subprocess.run(["openssl", *line.split()], cwd=self.files, check=True, capture_output=True,
                       timeout=PATIENCE_S)

    def certify(self, name, issuer=None, days=365):
        self.openssl(f"req -x509 -newkey ed25519 -noenc -days {days} -subj /CN={name} -keyout "
                     f"{name}.key -out {name}.crt"
                     + (f" -CA {issuer}.crt -CAkey {issuer}.key" if issuer else ""))
        self.write(f"{name}.chain", f"{name}.crt", *([f"{issuer}.crt"] if issuer else []))

    def revoke(self, issuer, name, more=""):
        self.put("ca.cnf", AUTHORITY_CONFIGURATION)
        self.put("index", "")
        authority = f"ca -config ca.cnf -cert {issuer}.crt -keyfile {issuer}.key"
        self.openssl(f"{authority} -revoke {name}.crt")
        self.openssl(f"{authority} -gencrl -out {issuer}.crl {more}")

    def put(self, name, text):
        new = self.files / "new"
        new.write_text(text)
        new.chmod(0o600)
        return new.rename(self.files / name)

    def write(self, name, *parts):
        self.put(name, "".join((self.files / part).read_text() for part in parts))

    def start(self, *more):
        options = ("--tls-cert", "gateway.crt", "--tls-key", "gateway.key", "--tls-ca", "ca", *more)
        self.port = self.cluster.start_gateway(
            0, "operator", *(one if one.startswith("--") else self.files / one for one in options))
        self.wait_for_log("is listening")

    def log(self):
        self.cluster.check_alive()
        return (self.cluster.logs / "gateway-of-operator.log").read_text()

    def wait_for_log(self, text):
        wait_for(f"the log says '{text}'", lambda: text in self.log())

    def client(self, name, highest=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile=self.files / "root.crt")
        context.check_hostname = False
        context.maximum_version = highest
        context.load_cert_chain(self.files / f"{name}.chain", self.files / f"{name}.key")
        return context

    def ask(self, context, command="PING", session=None):
        """The gateway's answer, or the reason of its TLS alert."""
        try:
            with socket.create_connection(("127.0.0.1", self.port), PATIENCE_S) as plain, \
                    context.wrap_socket(plain, session=session) as secure:
                secure.sendall(command.encode() + b"\r\n")
                answer = secure.recv(1000).decode().strip()
                self.session = secure.session
                return answer
        except OSError as error:
            return getattr(error, "reason", "closed")

    def admitted(self):
        return [name for name in ("ann", "bob", "eve") if self.ask(self.client(name)) == "+PONG"]

    def test_comments_and_blank_lines_are_no_passwords(self):
        self.put("passwords", "#\n \nsecret \n")
        self.start("--password-file", "passwords")
        for wrong in "#", " ", "secret":
            self.assertIn("WRONGPASS", self.ask(self.client("ann"), f"AUTH '{wrong}'"))
        self.assertEqual(self.ask(self.client("ann"), "AUTH 'secret '"), "+OK")
        self.assertRegex(self.log(), r" W .*passwords:3: the password ends with a blank")
        self.assertNotIn("secret", self.log())

    def test_an_unusable_key_holds_back_no_other_file(self):
        self.put("passwords", "old\nnew\n")
        self.start("--password-file", "passwords")
        (self.files / "gateway.key").chmod(0o644)
        self.wait_for_log("chmod 600")
        self.put("passwords", "new\n")
        wait_for("the removed password is refused",
                 lambda: "WRONGPASS" in self.ask(self.client("ann"), "AUTH old"))
        self.revoke("root", "ann")
        self.write("ca", "root.crt", "root.crl")
        self.wait_for_log("took up the changed authorities")
        self.assertNotEqual(self.ask(self.client("ann"), "AUTH new"), "+OK")
        self.assertEqual(self.ask(self.client("bob"), "AUTH new"), "+OK")

    def test_an_unusable_authority_holds_back_no_certificate(self):
        self.revoke("root", "ann")
        self.write("ca", "root.crt", "root.crl")
        self.start()
        self.put("ca", (self.files / "ca").read_text()[:-60])
        self.wait_for_log("not whole")
        self.certify("gateway", "root", days=13)
        self.wait_for_log(f"/CN=gateway in {self.files}/gateway.crt expires on")
        self.assertEqual(self.admitted(), ["bob", "eve"])

    def test_revoked_clients_are_refused(self):
        """The root has no list, which does not shut out its clients."""
        self.start()
        eve = self.client("eve")
        self.assertEqual(self.ask(eve), "+PONG")
        session = self.session
        self.revoke("intermediate", "eve")
        self.write("ca", "intermediate.crl", "root.crt")
        self.wait_for_log("took up the changed authorities")
        self.assertNotEqual(self.ask(eve, session=session), "+PONG")
        self.wait_for_log("certificate revoked")
        self.assertEqual(self.admitted(), ["ann", "bob"])

    def test_a_revoked_intermediate_is_not_trusted_for_being_in_the_file(self):
        self.revoke("root", "intermediate")
        self.write("ca", "root.crt", "intermediate.crt", "root.crl")
        self.start()
        self.assertEqual(self.admitted(), ["ann"])

    def test_an_outdated_list_still_applies(self):
        self.revoke("root", "ann", "-crl_lastupdate 20200101000000Z -crl_nextupdate 20200201000000Z")
        self.write("ca", "root.crt", "root.crl")
        self.start()
        self.assertEqual(self.admitted(), ["bob", "eve"])
        self.assertIn("is outdated since 2020-02-01 00:00 UTC", self.log())

    def test_an_intermediate_alone_admits_its_own_clients(self):
        self.write("ca", "intermediate.crt")
        self.start()
        self.assertEqual(self.admitted(), ["bob", "eve"])

    def test_the_stricter_minimum_of_tls_applies(self):
        for minimum, answer in ("TLSv1.3", "TLSV1_ALERT_PROTOCOL_VERSION"), ("TLSv1", "+PONG"):
            configuration = self.put("openssl.cnf", OPENSSL_CONFIGURATION.format(minimum))
            with mock.patch.dict(os.environ, OPENSSL_CONF=str(configuration)):
                self.start()
            self.assertEqual(self.ask(self.client("ann", ssl.TLSVersion.TLSv1_2)), answer)
            self.assertEqual(self.ask(self.client("ann")), "+PONG")
            self.cluster.stop()
            (self.cluster.logs / "gateway-of-operator.log").unlink()

    def test_only_a_certificate_that_expires_soon_is_warned_of(self):
        self.certify("gateway", "root", days=13)
        self.start()
        self.assertRegex(self.log(), r" W .*/CN=gateway in .* expires on \d{4}-")
        self.assertEqual(self.log().count("expires on"), 1)


if __name__ == "__main__":
    unittest.main()
