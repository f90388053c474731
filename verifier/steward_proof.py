"""Checks the proofs of a Steward cluster offline (docs/proofs.md).

    verifier = Verifier("cluster.toml", "cluster.pub", "cluster.chain")
    nonce = secrets.token_hex(16)
    proof = gateway.execute_command("PROVE", nonce, "GET", "door:eve")
    print(verifier.verify(proof, nonce, ["GET", "door:eve"]).reply)

As a program, it works like `steward verify --proof`. It needs Python 3.11 and libsodium, and shares
no code with Steward. It follows docs/protocols/proofs.md. You may copy this file into your own
program under the Apache License 2.0.
"""

import argparse
import binascii
import codecs
import ctypes
import ctypes.util
import functools
import hashlib
import json
import os
import re
import sys
import tomllib
from collections.abc import Container, Iterable, Iterator, Sequence, Set
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NoReturn, TypeAlias

__all__ = ["ProofError", "Proved", "Reply", "SetupError", "Signer", "Verifier"]

Reply: TypeAlias = "bytes | int | None | list[Reply]"
_FileName: TypeAlias = str | os.PathLike[str]

_MAX_PROOF_BYTES = 8 << 20
_MAX_CLAIM_BYTES = 1 << 20
_MAX_CHANGE_BYTES = 512 << 10
_MAX_OWN_FILE_BYTES = 256 << 20
_MAX_NESTING = 16
_KEY_FORMATS = {f"steward cluster keys {number}": number for number in range(2, 7)}
_ROLE_OPERATOR = 2
_RULES_OF_A_LINK = 7  # Every link has this number, whatever the cluster version is.
_REMOVED = ("servers that have signed this proof have since been removed, or are fewer than the "
            "cluster now requires, and whoever has their keys could have made it")


class ProofError(Exception):
    """Nothing has been proved. The message gives the reason."""


class SetupError(ProofError):
    """One of your own files is unusable, or libsodium is missing."""


@dataclass(frozen=True)
class Signer:
    site: str
    server: int  # its number in the site, in the epoch of the proof
    key: bytes

    @property
    def name(self) -> str:
        return f"{self.site}-{_sha256(self.key)[:4].hex()}"


@dataclass(frozen=True)
class Proved:
    command: tuple[bytes, ...]
    reply: Reply  # as in RESP2, with bytes for both kinds of string and None for both kinds of nil
    position: int
    time_ms: int  # agreed time since 1970, or 0 if the cluster had none yet
    epoch: int
    signers: tuple[Signer, ...]
    rests_on_removed: bool


def _require(condition: object, reason: str) -> None:
    if not condition:
        raise ProofError(reason)


@contextmanager
def _parsing(what: str) -> Iterator[None]:
    """Translates what the parsers of the standard library raise, and a missing or mistyped entry."""
    try:
        yield
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError) as error:
        raise ProofError(f"{what} is malformed") from error


# Signatures and the statements that they cover.

@functools.cache
def _sodium() -> ctypes.CDLL:
    try:
        library = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so")
    except OSError as error:
        raise SetupError("libsodium cannot be loaded: install it") from error
    if library.sodium_init() < 0:
        raise SetupError("libsodium cannot be initialized")
    library.crypto_sign_verify_detached.argtypes = [
        ctypes.c_char_p, ctypes.c_char_p, ctypes.c_ulonglong, ctypes.c_char_p]
    return library


def _is_signed(key: bytes, statement: bytes, signature: bytes) -> bool:
    if len(key) != 32 or len(signature) != 64:
        return False
    return bool(_sodium().crypto_sign_verify_detached(signature, statement, len(statement), key) == 0)


def _sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def _framed(*fields: bytes) -> bytes:
    return b"".join(len(field).to_bytes(4) + field for field in fields)


# Protocol buffers.

def _varint(data: bytes, at: int) -> tuple[int, int]:
    value = 0
    for index, byte in enumerate(data[at:at + 10]):
        value |= (byte & 0x7f) << (7 * index)
        if byte < 0x80 and value < 1 << 64:
            return value, at + index + 1
        _require(byte >= 0x80, "a number is too large")
    raise ProofError("a number is incomplete")


