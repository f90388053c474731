"""Builds the image, and follows the manual's recipes for the Compose file, under podman.

It needs root, `tools/setup --hosts` and `tools/package`. No registry is asked: the images
debian:12-slim and prom/prometheus are made from Debian's packages. The command `docker` is a
script that runs podman or docker-compose. A step creates the cluster if no earlier step has.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import debian
import manual
import prometheus
import sandbox
import steps
from counter import Counter
from sandbox import run
from steps import Job, expect, wait_until

SOCKET = "unix:///run/podman.sock"
SERVERS = [f"{site}{number}" for site in "abc" for number in range(1, 5)]
SERVICES = SERVERS + [f"gateway-{site}" for site in "abc"]
OPERATOR = "docker compose run --rm operator"
# No account has this number, neither on the machine nor in the image.
USER = 4242

DOCKER = """#!/bin/sh
[ "$1" = compose ] || exec podman "$@"
shift
# No terminal is attached.
case $1 in run | exec) verb=$1 && shift && set -- "$verb" -T "$@" ;; esac
exec docker-compose "$@"
"""
# Debian's crun refuses machines that mount both versions of control groups. The empty list of
# limits keeps podman from raising them, which not every test machine allows.
CONTAINERS_CONF = """[containers]
default_ulimits = []
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "cni"
network_config_dir = "/run/networks"
"""
# The user and the data directory are those of the official image.
PROMETHEUS_IMAGE = """FROM debian:12-slim
RUN install -d -o nobody /prometheus
USER nobody
ENTRYPOINT ["prometheus"]
"""


def start_podman(image: Path, work: Path) -> None:
    """Its storage and configuration are those of the sandbox."""
    sandbox.overlay(Path("/var/lib"), Path("/var/lib"), work / "var-lib")
    (work / "containers.conf").write_text(CONTAINERS_CONF)
    (work / "storage.conf").write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{work}/storage"\nrunroot = "/run/storage"\n')
    os.environ.update(CONTAINERS_CONF=f"{work}/containers.conf", DOCKER_HOST=SOCKET,
                      CONTAINERS_STORAGE_CONF=f"{work}/storage.conf", TMPDIR=str(work),
                      COMPOSE_PROJECT_NAME="steward", COMPOSE_HTTP_TIMEOUT=str(steps.TIMEOUT_S))
    Job([], f"tar -C '{image}' -c . | podman import --change ENV=PATH=/usr/local/bin:/usr/sbin:"
        "/usr/bin - docker.io/library/debian:12-slim").finish()
    with (work / "podman.log").open("w") as log:
        subprocess.Popen(["podman", "system", "service", "--time=0", SOCKET], stderr=log)
    wait_until("podman listens", Path(SOCKET.removeprefix("unix://")).exists)


class Project:
    """A copy of what the recipes need of a checkout, on a machine where steward is installed."""

    def __init__(self, image: Path) -> None:
        work = sandbox.work_directory()
        start_podman(image, work)
        self.checkout = work / "checkout"
        self.directory = self.checkout / "packaging/container"
        self.cluster = self.directory / "cluster"
        shutil.copytree(debian.SOURCE / "packaging", self.checkout / "packaging",
                        ignore=shutil.ignore_patterns("cluster"))
        shutil.copytree(debian.SOURCE / "build/packages", self.checkout / "build/packages")
        shutil.copy(debian.SOURCE / ".dockerignore", self.checkout)
        run("dpkg-deb", "--extract", debian.package(), work / "installed")
        (work / "installed/usr/bin/docker").write_text(DOCKER)
        (work / "installed/usr/bin/docker").chmod(0o755)
        os.environ["PATH"] = f"{work}/installed/usr/bin:{os.environ['PATH']}"
        self.manual = manual.Section.of(work / "installed", "installing", "Run in containers")
        self.use_compose_file()
        self.counter = Counter()

    def use_compose_file(self, text: str = "") -> None:
        text = text or (debian.SOURCE / "packaging/container/compose.yaml").read_text()
        # The first version of docker-compose does not know this key.
        (self.directory / "compose.yaml").write_text(text.replace("\nname: steward\n", "\n"))

    def run(self, code: str) -> str:
        return Job(["env", f"--chdir={self.directory}"], code).finish()

    def follow(self, recipe: str) -> str:
        steps.show("", recipe)
        return self.run(recipe)

    def create(self, recipe: str) -> None:
        """Replaces any earlier cluster."""
        self.counter.stop()
        self.run("podman rm --all --force --time 0; podman volume rm --all; rm -rf cluster")
        steps.show("", recipe)
        said = self.run(f"cd '{self.checkout}'\n{recipe}")
        expect(said.endswith("OK\n"), f"the first write has failed:\n{said}")
        self.counter = Counter()
        self.counter.start(password=(self.cluster / "password").read_text().strip())

    def container(self, service: str) -> Any:
        found = run("podman", "ps", "--all", "--quiet", "--filter",
                    f"label=com.docker.compose.service={service}").split()
        expect(len(found) == 1, f"{service} has the containers {found}")
        return json.loads(run("podman", "inspect", found[0]))[0]

    def is_healthy(self, service: str) -> bool:
        """Without systemd, podman runs a health check only on request."""
        command = ["podman", "healthcheck", "run", self.container(service)["Id"]]
        return subprocess.run(command, capture_output=True).returncode == 0

    def wait_until_healthy(self, *services: str) -> None:
        for service in services:
            wait_until(f"{service} is healthy", lambda: self.is_healthy(service))

    def log(self, service: str) -> str:
        return self.run(f"podman logs {self.container(service)['Id']}")

    def processes(self, service: str) -> list[str]:
        """The user and the arguments of each."""
        return run("podman", "top", self.container(service)["Id"], "user", "args").splitlines()[1:]

    def name_on(self, host: str) -> str:
        shown = self.run(f"{OPERATOR} steward cluster show")
        found = re.search(rf"(\S+) +{host}:7000\b", shown)
        expect(found, f"no server is at {host}:\n{shown}")
        return found[1] if found else ""

    def check(self) -> str:
        return self.counter.check()

    def save_logs(self, directory: Path) -> None:
        shutil.copy(sandbox.work_directory() / "podman.log", directory)
        for name in run("podman", "ps", "--all", "--format", "{{.Names}}").split():
            (directory / f"{name}.log").write_text(self.run(f"podman logs {name} || true"))


def start(project: Project) -> None:
    """Builds the image and starts the cluster, whose health checks pass."""
    if project.cluster.exists():
        return
    project.create(project.manual.block("docker build"))
    project.wait_until_healthy(*SERVICES)
    users = {line.split()[0] for name in ("a1", "gateway-a") for line in project.processes(name)}
    expect(users == {"steward"}, f"processes run as {users}")
    expect((project.cluster / "operator/cluster.founded").exists(), "the founding is not recorded")


def operate(project: Project) -> None:
    """Runs status, takes a snapshot, and starts Prometheus, which sees all targets."""
    start(project)
    (project.checkout / "prometheus").mkdir()
    (project.checkout / "prometheus/Containerfile").write_text(PROMETHEUS_IMAGE)
    image = re.findall(r"image: (\S*prometheus\S*)", (project.directory / "compose.yaml").read_text())
    run("podman", "build", "--tag", image[0], project.checkout / "prometheus")
    os.chown(project.cluster, USER, USER)
    project.follow(project.manual.block("steward status"))
    expect((project.cluster / "monday").stat().st_uid == USER, "the snapshot is not the user's")
    project.run(f"{OPERATOR} steward backup --verify monday")
    prometheus.wait_for_targets("127.0.0.1", len(SERVICES), project.name_on("a1"))


def replace(project: Project) -> None:
    """Replaces a server in its own volume, and then makes all containers anew."""
    start(project)
    old = project.name_on("a3")
    recipe = manual.with_name(project.manual.block("replace-server"), old)
    expect(len(manual.commands(recipe)) <= 4, "the recipe has more than four commands")
    project.follow(recipe)
    project.wait_until_healthy("a3")
    new = project.name_on("a3")
    expect(new != old and f"server-{new}/keys" in project.processes("a3")[-1],
           f"a3 runs {project.processes('a3')}, and the cluster lists {new}")
    expect((project.cluster / "operator/cluster.chain").exists(), "the chain file is not kept")
    if (project.checkout / "prometheus").exists():
        prometheus.wait_for_targets("127.0.0.1", len(SERVICES), new)
    project.run("docker compose --profile prometheus down && docker compose up -d")
    project.wait_until_healthy(*SERVICES)


def remove(project: Project) -> None:
    """Removes a server, whose container then idles, also after a restart."""
    start(project)
    project.run(f"{OPERATOR} steward cluster remove-server --server {project.name_on('c4')} "
                "--faults 0")
    for starts in (1, 2):
        wait_until("c4 idles", lambda: project.log("c4").count("container idles") == starts)
        expect(project.container("c4")["RestartCount"] == 0, "c4 has been restarted")
        expect(not project.is_healthy("c4"), "a removed server counts as healthy")
        project.run("docker compose stop c3 c4")
        codes = [project.container(name)["State"]["ExitCode"] for name in ("c3", "c4")]
        expect(codes == [0, 0], f"a server and an idle container stop with {codes}")
        project.run("docker compose start c3 c4")


def unprivileged(project: Project) -> None:
    """Runs a new cluster without root, and with OPTIONS."""
    os.environ["STEWARD_USER"] = str(USER)
    override = project.directory / "compose.override.yaml"
    override.write_text("services: {a1: {environment: {OPTIONS: --verbose}, read_only: true}}\n")
    project.create(project.manual.block("docker build").replace(
        "docker compose up", f"chown -R {USER} cluster\ndocker compose up"))
    project.wait_until_healthy(*SERVICES)
    running = project.processes("a1")
    expect(all(line.startswith(str(USER)) and "--verbose" in line for line in running),
           f"a1 runs {running}")
    project.run(f"{OPERATOR} steward client add reports --out new")
    wait_until("the gateway keeps the chain in its volume", lambda: project.run(
        "docker compose exec gateway-a ls /var/lib/steward/gateway-a/keys/cluster.chain"))
    override.unlink()
    del os.environ["STEWARD_USER"]


def upgrade(project: Project) -> None:
    """Runs the archives and the Compose file of the last release with today's image, then today's file."""
    old = sandbox.work_directory() / "release"
    run("dpkg-deb", "--extract", debian.package_of_release(), old)
    project.use_compose_file(debian.file_of_release("packaging/container/compose.yaml"))
    recipe = manual.Section.of(old, "installing", "Run in containers").block("docker build")
    # These keys have never run, so today's image needs a founding, which that recipe lacks.
    project.create(recipe.replace("steward init", f"{old}/usr/bin/steward init").replace(
        "docker compose up -d", f"docker compose up -d\n{OPERATOR} steward cluster found"))
    project.counter.check()
    project.use_compose_file()
    project.follow("docker compose up -d")
    project.wait_until_healthy(*SERVICES)
    wait_until("status reports no problem", lambda: project.run(f"{OPERATOR} steward status"))


if __name__ == "__main__":
    sys.exit(steps.main("containers", __doc__, Project,
                        [start, operate, replace, remove, unprivileged, upgrade]))
