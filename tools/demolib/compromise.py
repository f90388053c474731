"""A compromised client in a running cluster: many updates of many clients, one of whom turns out to be
bad. What the cluster says of it is compared with a recomputation that knows only what the clients
wrote and read: what tools/compromise shows."""

import collections
import json
import random
import shutil
import subprocess
import threading
import time

from demolib.cluster import Cluster, ClusterError
from demolib.resp import Redis

INTRUDER = "intruder"
REPORTERS_OF_10 = 8      # connections that write what they see; the others plan on it
KEYS_EACH = 40           # that a connection writes in turn
SHIFT = 20               # plans until a planner begins anew
NEAR = 6                 # reporters on whom a planner relies
VALUE_BYTES = 40
CONNECT_S = 60

# One step: how long it took, and how long another client waited at most meanwhile.
Step = collections.namedtuple("Step", "name seconds waited")


class History:
    """What the clients did, by the number of the update, from 0. Each value begins with the number of
    the update that wrote it, so that who reads it knows what his next update rests on; each key has one
    writer, so that its last value is known."""

    def __init__(self):
        self.keys = []
        self.rests_on = {}              # only those that rest on something
        self.of_intruder = []
        self.next_of_user = {}          # of planners, whose next update follows from what they saw
        self.writes = collections.defaultdict(list)  # by key, in order
        self.newest = {}                # key of each reporter

    def add(self, key, by_intruder):
        number = len(self.keys)
        self.keys.append(key)
        self.writes[key].append(number)
        if by_intruder:
            self.of_intruder.append(number)
        return number

    def tainted(self, first):
        """Corrupt, suspect and exposed ones when the intruder is bad from its update `first` on."""
        dependents = collections.defaultdict(list)
        for number, needed in self.rests_on.items():
            for one in needed:
                dependents[one].append(number)
        corrupt = set(self.of_intruder[first:])

        def reached():
            seen, waiting = set(corrupt), list(corrupt)
            while waiting:
                for number in dependents[waiting.pop()]:
                    if number not in seen:
                        seen.add(number)
                        waiting.append(number)
            return seen

        tainted = reached()
        for number, following in self.next_of_user.items():
            dependents[number].append(following)
        return corrupt, tainted - corrupt, reached() - tainted

    def clean(self, tainted):
        """Each key's value without these."""
        return {key: next((value_of(one) for one in reversed(numbers) if one not in tainted), None)
                for key, numbers in self.writes.items()}


def value_of(number):
    return b"%d " % number + b"." * VALUE_BYTES


def number_in(value):
    return int(value.split()[0])


class Client:
    """One connection, which writes once each time that it is its turn."""

    def __init__(self, number, port, history, is_intruder=False):
        self._redis = Redis("127.0.0.1", port, timeout_s=120)
        self._history = history
        self._is_intruder = is_intruder
        self._number = number
        self._name = f"{'plan' if self.plans(number) else 'report'}:{number}"
        self._near = [one for one in range(number - 2 * NEAR, number) if not self.plans(one)][-NEAR:]
        self._plans = self.plans(number) and not is_intruder
        self._random = random.Random(number)
        self._turn = 0
        self._last = None
        self._redis.command("CLIENT", "SETNAME", self._name)

    @staticmethod
    def plans(number):
        return number % 10 >= REPORTERS_OF_10

    def send(self):
        # Of the intruder each update has a key of its own, by which it can be named.
        key = f"{self._name}:{self._turn if self._is_intruder else self._turn % KEYS_EACH}"
        self._last_before = self._last
        self._last = self._history.add(key, self._is_intruder)
        self._commands = [("SET", key, value_of(self._last))]
        if self._plans:
            if self._last_before is not None:
                self._history.next_of_user[self._last_before] = self._last
            if self._turn % SHIFT == 0:
                self._last_before = None
                self._commands[:0] = [("RESET",), ("CLIENT", "SETNAME", self._name)]
            near = self._random.sample(self._near, 2)
            self._commands[-1:-1] = [("GET", self._history.newest.get(one, "")) for one in near]
        else:
            self._history.newest[self._number] = key
        self._turn += 1
        self._redis.send(self._commands)

    def receive(self):
        replies = self._redis.receive(len(self._commands))
        if replies[-1] != b"OK":
            raise ClusterError(f"SET gave {replies[-1]!r}")
        if not self._plans:
            return
        needed = [number_in(reply) for command, reply in zip(self._commands, replies)
                  if command[0] == "GET" and reply is not None]
        if self._last_before is not None:
            needed.append(self._last_before)
        if needed:
            self._history.rests_on[self._last] = needed

    def close(self):
        self._redis.close()