class _Message:
    """One level of a message. `layout` has a letter for each field, from number 1 on: v for a varint,
    f for a fixed64, b for bytes or a message, and r for repeated ones.

    Other readers skip an unknown field, and merge or replace one that occurs twice. This one refuses
    both, so it never accepts a message of which another reader has a different view."""

    _WIRE_TYPES = {"v": 0, "f": 1, "b": 2, "r": 2}

    def __init__(self, data: bytes, layout: str) -> None:
        self._numbers: dict[int, int] = {}
        self._lists: dict[int, list[bytes]] = {}
        at = 0
        while at < len(data):
            tag, at = _varint(data, at)
            field = tag >> 3
            kind = layout[field - 1] if 1 <= field <= len(layout) else ""
            _require(self._WIRE_TYPES.get(kind) == tag & 7, "a field is unknown")
            _require(kind == "r" or (field not in self._numbers and field not in self._lists),
                     "a field is repeated")
            if kind == "v":
                self._numbers[field], at = _varint(data, at)
                continue
            size, at = (8, at) if kind == "f" else _varint(data, at)
            _require(size <= len(data) - at, "a field is incomplete")
            if kind == "f":
                self._numbers[field] = int.from_bytes(data[at:at + size], "little")
            else:
                self._lists.setdefault(field, []).append(data[at:at + size])
            at += size

    def number(self, field: int, bits: int = 64) -> int:
        value = self._numbers.get(field, 0)
        _require(value < 1 << bits, "a number is too large")
        return value

    def one(self, field: int) -> bytes:
        return self._lists.get(field, [b""])[0]

    def each(self, field: int) -> list[bytes]:
        return self._lists.get(field, [])


# Configurations and their quorums.

@dataclass(frozen=True)
class _Group:
    """The servers of a site, its executors, or the sites of a cluster."""

    size: int
    faults: int
    is_byzantine: bool

    def __post_init__(self) -> None:
        _require(type(self.faults) is int and
                 0 <= self.faults * (2 if self.is_byzantine else 1) < self.size,
                 "a configuration tolerates an impossible number of faults")

    @property
    def quorum(self) -> int:
        return (self.size + self.faults + 2) // 2 if self.is_byzantine else self.size // 2 + 1

    @property
    def one_correct(self) -> int:
        return self.faults + 1 if self.is_byzantine else 1


@dataclass(frozen=True)
class _Site:
    name: str
    members: tuple[bytes, ...]
    voters: frozenset[bytes]
    voting: _Group
    holders: frozenset[bytes]  # of the state: the executors if there are any, or else the voters
    holding: _Group

    def includes_correct(self, keys: Set[bytes]) -> bool:
        return len(self.holders & keys) >= self.holding.one_correct

    def is_quorum_with_state(self, keys: Set[bytes]) -> bool:
        return len(self.voters & keys) >= self.voting.quorum and self.includes_correct(keys)


@dataclass(frozen=True)
class _Epoch:
    name: str
    sites: tuple[_Site, ...]
    wide: _Group
    operators: frozenset[bytes]
    operators_needed: int
    id: bytes = b""
    start: int = 0  # the position of its initial state

    @property
    def members(self) -> frozenset[bytes]:
        return frozenset(key for site in self.sites for key in site.members)

    def includes_correct(self, keys: Set[bytes]) -> bool:
        return sum(site.includes_correct(keys) for site in self.sites) >= self.wide.one_correct

    def is_quorum_with_state(self, keys: Set[bytes]) -> bool:
        return sum(site.is_quorum_with_state(keys) for site in self.sites) >= self.wide.quorum


def _count(listed: Any) -> Any:
    """A cluster file has either the addresses of servers, or their number."""
    return len(listed) if isinstance(listed, list) else listed


