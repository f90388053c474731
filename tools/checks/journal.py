"""Remembers the results of long checks item by item, so that an interrupted run can resume."""

import hashlib
import json
import threading
from pathlib import Path
from typing import Any


def digest_of(*paths: Path) -> str:
    """A hash of the contents of these files, in this order. Their names and times do not count."""
    digest = hashlib.sha256()
    for path in paths:
        with open(path, "rb") as file:
            digest.update(hashlib.file_digest(file, "sha256").digest())
    return digest.hexdigest()


def digest_of_values(*values: object) -> str:
    """A hash of anything that JSON can represent, such as a command and other hashes."""
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()


class Journal:
    """An append-only file with one line of JSON for each result. Any thread may use it.

    A result is kept under the name of its item and a hash of its program, which must cover
    everything that the result depends on. The latest result counts. A journal without a path
    remembers nothing."""

    def __init__(self, path: Path | None) -> None:
        self._path = path
        self._lock = threading.Lock()
        self._results: dict[tuple[str, str], dict[str, Any]] = {}
        content = path.read_bytes() if path is not None and path.exists() else b""
        self._is_torn = bool(content) and not content.endswith(b"\n")
        for line in content.splitlines():
            try:
                entry = json.loads(line)
                self._results[entry["item"], entry["program"]] = dict(entry["result"])
            except (ValueError, KeyError, TypeError):
                continue  # The writer of this line was interrupted, so its item runs again.

    def get(self, item: str, program: str) -> dict[str, Any] | None:
        with self._lock:
            return self._results.get((item, program))

    def items_with(self, flag: str) -> list[str]:
        """The items in whose result, for any program, this field is true."""
        with self._lock:
            return sorted({item for (item, _), result in self._results.items() if result.get(flag)})

    def put(self, item: str, program: str, result: dict[str, Any]) -> None:
        if self._path is None:
            return
        line = json.dumps({"item": item, "program": program, "result": result})
        with self._lock:
            self._path.parent.mkdir(parents=True, exist_ok=True)
            with open(self._path, "a", encoding="utf-8") as file:
                file.write(f"\n{line}\n" if self._is_torn else f"{line}\n")
            self._is_torn = False
            self._results[item, program] = json.loads(line)["result"]
