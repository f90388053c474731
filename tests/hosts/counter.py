"""A Redis client that increments one key all the time, and notices a lost or repeated update."""

import ctypes
import socket
import threading
from pathlib import Path

from sandbox import Failure
from steps import wait_until

CLONE_NEWNET = 0x40000000
PAUSE_S = 0.25
# Longer than a gateway takes to give up on a request.
ANSWER_TIMEOUT_S = 90


class Counter:
    """Talks to the gateway at 127.0.0.1:6379. The key must not exist when it first starts."""

    def __init__(self) -> None:
        self.acknowledged = 0
        self.unknown = 0  # Requests that were sent but not acknowledged may have been executed.
        self._value = 0
        self._fault = ""
        self._stopping = threading.Event()
        self._thread: threading.Thread | None = None

    def start(self, network: Path | None = None, password: str = "") -> None:
        """`network` is the network namespace of the gateway, if that is not the caller's."""
        self._stopping.clear()
        self._thread = threading.Thread(target=self._run, args=(network, password), daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Returns when no request is under way."""
        self._stopping.set()
        if self._thread:
            self._thread.join()

    def check(self) -> str:
        """Waits for further acknowledgements, whose values must include all earlier ones."""
        goal = self.acknowledged + 2
        wait_until("the client's INCR is acknowledged",
                   lambda: self._fault or self.acknowledged >= goal)
        if self._fault:
            raise Failure(self._fault)
        return f"{self.acknowledged} INCRs acknowledged, {self.unknown} unanswered, none lost"

    def _run(self, network: Path | None, password: str) -> None:
        if network:
            with network.open() as namespace:
                if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    self._fault = f"the client cannot enter {network}"
        while not self._fault and not self._stopping.wait(PAUSE_S):
            try:
                with socket.create_connection(("127.0.0.1", 6379), ANSWER_TIMEOUT_S) as connection:
                    self._count(connection, password)
            except OSError:
                pass  # The gateway is restarting.

    def _count(self, connection: socket.socket, password: str) -> None:
        with connection.makefile("rb") as replies:
            if password:
                connection.sendall(f"AUTH {password}\r\n".encode())
                if replies.readline() != b"+OK\r\n":
                    return
            while not self._fault and not self._stopping.wait(PAUSE_S):
                try:
                    connection.sendall(b"INCR acknowledged\r\n")
                    reply = replies.readline()
                except OSError:
                    reply = b""
                if not reply.startswith(b":"):
                    self.unknown += 1
                    return
                self._accept(int(reply[1:]))

    def _accept(self, value: int) -> None:
        if not self._value < value <= self.acknowledged + 1 + self.unknown:
            self._fault = (f"INCR returned {value} after {self._value}, with {self.acknowledged} "
                           f"acknowledged and {self.unknown} unanswered before it")
        self._value = value
        self.acknowledged += 1
