"""Tests that the Debian package behaves as docs/INSTALLING.md describes. Run `./run test-systemd` as root.

Three disks start with a minimal Debian. On n1 the package is installed, upgraded and removed. n2 only monitors.
n3 is never booted.
"""
import json
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

import bed
from bed import ROOT, run

WORK = "{name: work, command: [/usr/bin/sleep, infinity]}"
INSTALL = """apt-get install -y /muster.deb; muster init --name n1 --cluster bed --advertise 10.77.0.1
    systemctl enable --now muster; until muster masters; do sleep 0.1; done"""
ONE_OF_THREE = """cluster: plain
node: {name: a}
data_dir: /var/lib/muster/plain
allow_workloads: false
gossip: {keyring: /etc/muster/keyring}
masters: [{name: a, rpc: "127.0.0.1:7947"}, {name: b, rpc: "127.0.0.2:7947"}, {name: c, rpc: "127.0.0.3:7947"}]
"""
TARBALL = 'tar xf "$source" -C "$root/root"; chroot "$root" sh -c "/root/muster-*/install.sh"'
EXAMPLES = ROOT / "systemd/examples"
IMAGES = ("web-ui.png", "concepts.svg")


def built(pattern):
    """Returns the only package for this machine's architecture that matches the pattern."""
    directory = pathlib.Path(os.environ.get("MUSTER_PACKAGES", ROOT / "build"))
    package, = directory.glob(pattern.format(deb=run("dpkg", "--print-architecture").strip(), rpm=os.uname().machine))
    return package


class Manual(unittest.TestCase):
    def test_links_in_the_installed_manual_resolve(self):
        package = built("muster_*_{deb}.deb")
        with tempfile.TemporaryDirectory() as root:
            run("dpkg-deb", "--extract", package, root)
            manual = pathlib.Path(root, "usr/share/doc/muster")
            pages = list(manual.rglob("*.md"))
            links = [page.parent / link for page in pages
                     for link in re.findall(r"\]\(([^)#\s]+)", page.read_text()) if "://" not in link]
            self.assertGreater(len(links), 100)
            self.assertEqual([link for link in links if not link.exists()], [])
            units = pathlib.Path(root, "usr/lib/systemd/system").glob("*.*")
            named = {name for file in (*pages, *units)
                     for name in re.findall(r"/usr/share/doc/muster/([\w/-]+\.\w+)", file.read_text())}
            self.assertLessEqual({"postgresql-member.sh", "reference/README.md"}, named)
            self.assertEqual([name for name in (*named, *IMAGES) if not (manual / name).exists()], [])


