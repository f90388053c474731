"""Proofs under the compositions that proofs_test.py leaves out."""

import subprocess
import unittest

from cluster_case import PATIENCE_S
from proofs_test import GET, NONCE, Composition, Proof, ProofCase, decode, encode


class Single(Composition, ProofCase):
    pass


class Paxos(Composition, ProofCase):
    local = "paxos"


class WidePaxos(Composition, ProofCase):
    local = "pbft+paxos+single"
    sites = 3
    signers = 2

    def check_signers(self, proof):
        self.assert_invalid(Proof(proof).signed_by([self.key_file(0, 0)]), "too few")
        # The weakest site decides who can make a proof.
        self.assert_valid(Proof(proof).signed_by([self.key_file(1, 2)]))


class Steward(Composition, ProofCase):
    wide = "steward"
    local = "pbft"
    sites = 3
    signers = 2

    def check_signers(self, proof):
        one_of_each = [self.key_file(site, 0) for site in range(3)]
        self.assert_invalid(Proof(proof).signed_by(one_of_each), "too few")


class WidePbft(Composition, ProofCase):
    wide = "pbft"
    local = "pbft"
    sites = 4
    top = ("cross_site_answers = true",)
    signers = 4

    def check_signers(self, proof):
        whole_site = [self.key_file(1, server) for server in range(4)]
        self.assert_invalid(Proof(proof).signed_by(whole_site), "too few")
        self.assert_invalid(Proof(proof).signed_by([self.key_file(0, 0), *whole_site]), "too few")
        two_sites = [self.key_file(site, server) for site in (0, 3) for server in (1, 2)]
        self.assert_valid(Proof(proof).signed_by(two_sites))


class WidePbftWithOwnSiteOnly(ProofCase):
    wide = "pbft"
    sites = 4

    def test_the_gateway_refuses_and_the_command_asks_enough_sites(self):
        self.gateway.command("SET", "door", "open")
        self.assert_refuses("set cross_site_answers", NONCE, *GET)
        proof = subprocess.run(self.cluster.command("prove", "door", "--nonce", NONCE), check=True,
                               stdout=subprocess.PIPE, timeout=PATIENCE_S).stdout
        self.assert_only_the_genuine_holds(proof, 2)


class FoundedWithTwoOperators(ProofCase):
    """Only cluster.pub says how many operators the first link needs."""

    @classmethod
    def start(cls):
        cls.cluster.keys = cls.directory / "joint-keys"
        cls.cluster.make_keys("--operator", "second", "--operators-needed", "2")
        cls.cluster.needs_founding = False
        cls.cluster.start()
        with subprocess.Popen(cls.cluster.command("cluster found", "--timeout", str(PATIENCE_S),
                                                  client="second"), stdout=subprocess.DEVNULL):
            cls.cluster.found()

    def test_the_first_link_needs_both(self):
        self.change_with_both_operators("cluster set", "timeouts.view_change=3s")
        self.cluster.wait_settled(1)
        proof = self.door_proof()
        self.assertEqual(self.assert_valid(proof).epoch, 1)
        link = Proof(proof).last_link()
        change = decode(link[1][0])
        link[1] = [encode(change | {2: change[2][:1]})]
        self.assert_invalid(Proof(proof).with_last_link(link).text(), "too few operators")


if __name__ == "__main__":
    unittest.main()