def _read_site(table: dict[str, Any], servers: list[bytes], executors: list[bytes]) -> _Site:
    protocol = table["protocol"]
    _require(protocol in ("single", "paxos", "pbft", "trusted"), "a site's protocol is unknown")
    _require(re.fullmatch(r"[!-~]+", table["name"]), "a site's name is no plain name")
    _require(_count(table["servers"]) == len(servers) and
             _count(table.get("executors", 0)) == len(executors) and
             bool(executors) == (protocol == "trusted"),
             "the keys of a site are for another number of servers")
    voting = _Group(len(servers), table.get("faults", 0 if protocol == "single" else 1),
                    protocol == "pbft")
    holding = voting
    if executors:
        holding = _Group(len(executors), table.get("executor_faults", (len(executors) - 1) // 2), True)
    return _Site(table["name"], (*servers, *executors), frozenset(servers), voting,
                 frozenset(executors or servers), holding)


def _read_epoch(cluster_file: bytes, keys: list[tuple[list[bytes], list[bytes]]],
                operators: Iterable[bytes], operators_needed: int) -> _Epoch:
    """`keys` has those of the servers and of the executors of each site."""
    with _parsing("the cluster file"):
        table = tomllib.loads(cluster_file.decode())
        _require(table["wide"] in ("paxos", "pbft", "steward"), "the wide protocol is unknown")
        _require(len(table["site"]) == len(keys), "the keys are for another number of sites")
        sites = tuple(_read_site(site, *of_site) for site, of_site in zip(table["site"], keys))
        wide = _Group(len(sites), table["site_faults"], table["wide"] == "pbft")
        epoch = _Epoch(table["name"], sites, wide, frozenset(operators), max(operators_needed, 1))
    _require(len(epoch.members) == sum(len(site.members) for site in sites),
             "two servers have the same key")
    return epoch


def _read_first_epoch(cluster_file: bytes, public_keys: bytes) -> tuple[bytes, _Epoch]:
    """It also returns the id of the cluster."""
    with _parsing("cluster.pub"):
        listed = json.loads(public_keys)
        version = _KEY_FORMATS.get(listed["format"], 0)
        _require(version, "cluster.pub has an unknown format")
        keys = [([bytes.fromhex(key) for key in site["servers"]],
                 [bytes.fromhex(key) for key in site.get("executors", [])])
                for site in listed["sites"]]
        operators = [bytes.fromhex(client["key"]) for client in listed["clients"]
                     if client.get("operator") is True]
        needed = listed["operators_needed"] if version >= 6 else 1
        epoch = _read_epoch(cluster_file, keys, operators, needed)
        _require(listed["cluster"] == epoch.name, "the keys are those of another cluster")
        return bytes.fromhex(listed["cluster_id"]), epoch


# The chain of configurations. The messages are those of wire/epoch.proto.

def _read_configuration(encoded: bytes) -> _Epoch:
    listed = _Message(encoded, "brrv")
    sites = [_Message(site, "bbrr") for site in listed.each(2)]
    clients = [_Message(client, "bbv") for client in listed.each(3)]
    operators = [client.one(2) for client in clients if client.number(3, 31) == _ROLE_OPERATOR]
    return _read_epoch(listed.one(1), [(site.each(3), site.each(4)) for site in sites], operators,
                       listed.number(4, 32))


def _signers_of(signatures: list[bytes], statement: bytes, allowed: Container[bytes]) -> set[bytes]:
    signers: set[bytes] = set()
    for encoded in signatures:
        signed = _Message(encoded, "bb")
        key = signed.one(1)
        _require(key in allowed and key not in signers and _is_signed(key, statement, signed.one(2)),
                 "a change carries a signature that does not hold")
        signers.add(key)
    return signers


def _digest_of_tickets(tickets: list[bytes]) -> bytes:
    digest = hashlib.sha256()
    for encoded in tickets:
        ticket = _Message(encoded, "bff")
        digest.update(_framed(ticket.one(1)) + ticket.number(2).to_bytes(8) +
                      ticket.number(3).to_bytes(8))
    return digest.digest() if tickets else b""


def _follow(cluster_id: bytes, now: _Epoch, encoded_link: bytes) -> _Epoch:
    link = _Message(encoded_link, "bbrr")
    signed_change = _Message(link.one(1), "br")
    encoded = signed_change.one(1)
    _require(len(encoded) <= _MAX_CHANGE_BYTES, "a change is too large")
    digest = _sha256(encoded)
    # The change is parsed only once it is known to be that of the operators.
    operators = _signers_of(signed_change.each(2), _framed(b"steward/change", cluster_id) + digest,
                            now.operators)
    _require(len(operators) >= now.operators_needed, "too few operators have signed a change")
    change = _Message(encoded, "bvbr")
    end = _Message(link.one(2), "bbbvb")
    state = _Message(end.one(3), "vb")
    _require(change.one(1) == end.one(1) == now.id and end.one(2) == digest and
             state.number(1) > now.start and len(state.one(2)) == 32 and
             end.number(4) == _RULES_OF_A_LINK and end.one(5) == _digest_of_tickets(link.each(4)),
             "a link does not lead on from the epoch before it")
    following = _read_configuration(change.one(3))
    statement = (_framed(b"steward/end of epoch", cluster_id, now.id, digest) +
                 state.number(1).to_bytes(8) + _framed(state.one(2)) +
                 _RULES_OF_A_LINK.to_bytes(4) + end.one(5))
    voters = _signers_of(link.each(3), statement, now.members | following.members)
    _require(now.is_quorum_with_state(voters) and following.is_quorum_with_state(voters),
             "too few members have signed a change")
    return replace(following, id=_sha256(statement), start=state.number(1))


def _extended(cluster_id: bytes, epochs: Sequence[_Epoch], chain_file: bytes) -> tuple[_Epoch, ...]:
    chain = _Message(chain_file, "br")
    _require(chain.one(1) == b"steward-chain-1", "it is not in the format steward-chain-1")
    longer = list(epochs)
    for link in chain.each(2)[len(epochs) - 1:]:
        longer.append(_follow(cluster_id, longer[-1], link))
    return tuple(longer)


# The text of a proof, and its claim.

def _without_mark(text: bytes) -> bytes:
    """Editors and shells on Windows add a byte order mark, and some write UTF-16."""
    if text.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        is_wider = text.startswith(codecs.BOM_UTF32_LE)
        return text.decode("utf-32" if is_wider else "utf-16").encode()
    return text.removeprefix(codecs.BOM_UTF8)


@dataclass(frozen=True)
class _Proof:
    cluster_id: bytes
    chain: bytes
    position: int
    claim: bytes
    signatures: dict[bytes, bytes]


def _read_proof(text: object) -> _Proof:
    # A gateway may answer with a value of any type.
    if not isinstance(text, (bytes, str)):
        raise ProofError("it is no text")
    _require(len(text) <= _MAX_PROOF_BYTES, "it is too large")
    with _parsing("its text"):
        words = _without_mark(_as_bytes(text)).split()
        _require(words[:1] == [b"steward-proof-1"], "it is not in the format steward-proof-1")
        _require(words[1:9:2] == [b"cluster", b"chain", b"position", b"claim"] and
                 re.fullmatch(rb"0|[1-9][0-9]{0,19}", words[6]) and int(words[6]) < 1 << 64 and
                 len(words[8]) <= 2 * _MAX_CLAIM_BYTES,
                 "its cluster, chain, position or claim is missing or malformed")
        signatures: dict[bytes, bytes] = {}
        for at in range(9, len(words), 3):
            key = binascii.unhexlify(words[at + 1])
            _require(words[at] == b"signature" and key not in signatures,
                     "one of its signatures is malformed or repeated")
            signatures[key] = binascii.unhexlify(words[at + 2])
        return _Proof(binascii.unhexlify(words[2]), binascii.unhexlify(words[4]), int(words[6]),
                      binascii.unhexlify(words[8]), signatures)


def _read_value(data: bytes, at: int, depth: int) -> tuple[Reply, int]:
    """It reads RESP2, and also returns where the next value begins."""
    end = data.index(b"\r\n", at)
    kind, line, at = data[at:at + 1], data[at + 1:end], end + 2
    if kind == b"+":
        return line, at
    _require(kind in (b":", b"$", b"*") and re.fullmatch(rb"-?[0-9]{1,19}", line),
             "its claim is malformed")
    number = int(line)
    if kind == b":":
        return number, at
    if number == -1:
        return None, at
    _require(number >= 0 and depth < _MAX_NESTING, "its claim is malformed")
    if kind == b"$":
        _require(data[at + number:at + number + 2] == b"\r\n", "its claim is malformed")
        return data[at:at + number], at + number + 2
    values: list[Reply] = []
    for _ in range(number):
        value, at = _read_value(data, at, depth + 1)
        values.append(value)
    return values, at


def _read_claim(claim: bytes) -> tuple[bytes, int, tuple[bytes, ...], Reply]:
    with _parsing("its claim"):
        parts, end = _read_value(claim, 0, 0)
    if end == len(claim) and isinstance(parts, list) and len(parts) == 4:
        nonce, time_ms, words, reply = parts
        if isinstance(nonce, bytes) and isinstance(time_ms, int) and isinstance(words, list):
            command = tuple(word for word in words if isinstance(word, bytes))
            if len(command) == len(words):
                return nonce, time_ms, command, reply
    raise ProofError("its claim is malformed")


def _as_bytes(word: bytes | str | int) -> bytes:
    return word if isinstance(word, bytes) else str(word).encode()


def _read_file(path: _FileName, limit: int = _MAX_OWN_FILE_BYTES) -> bytes:
    try:
        with open(path, "rb") as file:
            content = file.read(limit + 1)
    except OSError as error:
        raise SetupError(f"cannot read {path}: {error.strerror}") from error
    if len(content) > limit:
        raise SetupError(f"{path} is too large")
    return content


class Verifier:
    """It reads your own copies of the cluster's public files once, and trusts nothing else. It never
    changes afterwards, so threads may share it."""

    def __init__(self, cluster_file: _FileName, public_keys: _FileName, *chain_files: _FileName) -> None:
        """`cluster_file` is the one with which the cluster was founded, and `public_keys` is its
        cluster.pub. Only a chain file tells it which servers have been removed. It raises SetupError."""
        _sodium()
        what = f"{cluster_file} with {public_keys}"
        try:
            with _parsing("the text"):
                texts = [_without_mark(_read_file(path)) for path in (cluster_file, public_keys)]
            self._cluster_id, first = _read_first_epoch(*texts)
            self._known: tuple[_Epoch, ...] = (first,)
            for path in chain_files:
                what = os.fspath(path)
                if content := _read_file(path):
                    self._known = _extended(self._cluster_id, self._known, content)
        except SetupError:
            raise
        except ProofError as error:
            raise SetupError(f"{what} is unusable, because {error}") from error
        self.cluster = first.name
        self.newest_epoch = len(self._known) - 1  # in your chain files

    def verify(self, proof: bytes | str, nonce: bytes | str, command: Sequence[bytes | str | int], *,
               allow_removed: bool = False) -> Proved:
        """It returns what `proof` shows, and raises only ProofError whatever `proof` is. `command` has
        the words that followed the nonce in PROVE. Set `allow_removed` only if you
        know that the proof is older than the removal of its signers."""
        _require(command and not isinstance(command, (bytes, str)),
                 'the expected command must be a list of words, such as ["GET", "key"]')
        proved = self._check(proof, _as_bytes(nonce), tuple(map(_as_bytes, command)))
        _require(allow_removed or not proved.rests_on_removed, _REMOVED)
        return proved

    def _check(self, text: bytes | str, nonce: bytes, expected: tuple[bytes, ...] | None) -> Proved:
        proof = _read_proof(text)
        _require(proof.cluster_id == self._cluster_id, "it is of another cluster")
        try:
            epochs = _extended(self._cluster_id, self._known[:1], proof.chain)
        except ProofError as error:
            raise ProofError(f"its chain of configurations is not that of this cluster: {error}") from error
        epoch, number = epochs[-1], len(epochs) - 1
        signers = self._check_signers(proof, epoch)
        self._check_position(epochs, proof.position)
        claimed_nonce, time_ms, command, reply = _read_claim(proof.claim)
        _require(claimed_nonce == nonce, "it has another nonce, so it may be an old one")
        if expected and not (command and command[0].lower() == expected[0].lower() and
                             command[1:] == expected[1:]):
            raise ProofError(f"it is about another command: {_words_text(command)[:200]}")
        remaining = self._known[-1].members.intersection(proof.signatures)
        rests_on_removed = number < self.newest_epoch and not (
            epoch.includes_correct(remaining) and self._known[-1].includes_correct(remaining))
        return Proved(command, reply, proof.position, time_ms, number, signers, rests_on_removed)

    def _check_signers(self, proof: _Proof, epoch: _Epoch) -> tuple[Signer, ...]:
        statement = (_framed(b"steward/claim", self._cluster_id, epoch.id) +
                     proof.position.to_bytes(8) + _sha256(proof.claim))
        for key, signature in proof.signatures.items():
            _require(any(key in site.holders for site in epoch.sites) and
                     _is_signed(key, statement, signature), "one of its signatures is wrong")
        _require(epoch.includes_correct(set(proof.signatures)), "too few servers have signed it")
        return tuple(Signer(site.name, number, key) for site in epoch.sites
                     for number, key in enumerate(site.members) if key in proof.signatures)

    def _check_position(self, epochs: Sequence[_Epoch], position: int) -> None:
        number = len(epochs) - 1
        common = min(number, self.newest_epoch)
        _require(epochs[common].id == self._known[common].id,
                 f"its epoch {common} is not the one in your chain file")
        _require(position >= epochs[-1].start, f"its position is before its epoch {number}")
        _require(number >= self.newest_epoch or position <= self._known[number + 1].start,
                 f"its position is after the end of its epoch {number}")


# The command line.

def _value_text(value: Reply) -> str:
    """The text has only printable ASCII, so a value cannot control the terminal."""
    if isinstance(value, list):
        return "[" + ", ".join(map(_value_text, value)) + "]"
    if isinstance(value, bytes):
        return repr(value)[1:]
    return "(nil)" if value is None else str(value)


def _words_text(words: Iterable[bytes]) -> str:
    return " ".join(map(_value_text, words))


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        self.exit(128, f"{self.prog}: {message}\n")


def _parse_arguments() -> argparse.Namespace:
    parser = _Parser(allow_abbrev=False, description=(
        "Check the output of `steward prove` or PROVE against your own cluster file and cluster.pub. "
        "The exit code is 0 if the proof is valid, 1 if it proves nothing, and 3 if a file is missing "
        "or unusable."))
    parser.add_argument("--proof", required=True, help="the file with the proof")
    parser.add_argument("--nonce", required=True, help="the nonce that you have chosen for it")
    parser.add_argument("--cluster", default=os.environ.get("STEWARD_CLUSTER", "/etc/steward/cluster.toml"),
                        help="the cluster file; a chain file beside it is read too (STEWARD_CLUSTER)")
    parser.add_argument("--keys", default=os.environ.get("STEWARD_KEYS"),
                        help="the folder with cluster.pub, and perhaps cluster.chain (STEWARD_KEYS)")
    parser.add_argument("--client", default=os.environ.get("STEWARD_CLIENT", "operator"),
                        help="the client whose folder within --keys may have cluster.chain")
    parser.add_argument("read", nargs="*", help="the key or the command that it must be about")
    return parser.parse_args()


def _load(options: argparse.Namespace) -> Verifier:
    if not options.keys:
        raise SetupError("--proof needs your own copy of cluster.pub: give --keys")
    keys = Path(options.keys)
    folders = [keys, keys / f"client-{options.client}"]
    folder = next((one for one in folders if os.path.exists(one / "client.key")), keys)
    chains = [options.cluster.removesuffix(".toml") + ".chain", folder / "cluster.chain"]
    return Verifier(options.cluster, keys / "cluster.pub", *filter(os.path.lexists, chains))


def main() -> int:
    options = _parse_arguments()
    read = tuple(map(os.fsencode, options.read))
    try:
        verifier = _load(options)
        proved = verifier._check(_read_file(options.proof, _MAX_PROOF_BYTES), os.fsencode(options.nonce),
                                 (b"GET", *read) if len(read) == 1 else read or None)
    except SetupError as error:
        print(f"steward_proof: {error}", file=sys.stderr)
        return 3
    except ProofError as error:
        print(f"steward_proof: {options.proof} proves nothing, because {error}", file=sys.stderr)
        return 1
    print(f"The proof is valid for cluster '{verifier.cluster}'.\n"
          f"  command: {_words_text(proved.command)}\n  reply:   {_value_text(proved.reply)}\n"
          f"A correct server gave this reply at position {proved.position}, after the nonce was chosen.\n"
          f"It was signed in epoch {proved.epoch}, and the newest epoch in your chain file is "
          f"{verifier.newest_epoch}. The signers are:")
    for signer in proved.signers:
        print(f"  {signer.name}")
    if proved.rests_on_removed:
        print(f"warning: {_REMOVED}: trust it only if you know that it is older than that change",
              file=sys.stderr)
    return 0


if __name__ == "__main__":
    sys.exit(main())