class Files(unittest.TestCase):
    def assert_whole(self, prefix, packed=""):
        self.assertEqual([name for name in (
            "bin/muster", "lib/systemd/system/muster.service", "lib/sysusers.d/muster.conf",
            "lib/tmpfiles.d/muster.conf", "share/bash-completion/completions/muster",
            "share/zsh/vendor-completions/_muster", "share/fish/vendor_completions.d/muster.fish",
            f"share/man/man1/muster.1{packed}", f"share/man/man5/muster.yaml.5{packed}", "share/doc/muster/muster.yaml",
            "share/muster/prometheus/muster_alerts.yml", "share/muster/grafana/provisioning/datasources/muster.yml",
            "share/muster/monitoring-only.conf") if not (prefix / name).stat().st_size], [])

    def assert_has_the_runtime_of_the_compiler(self, prefix):
        loaded = dict(re.findall(r"(\S+) => (\S+)", run("ldd", prefix / "bin/muster")))
        for name in ("libstdc++.so.6", "libgcc_s.so.1"):
            self.assertTrue((prefix / "lib/muster" / name).samefile(loaded[name]), loaded[name])
        sections = run("readelf", "--dynamic", prefix / "bin/muster", *(prefix / "lib/muster").glob("*.so*"))
        self.assertEqual(re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", sections), ["$ORIGIN/../lib/muster"])
        licences = prefix / "share/doc/muster/bundled"
        self.assertIn("GCC RUNTIME LIBRARY EXCEPTION", (licences / "gcc-runtime").read_text())
        self.assertTrue((licences / "common/GPL-3").exists())

    def test_the_package_has_all_files_except_a_configuration(self):
        package = built("muster_*_{deb}.deb")
        with tempfile.TemporaryDirectory() as root:
            run("dpkg-deb", "--extract", package, root)
            self.assertEqual([one.name for one in pathlib.Path(root).iterdir()], ["usr"])
            self.assert_whole(pathlib.Path(root, "usr"), ".gz")
            self.assert_has_the_runtime_of_the_compiler(pathlib.Path(root, "usr"))
        self.assertNotIn("raft", run("dpkg-deb", "--field", package, "Depends"))
        self.assertIn("raft (= ", run("dpkg-deb", "--field", package, "Built-Using"))

    def test_the_tarball_has_the_same_files_and_needs_only_glibc_from_the_machine(self):
        run("sha256sum", "--check", "SHA256SUMS", cwd=built("SHA256SUMS").parent)
        with tempfile.TemporaryDirectory() as root:
            run("tar", "xf", built("muster-*-linux-{deb}.tar.gz"), "-C", root)
            prefix, = pathlib.Path(root).glob("*/files")
            self.assert_whole(prefix)
            self.assert_has_the_runtime_of_the_compiler(prefix)
            libraries = dict(re.findall(r"(\S+) => (\S+)", run("ldd", prefix / "bin/muster")))
            self.assertLessEqual({name for name, path in libraries.items() if not path.startswith(root)},
                                 {"libc.so.6", "libm.so.6", "libresolv.so.2", "libdl.so.2", "libpthread.so.0"})
            self.assertRegex((prefix / "share/doc/muster/bundled/README").read_text(),
                             r"\nlibssl3\w*: openssl .*Apache")

    def test_another_prefix_has_the_same_files(self):
        # `cmake --install` would leave this file in the build directory, owned by root.
        self.addCleanup((bed.BINARY.parent / "install_manifest.txt").unlink, missing_ok=True)
        with tempfile.TemporaryDirectory() as root:
            prefix = pathlib.Path(root)
            run("cmake", "--install", bed.BINARY.parent, "--prefix", prefix)
            self.assert_whole(prefix)
            unit = (prefix / "lib/systemd/system/muster.service").read_text()
            self.assertIn(f"ExecStart={prefix}/bin/muster agent", unit)
            self.assertNotIn("/usr/bin/muster", unit)
            self.assertIn("\nReadWritePaths=-/usr/local\n", unit)  # a system path, so the prefix does not change it
            self.assertIn(f" {prefix}/share/muster/", (prefix / "share/muster/monitoring-only.conf").read_text())
            page = (prefix / "share/man/man1/muster.1").read_text().replace("\\-", "-")
            options = re.findall(r"--[a-z-]+", run(prefix / "bin/muster", "join", "--help"))
            self.assertIn("--advertise", options)
            self.assertEqual([option for option in options if option not in page], [])
            self.assertIn("\nExample:\n.B muster join ", page)
            self.assertIn("\n.B rollback\nrollout revert\n", page)


class RecipeFiles(bed.Nodes):
    """Tests that each kind of installation has the recipes' files at the paths that the pages print."""

    def after(self, installation, source, script):
        """Installs muster on an empty disk, runs the script there, and returns its output.

        `installation` is a shell command. It finds the disk's root in $root, and `source` in $source.
        """
        with tempfile.TemporaryDirectory() as disk:
            return run("unshare", "--mount", "--pid", "--fork", "sh", "-ec", f"""
                root=$1/root source=$3; mkdir "$1/upper" "$1/work" "$root"
                mount -t overlay overlay -o "lowerdir=$2,upperdir=$1/upper,workdir=$1/work" "$root"
                mount -t proc proc "$root/proc"
                {{ {installation}; }} >&2
                chroot "$root" sh -ec "$4" """, "sh", disk, self.directory / "rootfs", source, script)

    def assert_installed(self, installation, source):
        pages = "".join(page.read_text() for page in (ROOT / "docs/recipes").glob("*.md"))
        names = set(re.findall(r"/usr/share/doc/muster/([\w/-]+\.\w+)", pages))
        self.assertLessEqual({"postgresql-member.sh", "shop/redis.yaml"}, names)
        names = " ".join(sorted(names | {f"shop/{file.name}" for file in (EXAMPLES / "shop").glob("*.*")}))
        self.assertEqual(self.after(installation, source, f"cd /usr/share/doc/muster; sha256sum {names}"),
                         run("sha256sum", *names.split(), cwd=EXAMPLES))

    def test_the_deb(self):
        self.assert_installed('dpkg-deb --extract "$source" "$root"', built("muster_*_{deb}.deb"))

    def test_the_rpm(self):
        self.assert_installed('rpm --root "$root" --install --nodeps "$source"', built("muster-*.{rpm}.rpm"))

    def test_the_tarball_also_when_installed_twice(self):
        self.assert_installed(f"{TARBALL}; {TARBALL}", built("muster-*-linux-{deb}.tar.gz"))

    def test_run_install(self):
        self.assert_installed('"$source" install "$root"', ROOT / "run")

    def test_the_tarball_removes_its_link_and_keeps_a_directory_of_that_name(self):
        self.after(TARBALL, built("muster-*-linux-{deb}.tar.gz"), """
            /root/muster-*/install.sh --uninstall; test ! -L /usr/share/doc/muster
            mkdir /usr/share/doc/muster; /root/muster-*/install.sh 2>/root/errors; grep warning /root/errors
            /root/muster-*/install.sh --uninstall; rmdir /usr/share/doc/muster""")


class WithPackage(bed.Nodes):
    """Base class that puts /muster.deb on the disks of three nodes, with its dependencies in apt's cache."""
    fetched = set()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for node in ("n1", "n2", "n3"):
            cls.stage_package(node, cls.directory, built("muster_*_{deb}.deb"))

    @classmethod
    def stage_package(cls, node, system, package, name="muster.deb"):
        """Puts a package and its dependencies on the node's disk, because nodes cannot reach a mirror.

        `system` is the directory that contains the node's rootfs.
        """
        root, cache, disk = system / "rootfs", system / "archives", cls.directory / node / "upper"
        (cache / "partial").mkdir(parents=True, exist_ok=True)
        apt = ["apt-get", "-qq", "-y", "-o", f"Dir={root}", "-o", "Dir::Bin::methods=/usr/lib/apt/methods",
               "-o", f"Dir::State::status={root}/var/lib/dpkg/status", "-o", f"Dir::Cache::archives={cache}",
               "-o", "APT::Sandbox::User=root"]
        if (system, package) not in cls.fetched:
            cls.fetched.add((system, package))
            run(*apt, "update")
            run(*apt, "install", "--download-only", package)
        shutil.copytree(cache, disk / "var/cache/apt/archives", dirs_exist_ok=True)
        shutil.copy(package, disk / name)

    @classmethod
    def shell(cls, node, command, **options):
        return cls.bed("sh", node, "env", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", command, **options)

    @classmethod
    def muster(cls, *words):
        return cls.bed("sh", "n1", "muster", *words)


class Package(WithPackage):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for node in ("n1", "n3"):
            shutil.copy(ROOT / "build/newer/muster.deb", cls.directory / node / "upper/newer.deb")
        cls.bed("up", 2)
        begun = time.monotonic()
        cls.shell("n1", INSTALL)
        print(f"a healthy node of one {time.monotonic() - begun:.1f} s after `apt install` began")

    def wait_logged(self, node, pattern):
        self.wait_for(pattern, lambda: re.search(pattern, self.shell(node, "journalctl --output=cat")))

    def agent(self, node="n1"):
        """Waits until the agent's unit is active, and returns the agent's process id."""
        self.wait_for("the agent", lambda: "active" in self.shell(node, "systemctl is-active muster || true").split())
        return int(self.shell(node, "systemctl show --property MainPID --value muster"))

    def instance_pid(self):
        workload, = json.loads(self.shell("n1", "until muster workloads -o json; do sleep 0.1; done"))["workloads"]
        return workload["instances"][0]["pid"]

    def installed(self):
        return self.shell("n1", "dpkg-query --show --showformat '${Version} ${db:Status-Status}' muster")

    def test_lintian_finds_no_errors(self):
        run("lintian", "--fail-on", "error", built("muster_*_{deb}.deb"))

    def others(self):
        """Returns the process ids of services that an upgrade must not restart."""
        return self.shell("n1", "systemctl show --property MainPID dbus systemd-journald")

    def test_an_upgrade_over_a_bad_configuration_reports_it_and_keeps_the_instances(self):
        self.shell("n1", "muster apply --wait -f -", input=WORK)
        work, file = self.instance_pid(), "/etc/muster/muster.yaml"
        self.shell("n1", f"cp -p {file} /root/good; echo 'lisen: {{}}' >>{file}")
        self.assertIn("Job for muster.service failed", self.shell("n1", "dpkg --install /muster.deb 2>&1"))
        self.wait_logged("n1", "lisen: unknown key")
        with self.assertRaisesRegex(RuntimeError, "Job for muster.service failed"):
            self.shell("n1", f"rm {file}; mkdir {file}; systemctl restart muster")
        self.wait_logged("n1", f"{file}.* directory")
        self.shell("n1", f"rmdir {file}; mv /root/good {file}; systemctl start muster")
        self.assertEqual(self.instance_pid(), work)
        self.assertTrue(self.runs("n1", work))
        with self.assertRaisesRegex(RuntimeError, f": 78\n.*{file}.*Permission denied"):
            self.shell("n1", f"setpriv --reuid nobody --regid nogroup --clear-groups muster agent --config {file}")

    def test_a_removal_stops_instances_that_have_no_agent(self):
        self.shell("n1", "muster apply --wait -f -", input=WORK)
        work = self.instance_pid()
        self.shell("n1", "mv /etc/muster/muster.yaml /root/good; ! systemctl restart muster")
        self.addCleanup(self.shell, "n1", "rm /root/good; dpkg --purge muster; " + INSTALL)
        self.assertTrue(self.runs("n1", work))
        self.shell("n1", "dpkg --remove muster")
        self.wait_for("its end", lambda: not self.runs("n1", work))
        self.assertEqual(self.shell("n1", "systemctl list-units --no-legend --state running,failed 'muster*'"), "")

    def test_a_node_is_upgraded_and_removed(self):
        self.shell("n1", "muster apply --wait -f -", input=WORK)
        first, work, before, others = self.agent(), self.instance_pid(), self.installed(), self.others()

        with self.assertRaisesRegex(RuntimeError, "No space left on device"):
            self.shell("n1", "mount -t tmpfs -o size=64k full /usr/share/doc/muster; apt-get install -y /newer.deb")
        self.assertEqual((self.installed(), self.instance_pid()), (before, work))
        self.shell("n1", "umount /usr/share/doc/muster")

        self.shell("n1", "dpkg --unpack /newer.deb")  # simulates an upgrade that is interrupted here
        self.assertEqual(self.instance_pid(), work)
        self.assertNotIn("version of before", self.shell("n1", "dpkg --configure --pending 2>&1"))
        self.assertNotEqual(self.installed(), before)
        second = self.agent()
        self.assertNotEqual(second, first)
        self.assertEqual(self.instance_pid(), work)

        self.shell("n1", "apt-get install -y --allow-downgrades /muster.deb")
        self.assertEqual(self.installed(), before)
        self.assertNotEqual(self.agent(), second)
        self.assertEqual(self.instance_pid(), work)
        self.assertTrue(self.runs("n1", work))
        self.assertEqual(self.others(), others)

        self.shell("n1", "systemctl stop muster; apt-get install -y /newer.deb")
        # an upgrade does not start a stopped agent
        self.assertIn("inactive", self.shell("n1", "systemctl is-active muster || true"))
        self.shell("n1", "systemctl start muster")
        work = self.instance_pid()

        self.assertNotIn("runs on", self.shell("n1", "apt-get remove -y muster 2>&1"))
        self.assertFalse(self.runs("n1", work))
        self.assertIn("node.key", self.shell("n1", "ls /var/lib/muster/identity"))
        self.shell("n1", "apt-get purge -y muster")
        self.assertEqual(self.shell("n1", "find / -xdev -name '*muster*' -not -name muster.deb"), "")
        self.shell("n1", INSTALL)  # a fresh installation works after the purge

    def test_a_node_that_only_monitors_needs_no_root(self):
        token = re.search(r"MUSTER-1-\S+", self.shell("n1", "muster token create --role agent"))[0]
        self.shell("n2", "apt-get install -y /muster.deb; mount -t tmpfs -o size=512k home /home")
        self.assertEqual(self.shell("n2", "systemctl show --value --property ActiveState,UnitFileState muster").split(),
                         ["inactive", "disabled"])
        self.shell("n2", f"""muster join --token {token} --name n2 --advertise 10.77.0.2 10.77.0.1:7948
            echo 'allow_workloads: false' >>/etc/muster/muster.yaml
            echo 'metrics: {{listen: "127.0.0.1:9100"}}' >>/etc/muster/muster.yaml
            mkdir /etc/systemd/system/muster.service.d
            ln -s /usr/share/muster/monitoring-only.conf /etc/systemd/system/muster.service.d/
            systemctl enable --now muster""")
        self.assertEqual(self.shell("n2", f"stat --format %U /proc/{self.agent('n2')}"), "muster\n")
        node = self.wait_for("n2 among the nodes", lambda: [
            one for one in json.loads(self.shell("n1", "muster nodes -o json"))["nodes"] if one["name"] == "n2"])[0]
        self.assertEqual((node["state"], node["takes_workloads"]), ("alive", False))
        self.shell("n2", "echo 'log: {level: warn}' >>/etc/muster/muster.yaml; systemctl reload muster")
        self.wait_logged("n2", "in force now: log.level")
        metrics = self.shell("n2", """exec bash -c 'exec 3<>/dev/tcp/127.0.0.1/9100
            printf "GET /metrics HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3'""")
        missing = [name for name in ("timex_sync_status", "cpu_seconds_total", 'filesystem_size_bytes{.*"/run"',
                                     'filesystem_size_bytes{.*"/home".* 524288$', 'filesystem_readonly{.*"/home".* 0$')
                   if not re.search(f"^node_{name}", metrics, re.M)]
        self.assertEqual(missing, [])
        self.shell("n2", "touch /tmp/flag /dev/plugged")
        for path in ("/tmp/flag", "/dev/plugged"):  # paths that the agent's sandbox hides
            check = {"kind": "Check", "name": "seen", "file": {"path": path}, "constraints": ["node == n2"]}
            self.shell("n1", f"echo '{json.dumps(check)}' | muster apply --wait -f -; muster check delete seen")
        exposure = re.search(r"exposure level .*: ([\d.]+)", self.shell("n2", "systemd-analyze security muster"))[1]
        print(f"systemd-analyze security of a node that only monitors: {exposure}")
        self.assertLessEqual(float(exposure), 2.0)

        # The node also runs without root as a master of a plain cluster, with its own keyring and no other masters.
        self.shell("n2", """systemctl stop muster; cat >/etc/muster/muster.yaml
            muster keyring generate -f /etc/muster/keyring; chown muster /etc/muster/keyring
            systemctl start muster""", input=ONE_OF_THREE)
        self.wait_for("its status", lambda: "master, no quorum of masters" in self.shell(
            "n2", "systemctl show --property StatusText muster"))

    def contained(self, script):
        """Installs the package on n3's disk, runs the script there as PID 1, and returns its output."""
        return run("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "sh", "-ec", """
            mkdir -p "$1/n3/work" "$1/n3/root"; cd "$1/n3"; ip link set lo up
            mount -t overlay overlay -o "lowerdir=$1/rootfs,upperdir=upper,workdir=work" root
            mount -t proc proc root/proc
            echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/quick
            exec chroot root sh -ec "{ dpkg --install /muster.deb || apt-get install -fy; } >&2; exec 2>&1; $2"
            """, "sh", self.directory, script, timeout=300)

    def test_a_container_needs_no_running_systemd(self):
        output = self.contained(f"""
            muster init --name n3 --cluster alone --advertise 127.0.0.1
            muster agent --config /etc/muster/muster.yaml &
            until muster masters; do kill -0 $!; sleep 0.1; done
            echo '{WORK}' | muster apply --wait -f -
            dpkg --install /newer.deb
            muster workloads -o json
            dpkg --remove muster
            kill -INT $!; wait $!
            apt-get purge -y muster; test ! -e /var/lib/muster""")
        self.assertRegex(output, r'(?s)process \d+, still runs the version of before.*"phase": ?"ready"'
                                 r".*process \d+, runs on with its workloads")

    def test_a_purge_empties_a_data_disk_and_keeps_mounts_below_it(self):
        output = self.contained("""
            mount -t tmpfs data /var/lib/muster; cd /var/lib/muster; mkdir identity snapshots
            mount -t tmpfs backups snapshots; touch identity/node.key snapshots/last
            dpkg --purge muster; echo left: $(find . -type f)""")
        self.assertIn("left: ./snapshots/last\n", output)
        self.assertIn("/var/lib/muster is kept", output)

    def test_a_purge_removes_the_keys_behind_a_symlink(self):
        self.assertIn("left: /srv/data\n", self.contained("""
            mv /var/lib/muster /srv/data; ln -s /srv/data /var/lib/muster
            muster init --name n3 --cluster alone --advertise 127.0.0.1
            dpkg --purge muster; rm -f /var/lib/muster; echo left: $(find /srv/data)"""))


if __name__ == "__main__":
    bed.main()
