"""Plays all recipes as printed on one secured cluster with systemd and the firewall. Run `./run test-recipes` as root.

The machines install the .deb, and the Debian packages that the pages name. The reader is a user with sudo, and the
workstation is in the operators' network of docs/INSTALLING.md. Nothing can reach the outside: Pebble is the ACME CA.

The recipes are followed once with their failovers, and once more in the opposite order. Every service must answer after
each recipe, after a reboot of each node, and after a power cut. MUSTER_RECIPES lists the pages in another order.
"""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import textwrap
import time

import bed
from package_test import built

sys.path.append(str(bed.HERE.parent / "e2e"))
import cluster as harness  # noqa: E402
from documentation import test_recipes  # noqa: E402
from pebble import Pebble  # noqa: E402
from recipe_pages import RECIPES, steps_of  # noqa: E402

ORDER = os.environ.get("MUSTER_RECIPES", "web-service https postgresql redis nightly-job floating-ip").split()
MASTERS = ("n1", "n2", "n3")
WORKSTATION = "10.0.1.10"
BASE = ("sudo", "ca-certificates", "curl", "netbase", "openssl")  # a usual Debian has these
APT_SETTINGS = 'APT::Get::Assume-Yes "true";\nAPT::Install-Recommends "false";\n'
SECONDS = 300  # ends a test that hangs; nothing is expected to take that long


def at_once(action, items):
    with concurrent.futures.ThreadPoolExecutor(8) as threads:
        return list(threads.map(action, items))


def firewall():
    """Returns the nftables ruleset of the installation page, and the commands that load it."""
    text = (bed.ROOT / "docs/INSTALLING.md").read_text()
    found = re.search(r"^( {4}define nodes.*?^ {4}}\n).*?load it:\n\n(.*?\n)\n", text, re.DOTALL | re.MULTILINE)
    return textwrap.dedent(found[1]), textwrap.dedent(found[2])


