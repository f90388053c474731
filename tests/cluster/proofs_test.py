"""Proofs of real clusters, which `steward verify` and the verifier in Python must judge alike."""

import ctypes
import ctypes.util
import hashlib
import json
import re
import secrets
import shutil
import socket
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for

MODULE = Path(__file__).resolve().parents[2] / "verifier" / "steward_proof.py"
sys.path.insert(0, str(MODULE.parent))

from steward_proof import ProofError, SetupError, Verifier  # noqa: E402

NONCE = "7f3a91"
GET = ("GET", "door")
SODIUM = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so")


def sha256(data):
    return hashlib.sha256(data).digest()


def framed(*parts):
    return b"".join(len(part).to_bytes(4) + part for part in parts)


def flipped(data, at):
    changed = bytearray(data)
    changed[at] ^= 1
    return bytes(changed)


def sign(key_file, statement):
    """The public key of this file, and its signature."""
    public, secret, signature = (ctypes.create_string_buffer(size) for size in (32, 64, 64))
    SODIUM.crypto_sign_seed_keypair(public, secret,
                                    bytes.fromhex(json.loads(key_file.read_text())["seed"]))
    SODIUM.crypto_sign_detached(signature, None, statement, ctypes.c_ulonglong(len(statement)), secret)
    return public.raw, signature.raw


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(fields):
    """A protobuf message from its fields by number. Each has a list of numbers or of bytes."""
    return b"".join(varint(number << 3) + varint(value) if isinstance(value, int) else
                    varint(number << 3 | 2) + varint(len(value)) + value
                    for number, values in sorted(fields.items()) for value in values)


def decode(message):
    def take_number():
        nonlocal message
        size = next(at for at, byte in enumerate(message) if byte < 128) + 1
        taken, message = message[:size], message[size:]
        return sum((byte & 127) << 7 * at for at, byte in enumerate(taken))

    fields = {}
    while message:
        tag, value = take_number(), take_number()
        if tag & 7 == 2:
            value, message = message[:value], message[value:]
        fields.setdefault(tag >> 3, []).append(value)
    return fields


class Proof:
    """The parts of a proof, which a test can alter. Nothing here uses the verifier's code."""

    def __init__(self, text, **changed):
        words = text.decode().split()
        self.cluster, self.chain, self.claim = (bytes.fromhex(words[at]) for at in (2, 4, 8))
        self.position = int(words[6])
        self.signatures = [(bytes.fromhex(words[at + 1]), bytes.fromhex(words[at + 2]))
                           for at in range(9, len(words), 3)]
        vars(self).update(changed)

    def text(self):
        lines = ["steward-proof-1", f"cluster {self.cluster.hex()}", f"chain {self.chain.hex()}",
                 f"position {self.position}", f"claim {self.claim.hex()}",
                 *(f"signature {key.hex()} {signature.hex()}" for key, signature in self.signatures)]
        return "\n".join(lines).encode() + b"\n"

    def last_link(self):
        return decode(decode(self.chain)[2][-1])

    def with_last_link(self, link):
        chain = decode(self.chain)
        chain[2][-1] = encode(link)
        self.chain = encode(chain)
        return self

    def end_statement(self):
        end = decode(self.last_link()[2][0])
        state = decode(end[3][0])
        return (framed(b"steward/end of epoch", self.cluster, end.get(1, [b""])[0], end[2][0]) +
                state[1][0].to_bytes(8) + framed(state[2][0]) + end[4][0].to_bytes(4) +
                end.get(5, [b""])[0])

    def signed_by(self, key_files):
        epoch_id = sha256(self.end_statement()) if 2 in decode(self.chain) else b""
        statement = (framed(b"steward/claim", self.cluster, epoch_id) + self.position.to_bytes(8) +
                     sha256(self.claim))
        self.signatures = [sign(file, statement) for file in key_files]
        return self.text()

    def voted_by(self, key_files):
        votes = [sign(file, self.end_statement()) for file in key_files]
        return self.with_last_link(
            self.last_link() | {3: [encode({1: [key], 2: [signature]}) for key, signature in votes]})