class Probe:
    """A client that writes all the time and notes how long it waits."""

    def __init__(self, port):
        self._port = port
        self._stop = threading.Event()
        self._lock = threading.Lock()
        self._asked = None
        self._longest = 0.0
        self._error = None
        self._thread = threading.Thread(target=self._work, daemon=True)
        self._thread.start()

    def _work(self):
        try:
            with Redis("127.0.0.1", self._port, timeout_s=120) as redis:
                while not self._stop.wait(0.02):
                    with self._lock:
                        self._asked = time.monotonic()
                    redis.command("SET", "probe", "x")
                    with self._lock:
                        self._longest = max(self._longest, time.monotonic() - self._asked)
                        self._asked = None
        except (OSError, RuntimeError) as error:
            self._error = error

    def longest(self):
        """Since the last call."""
        if self._error:
            raise ClusterError(f"the client beside: {self._error}")
        with self._lock:
            now = time.monotonic()
            longest, self._longest = max(self._longest, now - (self._asked or now)), 0.0
            return longest

    def stop(self):
        self._stop.set()
        self._thread.join(10)


class Compromise:
    """From one thread. `say` and `progress` as in demolib/transfer.py."""

    def __init__(self, steward, directory, updates, connections, say, progress):
        self.cluster = Cluster(steward, directory, "paxos", "pbft", sites=1, shaped=False,
                               top=("accountability = true",
                                    f"accountability_history = {2 * updates}"))
        self.history = History()
        self.steps = []
        self._updates = updates
        self._connections = connections
        self._say = say
        self._progress = progress

    def start(self):
        self.cluster.write_file()
        self.cluster.make_keys(f"--client={INTRUDER}")
        self.cluster.start()
        self._other_port = self.cluster.start_gateway(0, INTRUDER)
        deadline = time.monotonic() + CONNECT_S
        while not self._ready():
            self.cluster.check_alive()
            if time.monotonic() > deadline:
                raise ClusterError(f"not all are connected after {CONNECT_S} s")
            time.sleep(0.1)
        self._say("four servers and two gateways are running, one of them an intruder's")

    def _ready(self):
        try:
            Redis("127.0.0.1", self._other_port, timeout_s=5).close()
        except OSError:
            return False
        servers = self.cluster.status()
        return len(servers) == 4 and all(one.connected() for one in servers.values())

    def load(self):
        """Each connection writes again as soon as it is its turn to be answered, so that the servers
        always have something to do."""
        port = self.cluster.gateway_ports[0]
        intruder = self._connections // 2 // 10 * 10 + REPORTERS_OF_10 - 1
        clients = [Client(number, self._other_port if number == intruder else port, self.history,
                          number == intruder) for number in range(self._connections)]
        begun = time.monotonic()
        for client in clients:
            client.send()
        while len(self.history.keys) < self._updates:
            for client in clients:
                client.receive()
                client.send()
            done = len(self.history.keys)
            self._progress(done, self._updates, f"{done / (time.monotonic() - begun):.0f}/s")
        for client in clients:
            client.receive()
            client.close()
        self._say(f"{len(self.history.keys)} updates by {self._connections} clients, "
                  f"{len(self.history.rests_on)} of which rest on others, in "
                  f"{time.monotonic() - begun:.0f} s")

    def discover(self):
        """The intruder is found out: the last half of what it did is bad."""
        first = len(self.history.of_intruder) // 2
        corrupt, suspect, exposed = self.history.tainted(first)
        views = self._views()
        probe = Probe(self.cluster.gateway_ports[0])
        try:
            self._discover(first, corrupt, suspect, exposed, probe)
        finally:
            probe.stop()
        if self._views() != views:
            raise ClusterError("a server was taken to be faulty meanwhile, and its view left")

    def _discover(self, first, corrupt, suspect, exposed, probe):
        def step(name, work):
            probe.longest()
            begun = time.monotonic()
            result = work()
            self.steps.append(Step(name, time.monotonic() - begun, probe.longest()))
            self._say(f"{name}: {self.steps[-1].seconds:.2f} s")
            return result

        graph = self.cluster.graph
        begin = self.history.keys[self.history.of_intruder[first]]
        step("mark the client", lambda: graph("mark", f"client:{INTRUDER}@{begin}"))
        seen = step("list what it tainted, with the way", lambda: json.loads(
            graph("affected", "--json", "--limit", str(len(self.history.keys)))))
        self._check_affected(seen, corrupt, suspect, exposed)
        if suspect:
            key = self.history.keys[max(suspect)]
            path = step("explain one plan", lambda: json.loads(graph("explain", key, "--json")))
            if not path[0]["client"].startswith(INTRUDER) or path[-1]["what"].split()[1] != key:
                raise ClusterError(f"the way to {key} does not lead from the intruder: {path}")
        made = step("make the clean state", lambda: json.loads(graph("regenerate", "--json")))
        affected = corrupt | suspect | exposed
        if made["excluded"] != len(affected):
            raise ClusterError(f"{made['excluded']} updates were left out of the clean state, not "
                               f"{len(affected)}")
        clean = self.history.clean(affected)
        key = self.history.keys[max(suspect or corrupt)]
        value = step("read it with redis-cli", lambda: self._redis_cli(key))
        if value != (clean[key] or b""):
            raise ClusterError(f"{key} is {value!r} in the clean state, not {clean[key]!r}")
        step("read all of it", lambda: self._check_state(clean, "clean"))
        step("make it the live state", lambda: graph("adopt", made["digest"]))
        step("read all of that", lambda: self._check_state(clean, "0"))

    def _check_affected(self, seen, corrupt, suspect, exposed):
        keys = self.history.keys
        for label, expected in (("corrupt", corrupt), ("suspect", suspect), ("exposed", exposed)):
            found = collections.Counter(one["what"].split()[1] for one in seen["affected"]
                                        if one["label"] == label and one["what"])
            if found != collections.Counter(keys[number] for number in expected):
                raise ClusterError(f"{sum(found.values())} updates are said to be {label}; these are "
                                   f"not the {len(expected)} that clients know of")
        tainted = {one["update"] for one in seen["affected"]}
        for one in seen["affected"]:
            if one["label"] == "suspect" and one["because"] not in tainted:
                raise ClusterError(f"update {one['update']} is suspect because of one that is not")
        self._say(f"{len(corrupt)} updates are corrupt, {len(suspect)} suspect and {len(exposed)} "
                  "exposed: as clients know")

    def _redis_cli(self, key):
        """As people do it."""
        program = shutil.which("redis-cli")
        if program is None:
            raise ClusterError("redis-cli is not installed")
        said = subprocess.run([program, "-p", str(self.cluster.gateway_ports[0])], check=True,
                              input=f"SELECT clean\nGET {key}\n".encode(), capture_output=True,
                              timeout=60).stdout.splitlines()
        return said[1]

    def _check_state(self, expected, view):
        keys = list(expected)
        with Redis("127.0.0.1", self.cluster.gateway_ports[0], timeout_s=60) as redis:
            redis.command("SELECT", view)
            for begin in range(0, len(keys), 1000):
                part = keys[begin:begin + 1000]
                for key, value in zip(part, redis.command("MGET", *part)):
                    if value != expected[key]:
                        raise ClusterError(f"{key} is {value!r} and not {expected[key]!r}")

    def _views(self):
        return {id: one.local_view for id, one in self.cluster.status().items()}

    def memory(self):
        """Of one server."""
        return max(one.resident_bytes for one in self.cluster.status().values())
