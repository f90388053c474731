"""`steward install` and `steward uninstall`, with a directory as the root of each machine."""

import gzip
import io
import json
import os
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import Any, Optional

from cluster_case import PATIENCE_S, Redis, wait_for
from demolib.cluster import die_with_parent, free_ports

STEWARD = os.environ["STEWARD"]
WANTED = "etc/systemd/system/steward.target.wants"
SERVICE_USER = 4321
APPLE_DOUBLE = b"\0\5\x16\7"


def files_in(root: Path) -> dict[Path, Optional[bytes]]:
    return {path: path.read_bytes() if path.is_file() else None for path in root.rglob("*")}


def permissions_in(root: Path) -> list[tuple[int, int]]:
    return [(path.lstat().st_uid, path.lstat().st_mode) for path in sorted(root.rglob("*"))]


def entry(name: str, **fields: Any) -> tarfile.TarInfo:
    member = tarfile.TarInfo(name)
    for field, value in fields.items():
        setattr(member, field, value)
    return member


def variables_of(root: Path, party: str) -> dict[str, str]:
    words = shlex.split((root / f"etc/steward/{party}.env").read_text())
    return dict(word.split("=", 1) for word in words)


def enabled_on(root: Path) -> list[str]:
    return sorted(link.stem.removeprefix("steward-").replace("@", "-")
                  for link in (root / WANTED).iterdir())


