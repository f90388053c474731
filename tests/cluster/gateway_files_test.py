"""What a gateway makes of its files of passwords, certificates and revocation lists, and of long
pipelines. It answers AUTH, PING and ECHO itself, so no server runs."""

import os
import re
import socket
import ssl
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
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
new_certs_dir = .
rand_serial = yes
policy = policy
x509_extensions = extensions
[policy]
commonName = supplied
[extensions]
basicConstraints = CA:TRUE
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

    def certify(self, name, issuer=None, days=365, more=""):
        self.openssl(f"req -x509 -newkey ed25519 -noenc -days {days} -subj /CN={name} -keyout "
                     f"{name}.key -out {name}.crt {more}"
                     + (f" -CA {issuer}.crt -CAkey {issuer}.key" if issuer else ""))
        self.write(f"{name}.chain", f"{name}.crt", *([f"{issuer}.crt"] if issuer else []))

    def expire(self, name, issuer):
        """Replaces an authority's certificate with an expired one for the same key."""
        self.put("ca.cnf", AUTHORITY_CONFIGURATION)
        self.put("index", "")
        self.openssl(f"req -new -key {name}.key -subj /CN={name} -out request")
        signer = "-selfsign" if name == issuer else f"-cert {issuer}.crt"
        self.openssl(f"ca -batch -notext -config ca.cnf {signer} -keyfile {issuer}.key -in request "
                     f"-startdate 20200101000000Z -enddate 20200201000000Z -out {name}.crt")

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

    def append(self, data):
        with open(self.files / "ca", "ab") as file:
            file.write(data)

    def list_revoking(self, issuer, name, form):
        self.revoke(issuer, name)
        self.openssl(f"crl -in {issuer}.crl -outform {form} -out list")
        return (self.files / "list").read_bytes()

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

    def connect(self, name):
        plain = self.enterContext(socket.create_connection(("127.0.0.1", self.port), PATIENCE_S))
        return self.enterContext(self.client(name).wrap_socket(plain))

    def admitted(self, names=("ann", "bob", "eve")):
        return [name for name in names if self.ask(self.client(name)) == "+PONG"]

    def test_comments_and_blank_lines_are_no_passwords(self):
        self.put("passwords", "#\n \nsecret \n")
        self.start("--password-file", "passwords")
        for wrong in "#", " ", "secret":
            self.assertIn("WRONGPASS", self.ask(self.client("ann"), f"AUTH '{wrong}'"))
        self.assertEqual(self.ask(self.client("ann"), "AUTH 'secret '"), "+OK")
        self.assertRegex(self.log(), r" W .*passwords:3: the password ends with a blank")
        self.assertNotIn("secret", self.log())

    def test_files_in_utf_16(self):
        self.put("passwords", "sésame\n")
        for name in "passwords", "gateway.crt", "gateway.key", "ca":
            file = self.files / name
            file.write_text(file.read_text(), encoding="utf-16", newline="\r\n")
        self.start("--password-file", "passwords")
        self.assertEqual(self.ask(self.client("ann"), "AUTH sésame"), "+OK")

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

    def test_open_connections_end_with_their_certificates(self):
        self.start()
        ann, bob, eve = map(self.connect, ("ann", "bob", "eve"))
        for one in ann, bob, eve:
            one.sendall(b"PING\r\n")
            self.assertEqual(one.recv(100), b"+PONG\r\n")
        self.append(self.list_revoking("intermediate", "eve", "pem"))
        self.assertEqual(eve.recv(100), b"")
        self.wait_for_log("its certificate is not accepted any more: certificate revoked")
        bob.sendall(b"PING\r\n")
        self.assertEqual(bob.recv(100), b"+PONG\r\n")
        self.write("ca", "intermediate.crt")
        self.assertEqual(ann.recv(100), b"")
        bob.sendall(b"PING\r\n")
        self.assertEqual(bob.recv(100), b"+PONG\r\n")

    def test_the_last_authority_can_be_removed(self):
        self.start()
        ann = self.connect("ann")
        ann.sendall(b"PING\r\n")
        self.assertEqual(ann.recv(100), b"+PONG\r\n")
        self.put("ca", "")
        self.assertEqual(ann.recv(100), b"")
        self.assertEqual(self.admitted(), [])
        self.wait_for_log("no client is admitted")
        self.write("ca", "root.crt")
        wait_for("the authority counts again", lambda: self.admitted(["ann"]) == ["ann"])

    def test_a_handshake_that_began_before_a_revocation_admits_nobody(self):
        self.start()
        plain = self.enterContext(socket.create_connection(("127.0.0.1", self.port), PATIENCE_S))
        self.assertEqual(self.admitted(["ann"]), ["ann"])  # so the first one has been accepted
        self.append(self.list_revoking("root", "ann", "pem"))
        self.wait_for_log("took up the changed authorities")
        with self.client("ann").wrap_socket(plain) as ann:
            self.assertEqual(ann.recv(100), b"")

    def test_the_certificate_of_the_manual_is_not_that_of_an_authority(self):
        """Clients that use rustls refuse such a certificate from a server."""
        manual = (Path(__file__).parents[2] / "docs" / "keys.md").read_text().replace("\\\n", " ")
        self.openssl(re.search("openssl (req -x509 .*)", manual)[1])
        shown = subprocess.check_output(["openssl", "x509", "-in", "gateway.crt", "-text"],
                                        cwd=self.files, text=True, timeout=PATIENCE_S)
        self.assertIn("CA:FALSE", shown)
        self.assertNotIn("CA:TRUE", shown)
        self.start()
        ann = self.client("ann")
        ann.load_verify_locations(self.files / "gateway.crt")
        self.assertEqual(self.ask(ann), "+PONG")

    def test_info_is_answered_without_servers(self):
        self.start()
        self.assertIn("# Server", self.ask(self.client("ann"), "INFO"))

    def test_a_pipeline_that_is_sent_whole_is_answered_or_closed(self):
        self.put("passwords", "secret\n")
        self.start("--password-file", "passwords")
        reply = b"$50000\r\n" + b"v" * 50_000 + b"\r\n"
        echo = b"*2\r\n$4\r\nECHO\r\n" + reply
        ann, bob, stranger = map(self.connect, ("ann", "bob", "eve"))
        for one in ann, bob:
            one.sendall(b"AUTH secret\r\n")
            self.assertEqual(one.recv(100), b"+OK\r\n")
        ann.sendall(echo * 800)
        with ann.makefile("rb") as replies:
            self.assertTrue(replies.read(len(reply) * 800) == reply * 800)

        def send_until_closed(connection, commands):
            with self.assertRaises((ConnectionError, ssl.SSLError)):
                while True:
                    connection.sendall(commands)

        with ThreadPoolExecutor() as pool:
            list(pool.map(send_until_closed, (bob, stranger), (echo, b"PING\r\n" * 1000)))
        self.wait_for_log("its pipeline does not fit into the gateway's memory")
        ann.sendall(b"PING\r\n")
        self.assertEqual(ann.recv(100), b"+PONG\r\n")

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

    def test_a_session_with_a_client_certificate_is_not_resumed(self):
        self.start()
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            self.assertEqual(self.ask(self.client("ann", version)), "+PONG")
            self.assertFalse(self.session.has_ticket)
            self.assertEqual(self.session.id, b"")

    def test_an_expired_root_shuts_out_the_clients_of_its_intermediate(self):
        self.certify("old")
        self.certify("issuing", "old")
        self.certify("tim", "issuing")
        self.expire("old", "old")
        self.write("ca", "old.crt", "issuing.crt", "root.crt")
        self.start()
        self.assertEqual(self.admitted(["ann", "tim"]), ["ann"])
        self.wait_for_log("certificate has expired")

    def test_an_expired_intermediate_without_its_root_shuts_out_all_below_it(self):
        self.certify("issuing", "intermediate")
        self.certify("tim", "issuing")
        self.expire("intermediate", "root")
        self.write("ca", "intermediate.crt", "issuing.crt")
        self.start()
        self.assertEqual(self.admitted(["bob", "tim"]), [])
        self.wait_for_log("certificate has expired")

    def test_the_constraints_of_a_root_apply_below_its_intermediate(self):
        self.certify("narrow", more="-addext nameConstraints=permitted;DNS:inside.test")
        self.certify("issuing", "narrow")
        for name in "inside", "outside":
            self.certify(name, "issuing", more=f"-addext subjectAltName=DNS:{name}.test")
        self.write("ca", "narrow.crt", "issuing.crt")
        self.start()
        self.assertEqual(self.admitted(["inside", "outside"]), ["inside"])

    def test_a_client_certificate_alone_admits_only_that_client(self):
        self.write("ca", "bob.crt")
        self.start()
        self.assertEqual(self.admitted(), ["bob"])

    def test_an_intermediate_alone_applies_the_list_of_its_root(self):
        self.revoke("root", "intermediate")
        self.write("ca", "intermediate.crt", "root.crl")
        self.start()
        self.assertEqual(self.admitted(), [])

    def test_a_list_in_der_form_applies_and_hides_no_later_one(self):
        self.start()
        self.assertIn("(certificates: 1, revocation lists: 0)", self.log())
        self.append(self.list_revoking("root", "ann", "der")
                    + self.list_revoking("intermediate", "eve", "pem"))
        self.wait_for_log("took up the changed authorities")
        self.assertIn("(certificates: 1, revocation lists: 2)", self.log())
        self.assertEqual(self.admitted(), ["bob"])

    def test_a_list_that_starts_in_the_middle_of_a_line_applies(self):
        self.put("ca", (self.files / "root.crt").read_text().rstrip())
        self.append(self.list_revoking("root", "ann", "pem") + b"# no line break"
                    + self.list_revoking("intermediate", "eve", "pem"))
        self.start()
        self.assertEqual(self.admitted(), ["bob"])

    def test_a_damaged_list_allows_a_start_but_no_reload(self):
        self.append(self.list_revoking("root", "ann", "pem")
                    + self.list_revoking("intermediate", "eve", "der")[:-9])
        self.start()
        self.assertRegex(self.log(), r" W .*damaged revocation list.*openssl crl -in")
        self.assertEqual(self.admitted(), ["bob", "eve"])
        self.put("ca", (self.files / "root.crt").read_text()
                 + (self.files / "root.crl").read_text().replace("BEGIN", "BEG"))
        self.wait_for_log("goes on with the authorities")
        self.assertEqual(self.admitted(), ["bob", "eve"])

    def test_a_list_without_its_last_line_does_not_swallow_the_next_one(self):
        first = self.list_revoking("root", "ann", "pem")
        self.append(first[:first.index(b"-----END")]
                    + self.list_revoking("intermediate", "eve", "pem"))
        self.assertRaisesRegex(Exception, "list that is not whole", self.start)

    def test_roots_that_have_signed_each_other_admit_the_clients_of_both(self):
        self.certify("new")
        self.certify("tim", "new")
        self.write("tim.chain", "tim.crt")
        for name, issuer in (("new", "root"), ("root", "new")):
            self.openssl(f"req -x509 -key {name}.key -subj /CN={name} -CA {issuer}.crt "
                         f"-CAkey {issuer}.key -days 300 -out {name}-crossed.crt")
        self.write("ca", "new-crossed.crt", "root-crossed.crt", "root.crt", "new.crt")
        self.start()
        self.assertEqual(self.admitted(("ann", "tim")), ["ann", "tim"])

    def test_a_revoked_intermediate_that_only_the_client_presents_shuts_it_out(self):
        self.certify("issuing", "intermediate")
        self.certify("tim", "issuing")
        self.write("tim.chain", "tim.crt", "issuing.crt", "intermediate.crt")
        self.write("ca", "root.crt", "issuing.crt")
        self.start()
        self.assertEqual(self.admitted(["ann", "tim"]), ["ann", "tim"])
        self.append(self.list_revoking("root", "intermediate", "pem"))
        self.wait_for_log("took up the changed authorities")
        self.assertEqual(self.admitted(["ann", "tim"]), ["ann"])

    def test_a_list_does_not_apply_to_another_authority_of_the_same_name(self):
        for authority, client in ("first", "tim"), ("second", "tom"):
            self.certify(authority, more="-subj /CN=same")
            self.certify(client, authority, more="-set_serial 2")
        self.revoke("first", "tim")
        self.write("ca", "first.crt", "second.crt", "first.crl")
        self.start()
        self.assertEqual(self.admitted(["tim", "tom"]), ["tom"])
        self.assertNotIn("has not signed it", self.log())
        self.write("ca", "second.crt", "first.crl")
        self.wait_for_log("has not signed it")

    def test_a_root_is_not_looked_up_in_its_own_list(self):
        self.certify("own", more="-set_serial 1")
        self.certify("tim", "own", more="-set_serial 1")
        self.certify("tom", "own")
        self.revoke("own", "tim")
        self.write("ca", "own.crt", "own.crl")
        self.start()
        self.assertEqual(self.admitted(["tim", "tom"]), ["tom"])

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
