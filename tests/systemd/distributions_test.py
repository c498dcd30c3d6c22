"""Tests the packages on Debian 12 and 13 in one cluster. Run `./run test-packages` as root.

n1 (Debian 12) and n2 (Debian 13) install the same .deb. n3 (Debian 13) installs the tarball, and n4 (Debian 13)
the .rpm.
"""
import hashlib
import io
import json
import os
import re
import shutil
import tarfile
import time

import bed
import package_test
from bed import ROOT, run
from package_test import built

SUITES = {"n1": "bookworm", "n2": "trixie", "n3": "trixie", "n4": "trixie"}
MASTERS = ("n1", "n2", "n3")
SERVER = """use IO::Socket::INET;
$listener = IO::Socket::INET->new(LocalPort => shift, Listen => 9, ReuseAddr => 1) or die;
open $file, "<", shift or die; $content = join "", <$file>;
while ($client = $listener->accept) {
    1 while <$client> =~ /\\S/;
    print $client "HTTP/1.0 200 OK\\r\\n\\r\\n$content";
    close $client;
}
"""
WEB = """name: web
artifacts: [{{url: "http://10.77.0.1:8000/web.tar.gz", sha256: {sha256}}}]
command: [perl, $(MUSTER_ARTIFACTS)/server.pl, "8080", /etc/hostname]
port: 8080
readiness: {{httpGet: {{path: /}}, periodSeconds: 0.2}}
"""
GET = "exec 3<>/dev/tcp/10.77.0.$1/8080; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; tail -n 1 <&3"


class Distributions(package_test.WithPackage):
    @classmethod
    def setUpClass(cls):
        super(package_test.WithPackage, cls).setUpClass()
        for node, suite in SUITES.items():
            system = ROOT / "build" / f"bed-{suite}"
            if (cls.directory / "rootfs.key").read_text().startswith(suite):
                system = cls.directory
            run(bed.HERE / "rootfs.sh", system, env={**os.environ, "MUSTER_SUITE": suite})
            (cls.directory / node / "upper").mkdir(parents=True)
            (cls.directory / node / "rootfs").symlink_to(system / "rootfs")
            if node in ("n1", "n2"):
                cls.stage_package(node, system, built("muster_*_{deb}.deb"))
        shutil.copy(built("muster-*-linux-{deb}.tar.gz"), cls.directory / "n3/upper/muster.tar.gz")
        cls.bed("up", len(SUITES))

    def publish(self):
        """Serves an archive with a web server program from n1, and returns the archive's checksum."""
        archive = self.directory / "n1/upper/web.tar.gz"
        with tarfile.open(archive, "w:gz") as packed:
            entry = tarfile.TarInfo("server.pl")
            entry.size = len(SERVER)
            packed.addfile(entry, io.BytesIO(SERVER.encode()))
        self.shell("n1", "cat >/server.pl; systemd-run --unit files perl /server.pl 8000 /web.tar.gz", input=SERVER)
        return hashlib.sha256(archive.read_bytes()).hexdigest()

    def serving(self, asking, among):
        """Returns the nodes of `among` that answer the node `asking` on the workload's port."""
        return [node for node in among if node == self.bed(
            "sh", asking, "sh", "-c", 'timeout 1 bash -c "$@" || true', "sh", GET, "bash", node[1:]).strip()]

    def test_one_secured_cluster_serves_an_artifact_and_heals(self):
        web = WEB.format(sha256=self.publish())
        begun = time.monotonic()
        self.shell("n1", "apt-get install -y /muster.deb; muster init --name n1 --cluster bed --advertise 10.77.0.1;"
                         "systemctl enable --now muster")
        token = re.search(r"MUSTER-1-\S+", self.muster("token", "create", "--role", "master", "--uses", "2"))[0]
        for node, install in (("n2", "apt-get install -y /muster.deb"),
                              ("n3", "tar xf /muster.tar.gz -C /root; /root/muster-*/install.sh")):
            self.shell(node, f"{install}; muster join --token {token} 10.77.0.1; systemctl enable --now muster")
        self.shell("n1", "muster apply --wait -f -", input=web)
        self.assertEqual(len(self.serving("n4", MASTERS)), 1)
        print(f"from three fresh nodes to an answer of the artifact's program: {time.monotonic() - begun:.1f} s")
        self.shell("n3", "grep /usr/local/lib/muster/libssl /proc/$(systemctl show -P MainPID muster)/maps")

        self.wait_for("a node to download ahead", lambda: sum(
            bool(self.shell(node, "find /var/lib/muster -name server.pl")) for node in MASTERS) > 1)
        for _ in MASTERS:
            self.wait_for("three voters", lambda: self.voters() == len(MASTERS), 60)
            lost, = self.wait_for("one instance", lambda: len(found := self.serving("n4", MASTERS)) == 1 and found, 60)
            self.bed("kill", lost)
            self.wait_for(f"another node than {lost} to serve", lambda lost=lost: self.serving(
                "n4", [node for node in MASTERS if node != lost]), 60)
            self.bed("start", lost)
            if lost == "n1":
                self.shell("n1", "systemd-run --unit files perl /server.pl 8000 /web.tar.gz")
        self.wait_for("three voters", lambda: self.voters() == len(MASTERS), 60)

        self.shell("n3", "/root/muster-*/install.sh; systemctl is-active muster; /root/muster-*/install.sh --uninstall")
        self.assertEqual(self.shell("n3", "find /usr -name '*muster*'; systemctl list-units --no-legend "
                                          "--state running 'muster*'"), "")

    def voters(self):
        masters = json.loads(self.shell("n1", "muster masters --output json || echo {}")).get("masters", [])
        return sum(one["role"] in ("leader", "follower") and one["member"] == "alive" for one in masters)

    def test_the_rpm_installs_and_runs(self):
        package, disk = built("muster-*.{rpm}.rpm"), self.directory / "n4"
        self.assertRegex(run("rpm", "--query", "--requires", "--package", package), r"glibc >= 2\.34")
        self.bed("stop", "n4")
        # --nodeps, because rpm's database does not list Debian's glibc.
        run("unshare", "--mount", "sh", "-ec", """cd "$1"
            mount -t overlay overlay -o "lowerdir=$(readlink -f rootfs),upperdir=upper,workdir=work" root
            rpm --root "$1/root" --install --nodeps "$2" """, "sh", disk, package)
        self.bed("start", "n4")
        self.shell("n4", "muster init --name n4 --cluster rpm --advertise 10.77.0.4; systemctl enable --now muster;"
                         "muster apply --wait -f -", input=package_test.WORK)
        self.assertEqual(self.shell("n4", "muster exec work -- printenv MUSTER_NODE", input=""), "n4\n")


if __name__ == "__main__":
    bed.main()
