"""A cluster whose configuration changes, with an operator who does what the commands tell it to."""

import json
import re
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Optional

from cluster_case import PATIENCE_S, Cluster, ClusterError, Redis, ReplyError, wait_for
from demolib.cluster import OPERATOR, free_ports

Json = dict[str, Any]

NEW_SERVER = re.compile(r"Move (\S+) to the host of [\d.]+:(\d+),.*\n"
                        r"  (steward\S*) .* --site (\d+) --server (\d+) ")
NEW_SHARE = re.compile(r"Move (\S+) into the key folder of the server at [\d.]+:(\d+)\.")
NEW_CLIENT = re.compile(r"Move (\S+) to the machine of that client")


def new_address() -> str:
    return f"127.0.0.1:{free_ports(1)[0]}"


class ChangingCluster(Cluster):  # type: ignore[misc]
    """Servers of the first epoch keep their names. One that joins is named after its port."""

    def command(self, verb: str, *arguments: str, client: str = OPERATOR) -> list[str]:
        return [self.steward, *verb.split(), "--cluster", str(self.file), "--keys",
                str(self.folder(f"client-{client}")), "--client", client, *arguments]

    def ask(self, verb: str, *arguments: str, client: str = OPERATOR, code: int = 0) -> Json:
        """What a command prints with --json. It has to end with this exit code."""
        done = subprocess.run(self.command(verb, *arguments, "--json", client=client), text=True,
                              capture_output=True, timeout=2 * PATIENCE_S, cwd=self.directory)
        if done.returncode != code:
            raise ClusterError(f"steward {verb} ended with code {done.returncode}: {done.stderr}")
        answer: Json = json.loads(done.stdout)
        return answer

    def change(self, verb: str, *arguments: str) -> str:
        return self.follow(self.command(verb, *arguments, "--out", "new"))

    def follow(self, command: list[str]) -> str:
        """Runs a command, follows its instructions as they appear, and returns all its output."""
        said = instruction = ""
        with subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              cwd=self.directory) as process:
            watchdog = threading.Timer(2 * PATIENCE_S, process.kill)
            watchdog.start()
            try:
                for line in process.stdout or ():
                    said += line
                    instruction = instruction + line if line.startswith(" ") else line
                    self.obey(instruction)
                process.wait()
            finally:
                watchdog.cancel()
                process.kill()
        if process.returncode != 0:
            raise ClusterError(f"{command[1:]} ended with code {process.returncode}:\n{said}")
        return said

    def obey(self, instruction: str) -> None:
        if server := NEW_SERVER.match(instruction):
            folder, port, program, site, number = server.groups()
            keys = self.keys_at(int(port))
            shutil.move(self.directory / folder, keys)
            self.start_joining(keys, int(port), site, number, program == "steward-trusted")
        elif share := NEW_SHARE.match(instruction):
            shutil.move(self.directory / share[1], self.keys_at(int(share[2])))
        elif client := NEW_CLIENT.match(instruction):
            shutil.move(self.directory / client[1], self.keys)

    def start_joining(self, keys: Path, port: int, site: str, number: str,
                      is_trusted_node: bool = False) -> None:
        self._spawn(f"joined-{port}", "server", "--keys", str(keys), "--site", site, "--server",
                    number, "--data", str(self.directory / "data" / str(port)),
                    program=[self.trusted_program()] if is_trusted_node else ())

    def keys_at(self, port: int) -> Path:
        """The key folder of the server that has had this port from its first start."""
        for (site, server), first in self.server_ports.items():
            if first == port:
                return Path(self.folder(f"server-{site}-{server}"))
        return Path(self.folder(f"joined-{port}"))

    def signal_process(self, name: str, number: signal.Signals) -> None:
        self._signal(self._processes[name], number)

    def retired(self) -> set[str]:
        """The names of the servers that have exited because they were removed."""
        return {name for name, process in self._processes.items() if process.poll() == 0
                and "has been removed" in (self.logs / f"{name}.log").read_text(errors="replace")}

    def check_alive(self) -> None:
        self._expected_dead.update(self.retired())
        super().check_alive()

    def wait_settled(self, epoch: int) -> list[Json]:
        """Waits until all servers of this epoch vote and have one state, and returns their status."""
        def settled() -> Optional[list[Json]]:
            self.check_alive()
            servers: list[Json] = self.health()[1]["servers"]
            if not all(one["reachable"] and not one["silent"] for one in servers):
                return None
            places = {(one["epoch"], one["sequence"]) for one in servers}
            states = {one["state_digest"] for one in servers if one["role"] != "trusted"}
            is_settled = len(places) == len(states) == 1 and servers[0]["epoch"] == epoch
            return servers if is_settled else None

        servers: list[Json] = wait_for(f"all servers have one state in epoch {epoch}", settled)
        return servers


class CountingClient:
    """Increments one key through a gateway, and notes every answer that is not the next number."""

    PAUSE_S = 0.02

    def __init__(self, port: int, key: str) -> None:
        self.count = 0
        self.faults: list[str] = []
        self._longest_s = 0.0
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._work, args=(port, key), daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stop.set()
        self._thread.join(PATIENCE_S)

    def take_longest_pause(self) -> float:
        """Waits for a few more answers, and returns the longest wait since the last call."""
        target = self.count + 5
        wait_for("the counting client is answered", lambda: self.count >= target or self.faults)
        longest, self._longest_s = self._longest_s, 0.0
        return longest

    def _work(self, port: int, key: str) -> None:
        try:
            with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
                while not self._stop.wait(self.PAUSE_S):
                    asked = time.monotonic()
                    answer = redis.command("INCR", key)
                    self._longest_s = max(self._longest_s, time.monotonic() - asked)
                    if answer != self.count + 1:
                        self.faults.append(f"{answer} follows {self.count}")
                    self.count = answer
        except (OSError, ReplyError) as error:
            self.faults.append(repr(error))
