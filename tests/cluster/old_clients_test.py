"""A change names the clients of earlier releases that it would leave behind."""

import socket
import ssl
import subprocess
import unittest

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase, wait_for
from flood import frame, query

REPLACE = ("cluster replace-server", "--site=0", "--server=3")
LONG_HOST = "a" * 63 + ".invalid"  # Only dry runs name it, so nobody looks it up.


class OldClients(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1

    def add_client(self, name: str) -> ssl.SSLContext:
        key, certificate = self.directory / "old.key", self.directory / "old.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", key,
                        "-out", certificate, "-subj", "/CN=steward", "-set_serial", "1"],
                       check=True, capture_output=True, timeout=PATIENCE_S)
        public = subprocess.run(["openssl", "pkey", "-in", key, "-pubout", "-outform", "DER"],
                                check=True, capture_output=True, timeout=PATIENCE_S).stdout[-32:]
        self.cluster.wait_settled(self.cluster.ask("client add", name, "--public-key",
                                                   public.hex())["epoch"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.set_alpn_protocols(["steward/1"])
        context.load_cert_chain(certificate, key)
        return context

    def read_without_probe(self, context: ssl.SSLContext, server: int) -> None:
        """It does what a client of release 0.2 does, and stays connected."""
        address = ("127.0.0.1", self.cluster.server_ports[0, server])
        tls = self.enterContext(context.wrap_socket(socket.create_connection(address, PATIENCE_S)))
        self.assertEqual(tls.recv(4), frame(b""))
        tls.sendall(frame(query(2, b"key")))
        self.assertTrue(tls.recv(1))

    def test_a_change_of_members_warns_of_those_that_a_correct_server_reports(self) -> None:
        cluster = self.cluster
        context = self.add_client("ancient")
        wait_for("the gateway listens", lambda: self.listens(cluster.gateway_ports[0]))
        with self.redis() as redis:
            redis.command("SET", "key", "value")
        self.read_without_probe(context, 0)
        self.assertEqual(cluster.ask(*REPLACE, "--dry-run")["old_clients"], [])
        self.read_without_probe(context, 1)
        self.assertEqual(cluster.ask(*REPLACE, "--dry-run")["old_clients"], ["ancient"])
        self.assertEqual(cluster.ask("client add", "other", "--dry-run")["old_clients"], [])
        said = cluster.change(*REPLACE, "--address", new_address())
        self.assertRegex(said, "warning: these clients run release 0.1 or 0.2 .*: ancient\n")
        self.assertIn("is in force", said)


class LongHosts(ClusterCase):
    cluster_type = ChangingCluster
    sites = 1
    keygen = ("--rules=7",)

    def test_the_first_one_needs_version_8_and_consent(self) -> None:
        cluster = self.cluster
        move = ("cluster move-server", "--site=0", "--server=0", "--dry-run", "--address")
        change = (*move, f"{LONG_HOST}:7000")
        self.assertEqual(cluster.ask(*move, "a" * 64 + ":7000")["state"], "dry run")
        self.assertIn("needs cluster version 8",
                      cluster.ask(*change, "--allow-long-hosts", code=3)["error"])
        cluster.rules("--raise")
        self.assertRegex(cluster.ask(*change, code=3)["error"], "release 0.3.*--allow-long-hosts")
        self.assertEqual(cluster.ask(*change, "--allow-long-hosts")["state"], "dry run")
        self.assertIn("at most 253 characters",
                      cluster.ask(*move, "a." * 126 + "aa:7000", code=3)["error"])


if __name__ == "__main__":
    unittest.main()
