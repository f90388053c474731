"""Programs raise their limits on open files and tasks, and name a limit that they cannot raise."""

import os
import resource
import subprocess
import unittest

from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import die_with_parent, free_ports

ERROR = 1
# The limit on tasks counts all processes of a user and does not bind root, so this library stands
# in for it.
FEW_THREADS = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
static _Atomic int started;
int pthread_create(void* thread, void* attributes, void* work, void* argument) {
  int (*real)(void*, void*, void*, void*) = dlsym(RTLD_NEXT, "pthread_create");
  return started++ < atoi(getenv("THREADS")) ? real(thread, attributes, work, argument) : EAGAIN;
}
"""


class ProcessLimits(ClusterCase):
    sites = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.library = cls.directory / "few_threads.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-w", "-xc", "-", "-o", cls.library],
                       input=FEW_THREADS, text=True, check=True)

    def setUp(self):
        self.cluster.stop_server(0, 0)
        self.addCleanup(wait_for, "the server is back", self.connected)
        self.addCleanup(self.cluster.start_server, 0, 0)

    def command(self, verb, *more):
        own = {"server": ["--keys", self.cluster.folder("server-0-0"), "--site=0", "--server=0",
                          "--data", self.cluster.data(0, 0)]}
        client = ["--keys", self.cluster.folder("client-operator"), "--client=operator"]
        return [self.cluster.steward, verb, "--cluster", self.cluster.file, *own.get(verb, client),
                *more]

    def failure_of(self, command, port, **variables):
        """Returns what the program says as it fails, or None if it serves the port."""
        log = self.directory / "attempt.log"
        with log.open("w") as out, subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                env=os.environ | variables, preexec_fn=die_with_parent) as process:
            try:
                wait_for("it fails or serves", lambda: process.poll() is not None or (
                    str(port) in log.read_text() and self.listens(port)))
                process.terminate()
                code = process.wait(PATIENCE_S)
            finally:
                process.kill()
        said = log.read_text()
        self.assertNotRegex(said, "terminate called|disk failed|damaged")
        self.assertIn(code, (0, ERROR, 3), said)
        return said if code else None

    def check_each_number_of_threads(self, command, port):
        for threads in range(128):
            said = self.failure_of(
                command, port, THREADS=str(threads), LD_PRELOAD=str(self.library),
                ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
            if said is None:
                return threads
            self.assertRegex(said, "limit on tasks.*TasksMax=", f"with {threads} threads")
        self.fail("it needs more threads than the manual allows")

    def test_a_server_names_the_limit_on_tasks(self):
        port = self.cluster.server_ports[0, 0]
        self.assertGreater(self.check_each_number_of_threads(self.command("server"), port), 6)

    def test_a_gateway_and_a_dashboard_name_the_limit_on_tasks(self):
        port, other = free_ports(2)
        for verb, *more in ("gateway", "--site=0", f"--http={other}"), ("dashboard",):
            command = self.command(verb, f"--port={port}", *more)
            self.assertGreater(self.check_each_number_of_threads(command, port), 0)

    def test_a_server_names_the_limit_on_open_files(self):
        for files in range(5, 128):
            said = self.failure_of(["prlimit", f"--nofile={files}", *self.command("server")],
                                   self.cluster.server_ports[0, 0])
            if said is None:
                return self.assertGreater(files, 10)
            self.assertRegex(said, f"{files} open files.*LimitNOFILE=")
        self.fail("128 open files are not enough")

    def test_soft_limits_are_raised(self):
        most_tasks = resource.getrlimit(resource.RLIMIT_NPROC)[1]
        program = ["prlimit", "--nofile=12:1000", "--nproc=1:", self.cluster.steward]
        self.cluster.start_server(0, 0, [*program, "server"])
        with self.redis() as redis:
            self.assertEqual(redis.command("INCR", "raised"), 1)
        pid = self.cluster.pid(0, 0)
        self.assertEqual(resource.prlimit(pid, resource.RLIMIT_NOFILE), (1000, 1000))
        self.assertEqual(resource.prlimit(pid, resource.RLIMIT_NPROC), (most_tasks, most_tasks))
        self.assertEqual(self.cluster.stop_server(0, 0), 0)
        program[1] = "--nofile=5:1000"
        subprocess.run([*program, "verify", "--data", self.cluster.data(0, 0)], check=True,
                       stdout=subprocess.DEVNULL, timeout=PATIENCE_S)


if __name__ == "__main__":
    unittest.main()