def altered(text):
    """Versions of a genuine proof that prove nothing, by name."""
    proof = Proof(text)
    (key, signature), *others = proof.signatures
    order = 2**252 + 27742317777372353535851937790883648493  # of Ed25519's group
    unreduced = (int.from_bytes(signature[32:], "little") + order).to_bytes(32, "little")
    identity = (1).to_bytes(32, "little")
    changes = {
        "cluster": {"cluster": flipped(proof.cluster, 0)},
        "chain cut": {"chain": proof.chain[:-1]},
        "chain altered": {"chain": flipped(proof.chain, -1)},
        "empty link": {"chain": proof.chain + encode({2: [b""]})},
        "later position": {"position": proof.position + 1},
        "position with a zero": {"position": f"0{proof.position}"},
        "position that wraps": {"position": proof.position + 2**64},
        "value": {"claim": proof.claim.replace(b"open", b"shut")},
        "time": {"claim": proof.claim.replace(b"\r\n:", b"\r\n:1")},
        "longer claim": {"claim": proof.claim + b"+OK\r\n"},
        "no signatures": {"signatures": []},
        "signature dropped": {"signatures": others},
        "signature twice": {"signatures": [*proof.signatures, (key, signature)]},
        "one signer for all": {"signatures": [(key, signature)] * max(2, len(proof.signatures))},
        "signature altered": {"signatures": [(key, flipped(signature, 5)), *others]},
        "signature longer": {"signatures": [(key, signature + b"\0"), *others]},
        "signature unreduced": {"signatures": [(key, signature[:32] + unreduced), *others]},
        "key altered": {"signatures": [(flipped(key, 0), signature), *others]},
        "key of small order": {"signatures": [*proof.signatures, (identity, identity + bytes(32))]},
    }
    return {name: Proof(text, **change).text() for name, change in changes.items()} | {
        "empty": b"", "format": text.replace(b"proof-1", b"proof-2"), "cut": text[:-2],
        "half": text[:len(text) // 2], "more": text + b"signature", "twice": text + text,
        "zero byte": text + b"\0", "other blank": text.replace(b"\nclaim", b"\x1cclaim")}


class ProofCase(ClusterCase):
    cluster_type = ChangingCluster
    sites = 1

    def setUp(self):
        self.gateway = self.enterContext(self.redis())
        self.trust_own_files()

    def trust_own_files(self):
        """The verifiers get a folder with copies of the public files, and no secret."""
        self.own = self.directory / f"own-{secrets.token_hex(4)}"
        self.own.mkdir()
        files = [self.cluster.file, self.cluster.keys / "cluster.pub",
                 *self.directory.glob("cluster.chain")]
        self.verifier = Verifier(*(shutil.copy(file, self.own) for file in files))

    def key_file(self, site, server):
        return self.cluster.folder(f"server-{site}-{server}") / "server.key"

    def door_proof(self):
        self.gateway.command("SET", "door", "open")
        return self.gateway.command("PROVE", NONCE, *GET)

    def change_with_both_operators(self, verb, *arguments):
        subprocess.run(self.cluster.command(verb, *arguments, "--no-wait"), capture_output=True,
                       cwd=self.directory, timeout=PATIENCE_S)
        resume = self.cluster.command("cluster resume", client="second")
        shown = subprocess.run(resume, text=True, capture_output=True, timeout=PATIENCE_S).stderr
        self.cluster.follow([*resume, "--approve", re.search(r"--approve (\w+)", shown)[1]])

    def run_verifier(self, proof, *arguments, in_python=False):
        (self.own / "proof").write_bytes(proof)
        program = [sys.executable, "-B", MODULE] if in_python else [self.cluster.steward, "verify"]
        return subprocess.run([*program, "--proof", "proof", "--cluster", "cluster.toml", "--keys", ".",
                               *arguments], cwd=self.own, text=True, errors="replace",
                              capture_output=True, timeout=PATIENCE_S)

    def assert_valid(self, proof, command=GET, reply=b"open", nonce=NONCE):
        proved = self.verifier.verify(proof, nonce, command)
        self.assertEqual(proved.reply, reply)
        done = self.run_verifier(proof, "--nonce", nonce, "--", *command)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        for words in (f"at position {proved.position},", f"signed in epoch {proved.epoch},",
                      *(f"  {signer.name} " for signer in proved.signers)):
            self.assertIn(words, done.stdout)
        return proved

    def assert_invalid(self, proof, reason="", command=GET, nonce=NONCE):
        with self.assertRaisesRegex(ProofError, reason):
            self.verifier.verify(proof, nonce, command, allow_removed=True)
        done = self.run_verifier(proof, "--nonce", nonce, "--", *command)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("proves nothing", done.stderr)

    def assert_only_the_genuine_holds(self, proof, signers):
        self.assertEqual(len(self.assert_valid(proof).signers), signers)
        self.assert_invalid(proof, "another nonce", nonce=NONCE + "0")
        for command in (("GET", "gate"), ("STRLEN", "door"), ("GET", "DOOR"), (*GET, "door")):
            self.assert_invalid(proof, "another command", command)
        for name, text in altered(proof).items():
            with self.subTest(name):
                self.assert_invalid(text)

    def assert_proves(self, reply, *command):
        self.assert_valid(self.gateway.command("PROVE", NONCE, *command), command, reply)

    def assert_refuses(self, error, *words):
        with self.assertRaisesRegex(ReplyError, error):
            self.gateway.command("PROVE", *words)


class Composition:
    """The test that every composition passes. It stops the cluster."""

    signers = 1

    def check_signers(self, proof):
        """A composition may try further sets of signers."""

    def test_only_genuine_proofs_hold_after_the_cluster_has_stopped(self):
        first = self.door_proof()
        self.check_signers(first)
        self.cluster.change("client add", "billing")
        self.cluster.wait_settled(1)
        second = self.door_proof()
        printed = subprocess.run(self.cluster.command("prove", "door", "--nonce", NONCE), check=True,
                                 stdout=subprocess.PIPE, timeout=PATIENCE_S).stdout
        self.cluster.stop()
        self.assert_only_the_genuine_holds(first, self.signers)
        self.assertEqual(self.assert_valid(printed).epoch, 1)
        self.trust_own_files()
        self.assertEqual(self.verifier.newest_epoch, 1)
        self.assertEqual(self.assert_valid(first).epoch, 0)
        self.assert_only_the_genuine_holds(second, self.signers)


class Pbft(Composition, ProofCase):
    local = "pbft"
    signers = 2

    def check_signers(self, proof):
        self.assert_valid(Proof(proof).signed_by([self.key_file(0, 0), self.key_file(0, 3)]))
        client = self.cluster.folder("client-operator") / "client.key"
        self.assert_invalid(Proof(proof).signed_by([self.key_file(0, 0), client]), "is wrong")
        # This copy leaves `faults` to its default, and counts the servers. Nobody opens its ports.
        (self.own / "cluster.toml").write_text(
            f'name = "{self.cluster.name()}"\nwide = "paxos"\nsite_faults = 0\n[[site]]\n'
            'name = "amsterdam"\nprotocol = "pbft"\nservers = 4\nbase_port = 7000\n')
        self.verifier = Verifier(self.own / "cluster.toml", self.own / "cluster.pub")


class Trusted(Composition, ProofCase):
    local = "trusted"
    signers = 2

    def check_signers(self, proof):
        def signed_by(*servers):
            return Proof(proof).signed_by([self.key_file(0, server) for server in servers])

        self.assert_valid(signed_by(3, 5))
        for servers in ((0,), (0, 3), (0, 1, 2), (0, 3, 4)):
            self.assert_invalid(signed_by(*servers), "is wrong")
        self.assert_invalid(signed_by(4), "too few")


class Gateway(ProofCase):
    def test_a_pipeline_is_proved_in_its_order(self):
        replies = self.gateway.pipeline(
            [words for number in range(5)
             for words in (("SET", "count", number), ("PROVE", number, "GET", "count"))])
        proved = [self.assert_valid(proof, ("GET", "count"), b"%d" % number, str(number))
                  for number, proof in enumerate(replies[1::2])]
        positions = [one.position for one in proved]
        self.assertEqual(positions, sorted(set(positions)))

    def test_collections_types_and_missing_keys(self):
        self.gateway.pipeline([("HSET", "h", "a", "1"), ("RPUSH", "l", "x", ""), ("SADD", "s", "m"),
                               ("ZADD", "z", "1.5", "m"), ("XADD", "x", "1-1", "f", "v")])
        self.assert_proves([b"a", b"1"], "hgetall", "h")
        self.assert_proves([b"x", b""], "LRANGE", "l", "0", "-1")
        self.assert_proves([b"m"], "SMEMBERS", "s")
        self.assert_proves([b"m", b"1.5"], "ZRANGE", "z", "0", "-1", "WITHSCORES")
        self.assert_proves([[b"1-1", [b"f", b"v"]]], "XRANGE", "x", "-", "+")
        self.assert_proves(b"hash", "TYPE", "h")
        self.assert_proves(None, "GET", "missing")
        self.assert_proves(-2, "TTL", "missing")
        self.assert_proves([b"1", None], "HMGET", "h", "a", "b")
        self.assert_refuses("^WRONGTYPE", NONCE, "GET", "h")

    def test_the_claim_is_in_resp2_for_a_client_of_resp3(self):
        self.gateway.command("HSET", "roles", "eve", "guest")
        port = str(self.cluster.gateway_ports[0])
        proof = subprocess.run(["redis-cli", "-3", "-h", "127.0.0.1", "-p", port, "PROVE", NONCE,
                                "HGETALL", "roles"], stdout=subprocess.PIPE, check=True,
                               timeout=PATIENCE_S).stdout
        self.assert_valid(proof, ("HGETALL", "roles"), [b"eve", b"guest"])

    def test_a_key_expires_by_agreed_time(self):
        self.gateway.command("SET", "lease", "held", "PX", 1500)
        expiry = self.gateway.command("PEXPIRETIME", "lease")

        def is_gone():
            proved = self.verifier.verify(self.gateway.command("PROVE", NONCE, "GET", "lease"), NONCE,
                                          ("GET", "lease"))
            if proved.time_ms != expiry:
                self.assertEqual(proved.reply, b"held" if proved.time_ms < expiry else None)
            return proved.reply is None

        wait_for("the key has expired", is_gone)
        self.assert_proves(None, "GET", "lease")

    def test_what_cannot_be_proved_is_refused(self):
        self.door_proof()
        for command in ("EVAL return 0", "EVAL_RO return 0", "KEYS *", "SCAN 0", "SRANDMEMBER s",
                        "RANDOMKEY", "SET door shut", "GETDEL door", "BLPOP l 0", "PING",
                        "PROVE n GET door"):
            with self.subTest(command):
                self.assert_refuses("cannot be proved", NONCE, *command.split())
        self.assert_refuses("wrong number of arguments", NONCE, "GET")
        for nonce in ("", "n" * 129):
            self.assert_refuses("a nonce has 1 to 128 bytes", nonce, *GET)
        replies = self.gateway.pipeline([("MULTI",), ("PROVE", NONCE, *GET), ("EXEC",)])
        self.assertIn("inside MULTI is not allowed", str(replies[2][0]))
        nonce = bytes(range(128))
        proof = self.gateway.command("PROVE", nonce, *GET)
        self.assertEqual(self.verifier.verify(proof, nonce, GET).reply, b"open")

    def test_a_claim_has_at_most_one_mebibyte(self):
        value = bytes(range(256)) * 2000
        self.gateway.command("SET", "large", value)
        self.assert_proves([value] * 2, "MGET", "large", "large")
        self.assert_refuses("exceed 1 MiB", NONCE, "MGET", "large", "large", "large")

    def test_a_stored_claim_is_only_a_value(self):
        forged = Proof(self.door_proof()).claim.replace(b"open", b"shut")
        self.gateway.command("SET", "note", forged)
        proof = self.gateway.command("PROVE", NONCE, "GET", "note")
        self.assert_valid(proof, ("GET", "note"), forged)
        self.assert_invalid(proof, "another command")
        self.assert_invalid(Proof(proof, claim=forged).text(), "is wrong")

    def test_a_proof_shows_no_other_key(self):
        self.gateway.command("MSET", "door", "open", "doors", "secret")
        proof = self.gateway.pipeline([("GET", "doors"), ("PROVE", NONCE, *GET), ("GET", "doors")])[1]
        claim = (b"*4\r\n$6\r\n7f3a91\r\n:%d\r\n*2\r\n$3\r\nGET\r\n$4\r\ndoor\r\n$4\r\nopen\r\n" %
                 self.assert_valid(proof).time_ms)
        self.assertEqual(proof, Proof(proof, claim=claim, chain=b"\n\x0fsteward-chain-1").text())

    def test_line_breaks_and_byte_order_marks_do_not_matter(self):
        proof = self.door_proof()
        windows = proof.replace(b"\n", b"\r\n")
        claim = Proof(proof).claim.hex().encode()
        for text in (windows, b"\xef\xbb\xbf" + windows, windows.decode().encode("utf-16"),
                     proof.strip(), proof.replace(b"\n", b"\n\n"), proof.replace(claim, claim.upper())):
            self.assert_valid(text)
        self.assertEqual(self.verifier.verify(proof.decode(), NONCE.encode(), ("get", "door")).reply, b"open")

    def test_a_proof_of_another_cluster(self):
        proof = self.door_proof()
        other = self.directory / "other-keys"
        subprocess.run([self.cluster.steward, "keygen", "--cluster", self.cluster.file, "--out", other],
                       check=True, capture_output=True, timeout=PATIENCE_S)
        public = Path(shutil.copy(other / "cluster.pub", self.own))
        self.verifier = Verifier(self.own / "cluster.toml", public)
        self.assert_invalid(proof, "another cluster")
        cluster_id = bytes.fromhex(json.loads(public.read_text())["cluster_id"])
        self.assert_invalid(Proof(proof, cluster=cluster_id).text(), "is wrong")

    def test_the_module_raises_only_its_own_exception(self):
        proof = self.door_proof()
        texts = [None, 1, [proof], "\udc80", b"\xff\xfe\0", proof + b" " * (8 << 20),
                 Proof(proof, position="9" * 5000).text(), Proof(proof, chain=b"\xff" * 99).text()]
        texts += [proof[:size] for size in range(len(proof) - 1)]
        texts += [flipped(proof, at) for at in range(len(proof) - 1) if proof[at] != ord("\n")]
        # The only server of this cluster can sign any claim.
        start = Proof(proof).claim.removesuffix(b"$4\r\nopen\r\n")
        for reply in (b"*1\r\n" * 100_000, b"*" + b"9" * 18 + b"\r\n", b"$-5\r\n", b"$9\r\nx\r\n", b"",
                      b":1\r\n:1\r\n", b"$%d\r\n%s\r\n" % (1 << 20, bytes(1 << 20))):
            texts.append(Proof(proof, claim=start + reply).signed_by([self.key_file(0, 0)]))
        for text in texts:
            self.assertRaises(ProofError, self.verifier.verify, text, NONCE, GET)
        for command in (None, (), "door"):
            self.assertRaisesRegex(ProofError, "list of words", self.verifier.verify, proof, NONCE, command)

    def test_both_programs_have_the_same_exit_codes(self):
        proof = self.door_proof()

        def check(code, *arguments):
            for in_python in (False, True):
                done = self.run_verifier(proof, *arguments, in_python=in_python)
                self.assertEqual(done.returncode, code, done)
                self.assertNotIn("Traceback", done.stderr)

        check(0, "--nonce", NONCE)
        check(0, "--nonce", NONCE, "door")
        check(1, "--nonce", NONCE, "gate")
        check(1, "--nonce", "other", "--", *GET)
        check(128)
        (self.own / "cluster.chain").write_bytes(b"damaged")
        check(3, "--nonce", NONCE)
        (self.own / "cluster.chain").unlink()
        (self.own / "cluster.pub").write_text("[]")
        check(3, "--nonce", NONCE)
        self.assertRaises(SetupError, Verifier, self.own / "cluster.toml", self.own / "missing")

    def through_proxy(self, lie, *words):
        """What a client gets from a gateway that passes on lie(words) as the reply."""
        def serve():
            with listener.accept()[0] as connection, connection.makefile("rb") as request:
                lines = [request.readline().strip() for _ in range(2 * int(request.readline()[1:]))]
                reply = lie(lines[1::2])
                connection.sendall(b"$%d\r\n%s\r\n" % (len(reply), reply))

        with socket.create_server(("127.0.0.1", 0)) as listener:
            threading.Thread(target=serve, daemon=True).start()
            with Redis("127.0.0.1", listener.getsockname()[1], PATIENCE_S) as client:
                return client.command(*words)

    def test_a_lying_gateway_is_caught(self):
        old = self.door_proof()
        self.gateway.command("MSET", "door", "shut", "gate", "open")
        ask = self.gateway.command
        nonce = secrets.token_hex(3)
        self.assert_valid(self.through_proxy(lambda words: ask(*words), "PROVE", nonce, *GET),
                          reply=b"shut", nonce=nonce)

        def replaced(proof, before, after):
            return Proof(proof, claim=Proof(proof).claim.replace(before, after)).text()

        for reason, lie in (("is wrong", lambda words: replaced(ask(*words), b"shut", b"open")),
                            ("another nonce", lambda words: old),
                            ("is wrong", lambda words: replaced(old, NONCE.encode(), words[1])),
                            ("another command", lambda words: ask(*words[:-1], "gate")),
                            ("not in the format", lambda words: b"open")):
            self.assert_invalid(self.through_proxy(lie, "PROVE", nonce, *GET), reason, nonce=nonce)


class RulesAndAccountability(ProofCase):
    top = ("accountability = true",)

    def test_a_proof_needs_the_right_to_read(self):
        self.assert_valid(self.door_proof())
        self.cluster.set_rule("--user", "ann", "on >secret ~door +get +prove")
        self.gateway.command("AUTH", "ann", "secret")
        self.assert_proves(b"open", *GET)
        self.assert_refuses("^NOPERM", NONCE, "GET", "gate")
        self.assert_refuses("^NOPERM", NONCE, "STRLEN", "door")


class Changes(ProofCase):
    local = "pbft"

    def check_links(self, proof):
        """The last link keeps servers 0 to 3, and two operators have approved it."""
        servers = [self.key_file(0, server) for server in range(4)]
        link = Proof(proof).last_link()
        change, end = decode(link[1][0]), decode(link[2][0])
        self.assert_valid(Proof(proof).voted_by(servers[1:]).text())
        self.assert_invalid(Proof(proof).voted_by(servers[2:]).text(), "too few members")
        for reason, fields in (
                ("too few operators", {1: [encode(change | {2: change[2][:1]})]}),
                ("does not hold", {1: [encode(change | {2: change[2][:1] * 2})]}),
                ("does not hold", {1: [encode(change | {1: [change[1][0] + b"\x10\x09"]})]}),
                ("does not hold", {3: link[3] + link[3][:1]}),
                ("does not lead on", {4: link[4][1:]}),
                ("does not lead on", {2: [encode(end | {4: [8]})]}),
                ("repeated", {2: [link[2][0], encode({3: [encode({1: [1]})]})]})):
            self.assert_invalid(Proof(proof).with_last_link(link | fields).text(), reason)
        chain = decode(Proof(proof).chain)
        for links in ([], chain[2][:-1], chain[2][1:], chain[2][::-1], chain[2] + chain[2][-1:]):
            self.assert_invalid(Proof(proof, chain=encode(chain | {2: links})).text())
        # Steward merges such fields into the genuine link. The module refuses to choose a view.
        for fields in ({2: link[2] * 2}, {9: [1]}):
            self.assertRaises(ProofError, self.verifier.verify,
                              Proof(proof).with_last_link(link | fields).text(), NONCE, GET)
        whole = Proof(proof).chain
        for at in range(0, len(whole), 7):
            self.assertRaises(ProofError, self.verifier.verify,
                              Proof(proof, chain=flipped(whole, at)).text(), NONCE, GET)
        start = decode(end[3][0])[1][0]
        self.assert_invalid(Proof(proof, position=start - 1).signed_by(servers), "before its epoch")
        other_end = encode(end | {3: [encode({1: [start], 2: [bytes(32)]})]})
        fork = Proof(proof).with_last_link(link | {2: [other_end]}).voted_by(servers)
        self.assert_invalid(fork.signed_by(servers), "not the one in your chain file")

    def test_proofs_through_changes_of_the_configuration(self):
        first = self.door_proof()
        self.cluster.change("client add", "second", "--operator")
        self.cluster.change("cluster set", "operators_needed=2")
        self.change_with_both_operators("cluster set", "timeouts.view_change=3s")
        self.cluster.wait_settled(3)
        proof = self.door_proof()
        self.cluster.stop()
        self.assertEqual(self.assert_valid(proof).epoch, 3)
        self.trust_own_files()
        self.assert_valid(first)
        self.check_links(proof)


class ReplacedSigner(ProofCase):
    local = "pbft"

    def test_a_removed_server_no_longer_counts(self):
        old = self.door_proof()
        removed = self.assert_valid(old).signers[0].server
        others = [self.key_file(0, server) for server in range(4) if server != removed]
        self.cluster.change("cluster replace-server", "--site", "0", "--server", str(removed),
                            "--address", new_address())
        self.cluster.wait_settled(1)
        new = self.door_proof()
        self.cluster.stop()
        thieves = [self.key_file(0, removed), others[0]]
        late = Proof(old, position=Proof(new).position).signed_by(thieves)
        self.assert_valid(late)  # Without a chain file, nobody can know that its epoch has ended.
        self.trust_own_files()
        self.assert_invalid(late, "after the end of its epoch")
        self.assert_valid(new)
        self.assert_valid(Proof(old).signed_by(others[:2]))
        self.assert_invalid(Proof(new).signed_by(thieves), "is wrong")
        # With two that remain, each of these makes a quorum of only one of the two epochs.
        for third in (thieves[0], next(self.cluster.keys.glob("joined-*/server.key"))):
            self.assert_invalid(Proof(new).voted_by([*others[:2], third]).text(), "too few members")
        self.assertRaisesRegex(ProofError, "since been removed", self.verifier.verify, old, NONCE, GET)
        self.assertTrue(self.verifier.verify(old, NONCE, GET, allow_removed=True).rests_on_removed)
        for in_python in (False, True):
            done = self.run_verifier(old, "--nonce", NONCE, "door", in_python=in_python)
            self.assertEqual(done.returncode, 0, done)
            self.assertIn("have since been removed", done.stderr)


if __name__ == "__main__":
    unittest.main()
