"""The end of the demo: a proof of one value, which is checked when no server runs any more."""

import secrets
import subprocess
import sys
from pathlib import Path

from demolib.cluster import Cluster, ClusterError
from demolib.resp import Redis
from demolib.screen import Screen

KEY = "door:eve"
VALUE = "closed"
FORGED_VALUE = "opened"
PYTHON_VERIFIER = Path(__file__).resolve().parents[2] / "verifier" / "steward_proof.py"


class OfflineProof:
    def __init__(self, cluster: Cluster, screen: Screen) -> None:
        """It takes the proof from the running cluster."""
        self._cluster = cluster
        self._screen = screen
        self._nonce = secrets.token_hex(16)
        with Redis("127.0.0.1", cluster.gateway_ports[0], timeout_s=30) as redis:
            redis.command("SET", KEY, VALUE)
            # Unlike PROVE, the command asks enough sites under every composition.
            self._text: str = cluster.run_as("operator", "prove", KEY, "--nonce", self._nonce,
                                             timeout_s=60)
            redis.command("DEL", KEY)

    def check(self) -> None:
        """The cluster has stopped. It raises ClusterError if a verifier judges wrongly."""
        self._screen.say()
        self._screen.step(f"the cluster has stopped; checking the proof of {KEY} that its servers signed")
        forged = self._text.replace(VALUE.encode().hex(), FORGED_VALUE.encode().hex())
        said = []
        for program in ([self._cluster.steward, "verify"], [sys.executable, "-B", str(PYTHON_VERIFIER)]):
            genuine = self._verify(program, self._text)
            if genuine.returncode != 0 or f"'{VALUE}'" not in genuine.stdout:
                raise ClusterError(f"the proof does not hold: {genuine.stderr or genuine.stdout}")
            if self._verify(program, forged).returncode != 1:
                raise ClusterError("a verifier has not refused the altered proof")
            said.append(genuine.stdout)
        for line in said[0].splitlines():
            self._screen.say(f"  {line}")
        self._screen.step("both verifiers accept the proof, and refuse it with another value")

    def _verify(self, program: list[str], text: str) -> subprocess.CompletedProcess[str]:
        file = self._cluster.directory / "proof"
        file.write_text(text)
        return subprocess.run([*program, "--proof", file, "--nonce", self._nonce, "--cluster",
                               self._cluster.file, "--keys", self._cluster.keys, KEY],
                              text=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=60,
                              check=False)