class Host:
    """A machine of the test bed, with the interface of test_recipes.Host."""

    def __init__(self, name, address, shared):
        self.name, self.address, self.shared, self.on = name, address, shared, False
        self.node = f"n{address.split('.')[-1]}"  # its name in bed.sh
        self.disk = bed.Nodes.directory / self.node / "upper"
        self.environment = {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/home/reader"}

    def prepare(self, archives):
        shutil.copytree(archives, self.disk / "var/cache/apt/archives", copy_function=os.link,
                        ignore=shutil.ignore_patterns("lock"))
        shutil.copy(built("muster_*_{deb}.deb"), self.disk / "muster.deb")
        (self.disk.parent / "address").write_text(self.address)
        for path, text in {"etc/apt/apt.conf.d/test": APT_SETTINGS, "etc/dpkg/dpkg.cfg.d/test": "force-unsafe-io\n",
                           "etc/hostname": f"{self.name}\n", "etc/hosts": f"127.0.0.1 localhost {self.name}\n",
                           "etc/sudoers.d/reader": "reader ALL=(ALL) NOPASSWD: ALL\n"}.items():
            (self.disk / path).parent.mkdir(parents=True, exist_ok=True)
            (self.disk / path).write_text(text)
        self.boot()
        bed.Nodes.bed("sh", self.node, "sh", "-ec", f"apt-get install {' '.join(BASE)} /muster.deb; useradd -m reader",
                      stdin=subprocess.DEVNULL)

    def boot(self):
        bed.Nodes.bed("start", self.node, "", f"--bind={self.shared}:/srv/shared")
        self.on = True

    def close(self):
        """Cuts the power."""
        bed.Nodes.bed("kill", self.node)
        self.on = False

    def run(self, command, text=""):
        """Runs a command as the reader. It must succeed, and its output is returned."""
        try:
            return bed.Nodes.bed(
                "sh", self.node, "setpriv", "--reuid=reader", "--regid=reader", "--init-groups", "env", "-i",
                *(f"{name}={value}" for name, value in self.environment.items()),
                "bash", "-o", "pipefail", "-ec", f"cd\n{command}", input=text, timeout=SECONDS * harness.SCALE)
        except (RuntimeError, subprocess.TimeoutExpired) as error:
            raise harness.Failure(f"on {self.name}: {error}") from None

    def journal(self):
        return subprocess.run(["journalctl", "--directory", self.disk / "var/log/journal", "--merge", "--unit=muster*"],
                              capture_output=True, text=True, errors="replace", check=False).stdout


class AllRecipes(test_recipes.Recipe, bed.Nodes):
    def setUp(self):
        self.assertCountEqual(ORDER, [page.stem for page in RECIPES.glob("*.md")])
        self.began, self.token, self.followed, self.again = time.monotonic(), "", [], False
        self.shared = self.directory / "shared"
        shutil.rmtree(self.shared, ignore_errors=True)
        (self.shared / "uploads").mkdir(parents=True)
        (self.shared / "uploads/photo").write_text("a cat")
        self.shared.chmod(0o777)
        self.workstation = Host("workstation", WORKSTATION, self.shared)
        self.nodes = {name: Host(name, address, self.shared) for name, address in test_recipes.ADDRESSES.items()}
        self.addCleanup(self.keep_journals)
        archives = self.download()
        self.bed("up", 0)
        at_once(lambda host: host.prepare(archives), [self.workstation, *self.nodes.values()])
        ruleset, commands = firewall()
        for node in self.nodes.values():
            node.run("sudo tee /etc/nftables.conf", ruleset)
            node.run(commands)
        self.create_cluster()
        self.install(self.workstation, ["pebble"])
        self.ca = Pebble(self, ("10.0.0.1", "10.0.0.2"))

    def download(self):
        """Downloads the packages that the machines will install, and returns their directory."""
        root, archives = self.directory / "rootfs", self.directory / "archives"
        (archives / "partial").mkdir(parents=True, exist_ok=True)
        apt = ["apt-get", "-qq", "-y", "--no-install-recommends", "-o", f"Dir={root}",
               "-o", "Dir::Bin::methods=/usr/lib/apt/methods", "-o", f"Dir::State::status={root}/var/lib/dpkg/status",
               "-o", f"Dir::Cache::archives={archives}", "-o", "APT::Sandbox::User=root"]
        named = {package for page in RECIPES.glob("*.md") for step in steps_of(page)
                 if step.command.startswith("sudo apt install ") for package in step.command.split()[3:]}
        bed.run(*apt, "update")
        bed.run(*apt, "install", "--download-only", *BASE, *named, "pebble", built("muster_*_{deb}.deb"))
        return archives

    def keep_journals(self):
        for name, node in self.nodes.items():
            (self.directory / f"{name}.log").write_text(node.journal())

    def install(self, host, packages):
        return host.run(f"sudo apt install {' '.join(packages)}")

    def wait_for(self, condition, what):
        def state():
            return self.workstation.run("{ muster status; muster workloads; } 2>&1 || true") + \
                f"The journals are in {self.directory}."
        return harness.wait_for(condition, what, SECONDS, 0.5, state)

    def report(self, what):
        print(f"{time.monotonic() - self.began:4.0f} s: {what}", flush=True)

    def holder_of(self, address):
        self.floating_ip = address
        return self.holder()

    def power_off(self, name):
        self.nodes[name].close()
        self.address_a_master()

    def address_a_master(self):
        master = next(self.nodes[name] for name in MASTERS if self.nodes[name].on)
        self.workstation.environment["MUSTER_HTTP_ADDRESS"] = f"{master.address}:7948"

    def fail_over(self, name, until, before=lambda: None):
        """Follows the section "Test a failover" while the node is off. The second time, the node stays on."""
        if not self.again:
            self.power_off(name)
            before()
        self.follow("Test a failover", until)
        if not self.again:
            self.nodes[name].boot()

    def succeeded(self, job):
        """Returns a pattern for the output of `muster job runs` when the next run has succeeded."""
        numbers = re.findall(r"^(\d+) ", self.repeat(self.admin, f"muster job runs {job}", "."), re.MULTILINE)
        return rf"^{max(map(int, numbers), default=0) + 1} +\S+ +succeeded "

    def play_web_service(self):
        self.follow("Install the application")
        self.follow("Turn on the load balancer")
        self.follow("Start the service", {"curl": "^Welcome to the shop$"})
        holder = self.holder_of("10.0.0.50")
        self.next_command({"muster workloads shop-ip": rf" {holder} .* active "})
        self.fail_over(holder, {"curl": "^Welcome to the shop$", "muster workloads shop": "3 of 3 ready"})

    def ask_web_service(self):
        self.repeat(self.workstation, "curl -fsS -m 5 -H 'Host: www.shop.example' http://10.0.0.50/", "^Welcome")
        return {"shop": 3, "shop-ip": 3}

    def play_https(self):
        self.follow("Install the programs")
        self.follow("Prepare the job")
        self.ca.edit_job("acme.yaml")
        self.next_command()
        self.follow("Get the certificate", {"muster job runs": self.succeeded("acme")})
        self.follow("Serve the site", {"curl": " 200 "})
        first, renewed = self.wait_for(self.ca.served_serial, "one certificate at both"), self.succeeded("acme")
        self.follow("Renew early")
        self.repeat(self.admin, "muster job runs acme", renewed)
        self.wait_for(lambda: self.ca.served_serial() not in (None, first), "the new certificate at both")

    def ask_https(self):
        for address in self.ca.load_balancers:
            self.repeat(self.workstation, f"curl -fsSI -m 5 --resolve shop.example:443:{address} https://shop.example/",
                        " 200 ")
        return {"site": 2}

    def switch_over(self, group):
        self.wait_ready({group: 3})
        self.follow("Switch over", {"muster workloads": r"3 of 3 ready(.*\n)*.* n2 .* active "})

    def play_postgresql(self):
        self.follow("Open the firewall")
        self.follow("Create the password")
        self.copy_to("n1", "postgresql-password")
        self.follow("Install PostgreSQL")
        self.follow("Start the group")
        self.switch_over("db")
        self.fail_over("n2", {f'{test_recipes.PSQL} -h 10.0.0.52 -U postgres -c "insert': "^INSERT 0 1$"})

    def ask_postgresql(self):
        psql = f"PGCONNECT_TIMEOUT=5 {test_recipes.PSQL} -XAt -h 10.0.0.52 -U postgres -c"
        self.repeat(self.workstation, f"{psql} \"insert into orders values ('ink')\"", "^INSERT 0 1$")
        self.repeat(self.workstation, f"{psql} 'select distinct item from orders order by 1'", r"\Abook\nink\npen\n\Z")
        return {"db": 3}

    def play_redis(self):
        self.follow("Open the firewall")
        self.follow("Install Redis")
        self.follow("Start the group", {"REDISCLI_AUTH": "^OK$"})
        self.switch_over("redis")
        self.fail_over("n2", {"REDISCLI_AUTH": "^hello$"})
        self.assertRegex(self.admin.run("muster secret history redis-password"), r"\A.*\n1 .*\n\Z")

    def ask_redis(self):
        redis = "REDISCLI_AUTH=$(cat redis-password) timeout 5 redis-cli -h 10.0.0.51"
        self.repeat(self.workstation, f"{redis} set asked yes", "^OK$")
        self.repeat(self.workstation, f"{redis} get greeting", "^hello$")
        return {"redis": 3}

    def play_nightly_job(self):
        self.follow("Install the script")
        self.follow("Schedule the job", {"muster job list": r"^archive .*30 2 \* \* \*"})
        outputs = self.follow("Run it now", {"muster job runs": self.succeeded("archive"), "muster logs": "wrote "})
        node = re.search(r"wrote /srv/shared/\S+ on (n\d)", outputs["muster logs archive"])[1]
        self.fail_over(node, {"muster job runs": self.succeeded("archive")},
                       lambda: self.repeat(self.admin, "muster nodes", rf"^{node} .*failed"))

    def ask_nightly_job(self):
        for archive in self.shared.glob("uploads-*.tar.gz"):
            archive.unlink()
        succeeded = self.succeeded("archive")
        self.wait_for(lambda: self.admin.run("muster job start archive"), "the job to start")
        self.repeat(self.admin, "muster job runs archive", succeeded)
        self.assertEqual(self.workstation.run("cat /srv/shared/uploads-*.tar.gz | tar -xzO uploads/photo"), "a cat")
        return {}

    def play_floating_ip(self):
        self.follow("Install nginx")
        # The sections in between create a cluster of their own. test_recipes.py plays them.
        self.steps = [step for step in self.steps if step.heading == "Use an existing cluster"]
        self.follow("Use an existing cluster", {"curl": "Welcome to nginx"})
        if not self.again:
            holder = self.holder_of("10.0.0.53")
            self.power_off(holder)
            self.ask_floating_ip()
            self.nodes[holder].boot()

    def ask_floating_ip(self):
        self.repeat(self.workstation, "curl -fsS -m 5 http://10.0.0.53/", "Welcome to nginx")
        return {"nginx": 2}

    def wait_ready(self, counts):
        for name, count in counts.items():
            self.wait_for(lambda: len(self.instances(name)) == count, f"{count} ready instances of {name}")

    def wait_all_answer(self):
        """Waits until the agents run, and the services of the recipes so far answer and have all their instances."""
        def registered(node):
            asked = f"muster --address {node.address}:7948 status -o json"
            return json.loads(self.admin.run(asked))["registered"]
        for name in self.nodes if "floating-ip" in self.followed else MASTERS:
            self.wait_for(lambda: registered(self.nodes[name]), f"{name} to be registered")
        for page in dict.fromkeys(self.followed):
            self.wait_ready(getattr(self, f"ask_{page.replace('-', '_')}")())

    def play(self, page):
        self.steps = steps_of(RECIPES / f"{page}.md")
        getattr(self, f"play_{page.replace('-', '_')}")()
        self.assert_all_was_run()
        self.followed.append(page)
        self.wait_all_answer()
        self.report(f"{page}.md" + (", again" if self.again else ""))

    def reboot(self, node):
        events = (self.directory / node.node / "cg2").read_text().strip() + "/cgroup.events"
        os.kill(int(bed.first_process(node.node).name), signal.SIGRTMIN + 4)  # systemd's signal for a power-off
        self.wait_for(lambda: "populated 0" in pathlib.Path(events).read_text(), f"{node.name} to shut down")
        node.close()
        node.boot()

    def assert_firewall_drops_other_ports(self):
        """A closed port would refuse the connection, and curl would exit with 7. The firewall makes it time out."""
        def status(node):
            return self.workstation.run(f"curl -s -m 1 http://{node.address}:7947/ || echo $?").strip()
        self.assertEqual(set(at_once(status, self.nodes.values())), {"28"})

    def test_all_services_answer_after_all_recipes_after_reboots_and_after_a_power_cut(self):
        self.report("the cluster runs")
        for page in ORDER:
            self.play(page)
        self.again = True
        for page in reversed(ORDER):
            self.play(page)

        for node in self.nodes.values():
            self.reboot(node)
            self.wait_all_answer()
            self.report(f"reboot of {node.name}")

        at_once(Host.close, self.nodes.values())
        at_once(Host.boot, self.nodes.values())
        self.wait_all_answer()
        self.report("power cut")
        self.assert_firewall_drops_other_ports()


if __name__ == "__main__":
    bed.main()