class MachinesCase(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-")))

    def steward(self, *arguments: Any, code: int = 0, stdin: Any = subprocess.DEVNULL) -> str:
        """Without a PATH, so that it can use neither tar nor systemctl."""
        done = subprocess.run([STEWARD, *arguments], stdin=stdin, capture_output=True, text=True,
                              cwd=self.directory, env={"PATH": "/none"}, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout if code == 0 else done.stderr

    def machine(self, name: str) -> Path:
        root = self.directory / name
        (root / "etc").mkdir(parents=True)
        (root / "etc/passwd").write_text(f"steward:x:{SERVICE_USER}:{SERVICE_USER}::/:/bin/false\n")
        return root

    def install(self, root: Path, *archives: Any, code: int = 0) -> str:
        return self.steward("install", "--root", root, *archives, code=code)

    def uninstall(self, root: Path, *arguments: Any, code: int = 0) -> str:
        return self.steward("uninstall", "--root", root, *arguments, code=code)

    def assert_private(self, path: Path) -> None:
        self.assertEqual(path.stat().st_uid, SERVICE_USER if os.geteuid() == 0 else os.geteuid())
        self.assertEqual(path.stat().st_mode & 0o077, 0)


class Unpacking(MachinesCase):
    ARCHIVE = "cluster/host-127.0.0.1.tar"

    def setUp(self) -> None:
        super().setUp()
        self.site = "--site=" + "s" * 56 + "=" + ",".join(f"127.0.0.1:{one}" for one in free_ports(4))
        self.steward("init", self.site)
        self.root = self.machine("root")
        self.home = self.root / "var/lib/steward/server-0-1"

    def test_it_unpacks_what_tar_unpacks_and_overwrites_nothing(self) -> None:
        plain = self.machine("plain")
        for archive in (self.directory / "cluster").glob("*.tar"):
            subprocess.run(["tar", "-C", plain, "-xf", archive], check=True)
            with archive.open() as stream:
                self.steward("install", "--root", self.root, "-", stdin=stream)
        subprocess.run(["diff", "-r", "--no-dereference", plain, self.root], check=True)
        for path in "", "keys", "keys/server.key", "keys/site.share":
            self.assert_private(self.home / path)
        for path in self.home / "keys/site.share", self.root / "etc/steward/server-0-1.env":
            path.write_text("changed")
        before = files_in(self.root)
        self.install(self.root, self.ARCHIVE, "cluster/operator.tar")
        self.assertEqual(files_in(self.root), before)

    def test_it_refuses_foreign_members_and_damage(self) -> None:
        bad = self.directory / "bad.tar"
        for name, kind in (("etc/passwd", tarfile.REGTYPE),
                           ("/etc/steward/cluster.chain", tarfile.REGTYPE),
                           ("var/lib/steward/../server-0-1/keys/site-1.share", tarfile.REGTYPE),
                           ("var/lib/steward/server-0-1/keys/other", tarfile.REGTYPE),
                           ("var/lib/steward/server-0-1/keys/invitation", tarfile.SYMTYPE),
                           ("var/lib/steward/server-0-1/keys/invitation", tarfile.LNKTYPE),
                           (f"{WANTED}/steward-server@0-1.service", tarfile.SYMTYPE)):
            with tarfile.open(self.directory / self.ARCHIVE) as good, tarfile.open(bad, "w") as out:
                out.format = tarfile.GNU_FORMAT
                for member in (one for one in good if one.name != name):
                    out.addfile(member, good.extractfile(member) if member.isfile() else None)
                member = tarfile.TarInfo(name)
                member.type, member.linkname = kind, "elsewhere"
                out.addfile(member, io.BytesIO())
            self.assertRegex(self.install(self.root, bad, code=3), "unexpected member|is no file")
        whole = (self.directory / self.ARCHIVE).read_bytes()
        for content in b"", whole[:-1024], whole[:700], b"x" + whole[1:]:
            bad.write_bytes(content)
            self.assertIn("not a tar file", self.install(self.root, bad, code=3))
        self.assertIn("cannot read", self.install(self.root, "cluster", code=3))
        self.assertEqual(len(files_in(self.root)), 2)

    def repack(self, archive: Any, *extra: tarfile.TarInfo, **options: Any) -> Path:
        """In the pax format and in reverse order, with ./ and an entry for every directory."""
        folder = Path(tempfile.mkdtemp(dir=self.directory))
        subprocess.run(["tar", "-C", folder, "-xf", self.directory / archive], check=True)
        with tarfile.open(folder.with_suffix(".tar"), "w", format=tarfile.PAX_FORMAT, **options) as out:
            for path in sorted([folder, *folder.rglob("*")], reverse=True):
                out.add(path, f"./{path.relative_to(folder)}", recursive=False)
            for member in extra:
                out.addfile(member, io.BytesIO(APPLE_DOUBLE))
        return folder.with_suffix(".tar")

    def test_it_accepts_an_archive_that_was_packed_again(self) -> None:
        packers = [["tar", "-c", "."], ["tar", "-cz", "var", "etc"], ["tar", "--format=pax", "-c", "."],
                   ["tar", "--format=ustar", "--mode=777", "--owner=7", "-c", "."]]
        packers += [["bsdtar", "-czf", "-", "."]] if shutil.which("bsdtar") else []
        for archive in self.directory / self.ARCHIVE, *self.directory.glob("cluster/gateway-*.tar"):
            original = self.machine(archive.stem)
            self.install(original, archive)
            packed = self.repack(archive, entry("./etc/._steward", size=len(APPLE_DOUBLE)),
                                 pax_headers={"comment": "a\nb=c"})
            contents = [subprocess.check_output(one, cwd=packed.with_suffix("")) for one in packers]
            for number, content in enumerate([*contents, packed.read_bytes()]):
                root = self.machine(f"{archive.stem}-{number}")
                packed.write_bytes(content)
                with packed.open() as stream:
                    self.steward("install", "--root", root, "-", stdin=stream)
                subprocess.run(["diff", "-r", "--no-dereference", original, root], check=True)
                self.assertEqual(permissions_in(root), permissions_in(original))

    def test_it_refuses_foreign_members_in_an_archive_that_was_packed_again(self) -> None:
        allowed = "etc/steward/cluster.chain"
        folders = "./etc/cron.d", "./etc/stew", "./etc/..", "/etc", "/", "etc/steward/cluster.toml"
        for member in (*(entry(name, type=tarfile.DIRTYPE) for name in folders),
                       entry("./etc", type=tarfile.SYMTYPE, linkname="elsewhere"), entry("./var"),
                       entry("etc/steward/cluster.toml"), entry(f"./../{allowed}"),
                       entry("./etc/._steward"), entry(allowed, pax_headers={"path": "etc/passwd"})):
            self.assertIn("unexpected member",
                          self.install(self.root, self.repack(self.ARCHIVE, member), code=3))
        self.assertEqual(len(files_in(self.root)), 2)

    def test_it_refuses_pax_headers_that_it_cannot_follow(self) -> None:
        for record in {"size": "512"}, {"GNU.sparse.size": "9"}, {"linkpath": "elsewhere"}:
            bad = self.repack(self.ARCHIVE, entry("etc/steward/cluster.chain", pax_headers=record))
            self.assertIn("pax header", self.install(self.root, bad, code=3))
        bad = self.repack(self.ARCHIVE, pax_headers={"path": "abcd"})
        whole = bad.read_bytes()
        for start in b"13 path=", b"00 note=", b"99 note=", b"12 note=", b"13 note ", b"-1 note=":
            bad.write_bytes(whole.replace(b"13 path=", start, 1))
            self.assertIn("pax header", self.install(self.root, bad, code=3))
        self.assertEqual(len(files_in(self.root)), 2)

    def test_it_notices_damage_to_a_compressed_archive(self) -> None:
        whole = gzip.compress((self.directory / self.ARCHIVE).read_bytes())
        for content in whole[:300], whole[:-1], whole[:-8] + bytes(8):
            (self.directory / "bad.tgz").write_bytes(content)
            self.assertIn("is damaged", self.install(self.root, "bad.tgz", code=3))
        self.assertEqual(len(files_in(self.root)), 2)

    def test_it_bounds_names_and_decompression(self) -> None:
        bad = self.directory / "bad"
        for form in tarfile.PAX_FORMAT, tarfile.GNU_FORMAT:
            for length, words in (4096, "unexpected member"), (4097, "more than 4096 bytes"):
                bad.write_bytes(entry("a" * length).tobuf(form) + bytes(1024))
                self.assertIn(words, self.install(self.root, bad, code=3))
        padded = (self.directory / self.ARCHIVE).read_bytes() + bytes(32 << 20)
        bad.write_bytes(gzip.compress(padded, 1))
        self.assertIn("decompress it first", self.install(self.root, bad, code=3))
        bad.write_bytes(padded)
        self.install(self.root, bad)

    def test_it_explains_how_to_pack_a_folder(self) -> None:
        subprocess.run(["tar", "cf", "bad", self.repack(self.ARCHIVE).stem], cwd=self.directory, check=True)
        self.assertIn("tar -C FOLDER", self.install(self.root, "bad", code=3))

    def install_folder(self, folder: Path, code: int = 0) -> str:
        subprocess.run(["tar", "-C", folder, "-cf", self.directory / "packed", "."], check=True)
        return self.install(self.root, "packed", code=code)

    def test_it_notices_damaged_secrets_without_checksums(self) -> None:
        folder = self.repack(self.ARCHIVE).with_suffix("")
        keys = folder / "var/lib/steward/server-0-1/keys"
        shutil.copy(keys / "site.share", keys / "site-01.share")
        for name, field in ("site.share", "share"), ("server.key", "seed"), ("site-01.share", "share"):
            whole = (keys / name).read_text()
            secret = json.loads(whole)[field]
            contents = ["", whole[:100], whole.replace(secret, secret[:-1])]
            if name != "site-01.share":
                contents.append(whole.replace(secret, secret[:-16] + "0" * 16))
            if name == "site.share":
                contents.append((keys / "../../server-0-2/keys/site.share").read_text())
            for content in contents:
                (keys / name).write_text(content)
                self.assertIn(f"0-1/keys/{name} in packed is damaged", self.install_folder(folder, code=3))
            (keys / name).write_text(whole)
        self.assertEqual(len(files_in(self.root)), 2)

    def test_it_accepts_protected_secrets_if_they_are_whole(self) -> None:
        folder = self.repack(self.ARCHIVE).with_suffix("")
        share = folder / "var/lib/steward/server-0-1/keys/site.share"
        (self.directory / "keyfile").touch(0o600)
        (self.directory / "keyfile").write_bytes(os.urandom(32))
        self.steward("keys", "protect", "--new-keyfile=keyfile", share, share.with_name("server.key"))
        self.install_folder(folder)
        self.assertEqual((self.home / "keys/site.share").read_bytes(), share.read_bytes())
        share.write_bytes(share.read_bytes()[:-9])
        self.assertIn("is damaged", self.install_folder(folder, code=3))

    def test_it_notices_damage_inside_a_file(self) -> None:
        whole = (self.directory / self.ARCHIVE).read_bytes()
        with tarfile.open(self.directory / self.ARCHIVE) as good:
            places = [one.offset_data + one.size - 8 for one in good if "server-0-1/keys/" in one.name]
        self.assertEqual(len(places), 3)
        for place in places:
            other = b"1" if whole[place] == ord("0") else b"0"
            (self.directory / "bad.tar").write_bytes(whole[:place] + other + whole[place + 1:])
            self.assertIn("is damaged", self.install(self.root, "bad.tar", code=3))
        self.assertEqual(len(files_in(self.root)), 2)

    def test_it_says_when_it_keeps_a_key_that_it_cannot_read(self) -> None:
        self.install(self.root, self.ARCHIVE)
        (self.home / "keys/server.key").write_text("")
        self.assertIn("keep the archive", self.install(self.root, self.ARCHIVE))

    def test_a_metrics_host_cannot_add_to_an_env_file(self) -> None:
        for host in "a --frozen", "$(true)", 'a"\nHOST="b', "--frozen":
            self.assertIn("not a host name", self.steward(
                "init", self.site, "--out=other", "--metrics", f"--metrics-host={'s' * 56}={host}", code=3))

    def test_a_folder_may_have_the_name_of_an_env_file(self) -> None:
        sites = [f"--site={name}=" + ",".join(f"127.0.0.1:{one}" for one in free_ports(4))
                 for name in ("a", "a.env", "b")]
        self.steward("init", *sites, "--out=other")
        for gone, kept in ("a", "a.env"), ("a.env", "a"):
            self.install(self.root, "other/gateway-a.tar", "other/gateway-a.env.tar")
            self.uninstall(self.root, f"--gateway=gateway-{gone}", "--force")
            self.assertEqual(os.listdir(self.home.parent), [f"gateway-{kept}"])
            self.assertEqual(sorted(os.listdir(self.root / "etc/steward")),
                             ["cluster.toml", f"gateway-{kept}.env"])

    def test_it_follows_no_link_in_a_folder_of_the_service(self) -> None:
        self.install(self.root, self.ARCHIVE)
        elsewhere = self.machine("elsewhere")
        before = files_in(elsewhere)
        shutil.rmtree(self.home / "keys")
        (self.home / "keys").symlink_to(elsewhere)
        self.assertIn("symbolic link", self.install(self.root, self.ARCHIVE, code=3))
        self.uninstall(self.root, "--server", variables_of(self.root, "server-0-1")["NAME"], "--force")
        self.assertFalse(self.home.exists())
        self.assertEqual(files_in(elsewhere), before)
        self.assertEqual(enabled_on(self.root), ["server-0-0", "server-0-2", "server-0-3"])

    def test_a_machine_joins_another_cluster(self) -> None:
        self.install(self.root, self.ARCHIVE, "cluster/operator.tar")
        key = (self.home / "keys/server.key").read_bytes()
        self.steward("init", self.site, "--out=other")
        other = "other/host-127.0.0.1.tar"
        self.assertIn("steward uninstall --all", self.install(self.root, other, code=3))
        self.assertIn("different clusters", self.install(self.root, self.ARCHIVE, other, code=3))
        self.uninstall(self.root, "--all")
        self.assertEqual(enabled_on(self.root), [])
        self.install(self.root, other)
        self.uninstall(self.root, "--all", "--erase")
        self.assertEqual(os.listdir(self.root / "etc/steward"), ["old-1"])
        self.assertEqual(os.listdir(self.home.parent), ["old-1"])
        self.assertEqual((self.home.parent / "old-1/server-0-1/keys/server.key").read_bytes(), key)


class RunningCase(MachinesCase):
    """One site, whose member I has the host 127.0.0.(I+1). One further host is empty."""

    def start(self, members: int, site: str) -> None:
        self.port, self.gateway_port, self.http_port = sorted(free_ports(3))
        addresses = [f'"127.0.0.{i + 1}:{self.port}"' for i in range(members)]
        (self.directory / "file.toml").write_text(
            'name = "test"\nwide = "paxos"\nsite_faults = 0\n[[site]]\nname = "home"\nfaults = 1\n'
            + site.format(*addresses))
        self.steward("init", "--cluster=file.toml", "--metrics",
                     f"--metrics-offset={self.http_port - self.port}")
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.hosts = {f"127.0.0.{i}": self.machine(f"host{i}") for i in range(1, members + 2)}
        for host, root in list(self.hosts.items())[:members]:
            self.install(root, f"cluster/host-{host}.tar")
            self.start_units(root)
        self.settings = self.machine("operator") / "etc/steward"
        self.install(self.directory / "operator", "cluster/spare-operator.tar")
        self.operator = ["--cluster", self.settings / "cluster.toml", "--client=spare",
                         "--keys", self.settings / "client-spare"]
        self.steward("cluster", "found", *self.operator)
        self.wait_until_ready()

    def start_units(self, root: Path) -> None:
        """Runs the commands of the packaged units that are enabled."""
        units = Path(__file__).parents[2] / "packaging/systemd"
        for party in set(enabled_on(root)) - set(self.processes):
            kind, instance = party.split("-", 1)
            unit = (units / f"steward-{kind}@.service").read_text().replace("\\\n", "")
            command = unit.split("\nExecStart=steward", 1)[1].split("\n")[0].replace("%i", instance)
            process = subprocess.Popen(
                ["sh", "-c", f'exec "$0"{command.replace(" /", f" {root}/")}', STEWARD],
                env=variables_of(root, party), stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            self.processes[party] = process

    def stop(self, party: str) -> None:
        self.processes[party].terminate()
        self.processes[party].wait(PATIENCE_S)

    def targets(self) -> dict[str, str]:
        return {one["targets"][0]: one["labels"].get("name", "gateway")
                for one in json.loads((self.settings / "steward-targets.json").read_text())}

    def wait_until_ready(self) -> None:
        def is_ready(target: str) -> bool:
            try:
                direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                direct.open(f"http://{target}/ready", timeout=PATIENCE_S).close()
                return True
            except OSError:
                return False

        wait_for("all targets are ready", lambda: all(map(is_ready, self.targets())))

    def name_at(self, host: str) -> str:
        return self.targets()[f"{host}:{self.http_port}"]

    def propose_replacement(self, host: str, *more: str) -> dict[str, str]:
        """Returns the archives that the command wants installed, by host."""
        for folder in self.directory.glob("new/server-*"):
            shutil.rmtree(folder)
        said = self.steward("cluster", "replace-server", *self.operator, "--site=home", "--server",
                            f"{host}:{self.port}", *more, "--out=new", "--no-wait")
        commands = [line.split() for line in said.splitlines() if "steward install" in line]
        return {words[1].removeprefix("root@"): words[-1] for words in commands}

    def complete(self, archives: dict[str, str]) -> str:
        for host, archive in archives.items():
            self.install(self.hosts[host], archive)
            self.start_units(self.hosts[host])
        said = self.steward("cluster", "resume", *self.operator)
        self.wait_until_ready()
        return said


class SiteWithShares(RunningCase):
    def replace_a_server_whose_host_is_down(self) -> None:
        old, name = self.hosts["127.0.0.3"], self.name_at("127.0.0.3")
        self.assertIn("still belongs", self.uninstall(old, "--server", name, code=3))
        self.stop("server-0-2")
        archives = self.propose_replacement("127.0.0.3", "--address", f"127.0.0.5:{self.port}")
        self.assertEqual(set(archives), set(self.hosts) - {"127.0.0.3"})
        self.assertIn("not installed on this machine", self.install(old, archives["127.0.0.1"], code=3))
        said = self.complete(archives)
        self.assertIn(f"ssh root@127.0.0.3 steward uninstall --server {name}\n", said)
        self.assertIn("steward-targets.json is up to date", said)
        self.assertEqual(enabled_on(self.hosts["127.0.0.5"]), [f"server-{self.name_at('127.0.0.5')}"])
        (share,) = self.hosts["127.0.0.1"].glob("var/lib/steward/server-0-0/keys/site-*.share")
        self.assert_private(share)

        shutil.copytree(old, self.directory / "keyless", symlinks=True)
        (self.directory / "keyless/var/lib/steward/server-0-2/keys/server.key").unlink()
        self.uninstall(self.directory / "keyless", "--server", name, code=3)
        self.uninstall(self.directory / "keyless", "--server", name, "--chain",
                       self.settings / "cluster.chain")
        self.uninstall(old, "--server", name)
        self.assertEqual([path.name for path in old.rglob("*") if not path.is_dir()
                          and path.name not in ("passwd", "cluster.toml")], [])

    def add_a_second_gateway(self) -> None:
        add = ("client", "add", "gateway-home-2", *self.operator, "--site=home", "--out=new",
               f"--port={self.gateway_port}")
        self.steward(*add, "--no-wait")
        root = self.machine("application")
        self.install(root, "new/gateway-home-2.tar")
        self.steward("cluster", "withdraw", *self.operator)
        shutil.rmtree(self.directory / "new/client-gateway-home-2")

        (self.directory / "new/gateway-home-2.tar.new").touch()  # where it would be written first
        before = files_in(self.directory / "new")
        self.steward(*add, code=3)
        self.assertEqual(files_in(self.directory / "new"), before)
        (self.directory / "new/gateway-home-2.tar.new").unlink()

        self.steward(*add, "--metrics-host=127.0.0.6")
        self.assertIn("never overwritten", self.install(root, "new/gateway-home-2.tar", code=3))
        self.uninstall(root, "--gateway=gateway-home-2", "--force")
        self.install(root, "new/gateway-home-2.tar")
        http = f"127.0.0.6:{self.gateway_port + self.http_port - self.port}"
        self.assertEqual(self.targets()[http], "gateway")
        options = root / "etc/steward/gateway-home-2.env"
        self.assertIn(f"--http {http}", options.read_text())
        # That port is not reserved for this test.
        options.write_text(options.read_text().replace(f"--http {http}", ""))
        self.start_units(root)
        with wait_for("the gateway listens", self.connect) as redis:
            self.assertEqual(redis.command("INCR", "count"), 1)
        self.stop("gateway-home-2")
        self.assertIn("client disable", self.uninstall(root, "--gateway=gateway-home-2", code=3))
        self.steward("client", "disable", "gateway-home-2", *self.operator)
        self.assertNotIn(http, self.targets())
        self.uninstall(root, "--gateway=gateway-home-2", "--chain", self.settings / "cluster.chain")

    def connect(self) -> Optional[Redis]:
        try:
            return Redis("127.0.0.1", self.gateway_port, timeout_s=PATIENCE_S)
        except OSError:
            return None

    def replace_a_server_at_its_address(self) -> None:
        root, name = self.hosts["127.0.0.2"], self.name_at("127.0.0.2")
        self.wait_until_ready()
        archives = self.propose_replacement("127.0.0.2")
        self.assertTrue((self.directory / "new/host-127.0.0.2.tar.old-1").exists())
        self.install(root, "cluster/host-127.0.0.4.tar")  # a neighbour, which is to stay
        self.assertIn(f"steward uninstall --server {name}", self.install(root, archives["127.0.0.2"]))
        new, = set(enabled_on(root)) - {"server-0-3"}
        self.assertEqual(enabled_on(root), ["server-0-3", new])
        self.assertNotEqual(new, "server-0-1")
        self.assertIn("may be pending", self.uninstall(root, "--server", new[len("server-"):], code=3))
        self.refuse_older_archives(root, new, archives["127.0.0.2"])
        self.stop("server-0-1")
        self.complete(archives)
        self.assertEqual(f"server-{self.name_at('127.0.0.2')}", new)
        self.uninstall(root, "--server", name)
        self.assertIn("it was removed", self.install(root, "cluster/host-127.0.0.2.tar", code=3))

    def refuse_older_archives(self, root: Path, new: str, archive: str) -> None:
        self.assertIn("out of date", self.install(root, "cluster/host-127.0.0.2.tar", code=3))
        self.assertEqual(enabled_on(root), ["server-0-3", new])
        withdrawn = self.directory / "withdrawn"
        shutil.copytree(root, withdrawn, symlinks=True)
        (withdrawn / WANTED / f"steward-{new.replace('-', '@', 1)}.service").unlink()
        self.install(withdrawn, "cluster/host-127.0.0.2.tar")
        self.assertIn("out of date", self.install(withdrawn, archive, code=3))
        self.assertEqual(enabled_on(withdrawn), ["server-0-1", "server-0-3"])

    def refuse_the_archive_of_a_moved_server(self) -> None:
        self.steward("cluster", "move-server", *self.operator, "--server", self.name_at("127.0.0.4"),
                     "--address", f"127.0.0.3:{self.port}")
        root = self.hosts["127.0.0.4"]
        shutil.copy(self.settings / "cluster.chain", root / "etc/steward")
        self.install(root, "cluster/host-127.0.0.4.tar")
        (root / WANTED / "steward-server@0-3.service").unlink()
        self.assertIn("has moved", self.install(root, "cluster/host-127.0.0.4.tar", code=3))
        self.assertEqual(enabled_on(root), [])

    def replace_a_server_with_tar(self, older_chain: bytes) -> None:
        self.stop("server-0-0")
        root = self.hosts["127.0.0.1"]
        (root / "etc/steward/cluster.chain").write_bytes(older_chain)
        for host, archive in self.propose_replacement("127.0.0.1").items():
            subprocess.run(["tar", "-C", self.hosts[host], "--skip-old-files", "-xf", archive],
                           cwd=self.directory, check=True)
        self.start_units(root)
        self.complete({})

    def test_new_members_are_installed_from_their_archives(self) -> None:
        self.start(4, 'protocol = "pbft"\nscheme = "bls12-381"\nservers = [{}, {}, {}, {}]\n')
        self.replace_a_server_whose_host_is_down()
        older_chain = (self.settings / "cluster.chain").read_bytes()
        self.add_a_second_gateway()
        self.replace_a_server_at_its_address()
        self.replace_a_server_with_tar(older_chain)
        self.assertEqual(self.steward("cluster", "targets", *self.operator),
                         (self.settings / "steward-targets.json").read_text())

        root = self.machine("late")
        chain = root / "etc/steward/cluster.chain"
        lengths = []
        for archive in "gateway-home-2.tar", "host-127.0.0.1.tar", "gateway-home-2.tar":
            self.install(root, f"new/{archive}")
            lengths.append(chain.stat().st_size)
        self.assertLess(lengths[0], lengths[1])
        self.assertEqual(lengths[1], lengths[2])
        self.refuse_the_archive_of_a_moved_server()


if __name__ == "__main__":
    unittest.main()
