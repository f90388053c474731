"""Runs a process as systemd does, with a notification socket and a journal of its own."""

import os
import re
import socket
import subprocess
import tempfile
import threading
from typing import Any

from cluster_case import PATIENCE_S, wait_for
from demolib.cluster import die_with_parent


class Unit:
    """`messages` has the notifications so far, and `journal` the lines of standard error."""

    def __init__(self, command: list[Any], **variables: str) -> None:
        self.messages: list[str] = []
        self.journal: list[str] = []
        self._folder = tempfile.TemporaryDirectory()
        self._address = f"{self._folder.name}/notify"
        self._notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._notify.bind(self._address)
        self._stream, theirs = socket.socketpair()
        with theirs:
            inode = os.fstat(theirs.fileno())
            environment = {**os.environ, "NOTIFY_SOCKET": self._address,
                           "JOURNAL_STREAM": f"{inode.st_dev}:{inode.st_ino}", **variables}
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=theirs.fileno(),
                                            env=environment, preexec_fn=die_with_parent)
        self._readers = [threading.Thread(target=read, daemon=True)
                         for read in (self._read_messages, self._read_journal)]
        for reader in self._readers:
            reader.start()

    def status(self) -> str:
        said = [one for one in self.messages if one.startswith("STATUS=")]
        return said[-1].removeprefix("STATUS=") if said else ""

    def wait_status(self, pattern: str) -> None:
        wait_for(f"the status matches {pattern}", lambda: re.search(pattern, self.status()))

    def wait_keep_alives(self, more: int) -> None:
        wanted = self.messages.count("WATCHDOG=1") + more
        wait_for("keep-alives arrive", lambda: self.messages.count("WATCHDOG=1") >= wanted)

    def wait(self) -> int:
        """Returns the exit code, once everything that the process has said has been read."""
        code = self.process.wait(PATIENCE_S)
        if self._readers:
            self._notify.sendto(b"", self._address)
            while self._readers:
                self._readers.pop().join()
            self._notify.close()
            self._stream.close()
            self._folder.cleanup()
        return code

    def stop(self) -> int:
        self.process.terminate()
        return self.wait()

    def _read_messages(self) -> None:
        while message := self._notify.recv(4096):
            self.messages.append(message.decode())

    def _read_journal(self) -> None:
        with self._stream.makefile() as lines:
            self.journal.extend(line.rstrip("\n") for line in lines)
