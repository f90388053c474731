"""A client that writes its own requests, so that only the servers check them. The field numbers are
those of kv.proto, access.proto and messages.proto."""

import io
import os
import subprocess
import time
from collections import defaultdict

from cluster_case import ReplyError

CHANNEL, PATTERN, PREFIX, AWAITED_KEY = range(4)


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def read_varint(stream):
    byte, = stream.read(1)
    return byte if byte < 128 else byte & 127 | read_varint(stream) << 7


def encode(fields):
    """A message is a dictionary by field number, and a repeated field is a list."""
    out = b""
    for number, values in fields.items():
        for value in values if isinstance(values, list) else [values]:
            if isinstance(value, int):
                out += varint(number << 3) + varint(value)
                continue
            data = encode(value) if isinstance(value, dict) else os.fsencode(value)
            out += varint(number << 3 | 2) + varint(len(data)) + data
    return out


def decode(data):
    """Returns the list of values for each field number."""
    fields, stream = defaultdict(list), io.BytesIO(data)
    while stream.tell() < len(data):
        tag, number = read_varint(stream), read_varint(stream)
        fields[tag >> 3].append(stream.read(number) if tag & 7 == 2 else number)
    return fields


def reply_of(value):
    (kind, (content,)), = decode(value).items()
    if kind == 2:
        return ReplyError(content.decode())
    if kind == 3:
        return (content >> 1) ^ -(content & 1)
    if kind == 6:
        return [reply_of(one) for one in decode(content)[1]]
    return None if kind == 5 else content


class DirectClient:
    def __init__(self, case, name):
        """It lasts until the end of the test."""
        self._process = case.enterContext(subprocess.Popen(
            [os.environ["REQUEST_CLIENT"], case.cluster.file, case.cluster.folder(f"client-{name}"), name],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self._followers = 0

    def pipeline(self, commands, kind="update", atomic=False, user=None):
        """It claims the user, or else acts for the key itself."""
        request = {1: [{1: list(words)} for words in commands], 2: atomic, 6: int(time.time() * 1000),
                   12: {1: user} if user else {3: True}}
        return [reply_of(value) for value in self._ask(kind, request)[1]]

    def remove_rule_of_key(self, name):
        return reply_of(self._ask("update", {13: {1: {1: True, 2: name, 4: True}}})[1][0])

    def subscribe(self, kind, name):
        """Registers a new follower with one subscription, and returns the error or None."""
        self._followers += 1
        follower = b"\x09" + self._followers.to_bytes(8, "little") + encode({3: 1})
        subscription = {1: 1, 2: {1: kind, 2: name, 3: {3: True}}, 3: 1}
        response = self._ask("update", {14: {1: {1: follower, 2: subscription}}})
        refused = decode(decode(response[10][0])[1][0])[4]
        return ReplyError(decode(refused[0])[2][0].decode()) if refused else None

    def _ask(self, kind, request):
        payload = encode(request)
        self._process.stdin.write(f"{kind} {len(payload)}\n".encode() + payload)
        self._process.stdin.flush()
        return decode(self._process.stdout.read(int(self._process.stdout.readline())))
