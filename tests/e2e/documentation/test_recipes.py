"""Runs the commands in docs/recipes/ exactly as written, on machines with their own network and file system.

The machines have no systemd and no firewall, so `systemctl` and `sudo` are stand-ins, and `apt install` only verifies
that the package is installed and runs its POSTINST entry. tests/systemd/recipes_test.py plays all pages on one cluster.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile
import unittest

import cluster as harness
from machine import Machine
from pebble import Pebble
from recipe_pages import RECIPES, steps_of

TOKEN, FLOATING_IP = "MUSTER-1-...", "10.0.0.50"
ADDRESSES = {"n1": "10.0.0.1", "n2": "10.0.0.2", "n3": "10.0.0.3", "web1": "10.0.0.11", "web2": "10.0.0.12"}
PSQL = "PGPASSWORD=$(cat postgresql-password) psql"

SUDO = """#!/bin/sh
[ "$1" != -u ] || { user=$2; shift 2; exec setpriv --reuid "$user" --regid "$user" --init-groups "$@"; }
exec "$@"
"""
SYSTEMCTL = """#!/usr/bin/python3
import os, pathlib, select, signal, socket, subprocess, sys

def stop(pid_file, number):
    process = os.pidfd_open(int(pathlib.Path(pid_file).read_text()))
    signal.pidfd_send_signal(process, number)
    select.select([process], [], [])

def start_agent():
    notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notify.bind("\\0notify")
    log = open(os.environ["AGENT_LOG"], "ab")
    agent = subprocess.Popen(["muster", "agent", "--config", "/etc/muster/muster.yaml"], cwd="/",
                             stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                             env={"PATH": os.environ["PATH"], "NOTIFY_SOCKET": "@notify"})
    pathlib.Path("/run/muster.pid").write_text(str(agent.pid))
    while b"READY=1" not in notify.recv(4096):
        pass

match " ".join(sys.argv[1:]):
    case "enable --now muster":
        start_agent()
    case "restart muster":
        stop("/run/muster.pid", signal.SIGUSR1)
        start_agent()
    case "mask --now haproxy" | "mask --now nginx" | "mask --now redis-server" | "reload nftables":
        pass
    case other:
        sys.exit(f"no stand-in for systemctl {other}")
"""
# Commands that reproduce the effect of each package's post-installation script.
POSTINST = {
    "nginx": "mkdir -p /var/lib/nginx /var/log/nginx /var/www/html && echo $NODE >/var/www/html/index.html",
    "redis-server": "install -d -o redis -g redis /var/lib/redis",
    "postgresql-15": "rm -rf /etc/postgresql && "
                     "install -d -o postgres -g postgres /etc/postgresql /var/lib/postgresql /run/postgresql && "
                     "pg_createcluster 15 main -- --no-sync",
}


def memory_directory():
    """Returns /dev/shm if usable: writing and removing each machine's copy of /etc is slow on a busy disk."""
    usable = os.path.isdir("/dev/shm") and not os.statvfs("/dev/shm").f_flag & os.ST_NOEXEC
    return "/dev/shm" if usable else None


class Host(Machine):
    """A machine that also has a private version of each directory that a recipe writes to."""

    def __init__(self, name, address, directory):
        super().__init__(address, directory)
        self.name, self.on = name, True
        self.environment = {"PATH": f"{directory}/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "NODE": name,
                            "AGENT_LOG": str(self.log), "HOME": "/srv/home"}
        for program, text in (("sudo", SUDO), ("systemctl", SYSTEMCTL)):
            path = directory / "bin" / program
            path.unlink()
            path.write_text(text)
            path.chmod(0o755)

    def prepare(self, shared):
        self.shell("set -e; for own in /run /srv /usr/local/bin /usr/share/doc /var/log /var/www; do "
                   "[ ! -d $own ] || mount -t tmpfs -o mode=755 tmpfs $own; done; "
                   f"mkdir -p /srv/home /srv/shared /etc/firewall.d; mount --bind {shared} /srv/shared; "
                   f"cp -r {harness.ROOT}/systemd/examples /usr/share/doc/muster")

    def share_muster(self):
        """Lets users other than root run muster."""
        self.run('install "$(command -v muster)" /usr/local/bin')

    def run(self, command, text="", seconds=60):
        """Runs a command that must succeed, and returns its output."""
        try:
            done = subprocess.run(
                ["nsenter", "-t", self.inside, "-n", "-m", "-p", "--", "sh", "-c", f"cd || exit\n{command}"],
                input=text, capture_output=True, text=True, env=self.environment, timeout=seconds * harness.SCALE)
        except subprocess.TimeoutExpired as late:
            raise harness.Failure(f"on {self.name}: {command}: did not end\n{late.stdout}") from None
        if done.returncode:
            raise harness.Failure(f"on {self.name}: {command}: {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def journal(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""


class Recipe:
    """Mixin that sets up the nodes and a workstation. The workstation is also the client and the network switch."""
    page, names, floating_ip = None, ("n1", "n2", "n3"), FLOATING_IP

    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("isolated machines need root")
        self.steps, self.token = steps_of(RECIPES / self.page) if self.page else [], ""
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-recipe-", dir=memory_directory()))
        self.addCleanup(shutil.rmtree, self.directory)
        self.shared = self.directory / "shared"
        self.shared.mkdir()
        self.workstation = self.add_host("workstation", "10.0.0.254")
        self.workstation.run("ip link add lan type bridge && ip address add 10.0.0.254/24 dev lan && "
                             "ip link set lan up")
        self.nodes = {name: self.add_host(name, ADDRESSES[name]) for name in self.names}
        for name, node in self.nodes.items():
            subprocess.run(["ip", "link", "add", name, "netns", self.workstation.inside, "type", "veth",
                            "peer", "name", "eth0", "netns", node.inside], check=True)
            self.workstation.run(f"ip link set {name} master lan up")
            node.run(f"ip address add {node.address}/24 dev eth0 && ip link set eth0 up")
        self.admin = self.nodes[self.names[0]]

    def tearDown(self):
        for node in self.nodes.values():
            self.assertNotRegex(node.journal(), harness.FINDINGS)

    def add_host(self, name, address):
        host = Host(name, address, self.directory / name)
        self.addCleanup(host.close)
        host.prepare(self.shared)
        return host

    def create_cluster(self):
        """Creates a secured cluster of three masters and a token for the workstation, as in INSTALLING.md."""
        first, *others = (self.nodes[name] for name in ("n1", "n2", "n3"))
        first.run(f"sudo muster init --name n1 --advertise {first.address} && sudo systemctl enable --now muster")
        token = self.wait_for(lambda: first.run("sudo muster token create --role master --uses 2"), "a join token")
        for node in others:
            node.run(f"sudo muster join --token {token.strip()} --name {node.name} --advertise {node.address} "
                     f"{first.address}:7948 && sudo systemctl enable --now muster")
        self.workstation.run("umask 077; cat >admin.token", first.run("sudo muster token create --role admin"))
        self.workstation.run("cat >ca.pem", first.run("sudo cat /var/lib/muster/identity/ca.pem"))
        self.workstation.environment.update(MUSTER_TOKEN_FILE="admin.token", MUSTER_CA="ca.pem",
                                            MUSTER_HTTP_ADDRESS=f"{first.address}:7948")
        self.admin = self.workstation
        self.wait_for(lambda: len(re.findall(r"^n\d +(leader|follower) ", self.admin.run("muster masters"),
                                             re.MULTILINE)) == 3, "three masters with a vote")

    def wait_for(self, condition, what):
        def journals():
            return "\n".join(f"--- {name}\n{node.journal()[-3000:]}" for name, node in self.nodes.items())
        return harness.wait_for(condition, what, 60, 0.1, journals)

    def copy_to(self, name, file):
        """Transfers a file from the workstation to a node, where a page asks the reader to do that."""
        self.nodes[name].run(f"umask 077; cat >{file}", self.workstation.run(f"cat {file}"))

    def hosts(self, where):
        if where in ("your workstation", "a client"):
            return [self.workstation]
        return [self.nodes[name] for name in re.split(", | and ", where)]

    def follow(self, heading, until=None):
        """Runs the next section of the page, and returns the last output of each command.

        `until` maps the beginning of a command to a regular expression. That command is repeated until its output
        matches, as a reader would repeat it. Every other command must succeed at once.
        """
        self.assertEqual(self.steps[0].heading, heading)
        outputs = {}
        while self.steps and self.steps[0].heading == heading:
            outputs.update(self.next_command(until))
        self.assertEqual([start for start in until or {} if not any(line.startswith(start) for line in outputs)], [])
        return outputs

    def next_command(self, until=None):
        step = self.steps.pop(0)
        command = step.command.replace(TOKEN, self.token)
        wanted = next((pattern for start, pattern in (until or {}).items() if command.startswith(start)), None)
        for host in self.hosts(step.where):
            for name, text in step.files.items():
                host.run(f"cat >{name}", text)
            if command.startswith("sudo apt install "):
                output = self.install(host, command.split()[3:])
            elif wanted:
                output = self.repeat(host, command, wanted)
            else:
                output = host.run(command)
            self.token = next(iter(re.findall(r"MUSTER-1-\S+", output)), self.token)
        return {step.command: output}

    def repeat(self, host, command, pattern):
        def matching():
            output = host.run(command)
            if not re.search(pattern, output, re.MULTILINE):
                raise harness.Failure(output)
            return output
        return self.wait_for(matching, f"{pattern!r} from {command}")

    def install(self, host, packages):
        for package in packages:
            status = subprocess.run(["dpkg", "-s", package], capture_output=True, text=True).stdout
            # The unversioned PostgreSQL packages only depend on the versioned ones.
            if package == "postgresql-client" and not status:
                status = subprocess.run(["dpkg", "-s", f"{package}-15"], capture_output=True, text=True).stdout
            self.assertIn("Status: install ok installed", status, package)
            host.run(POSTINST.get(package, "true"))
        return ""

    def assert_all_was_run(self):
        self.assertEqual(self.steps, [])

    def holder(self):
        """Waits until exactly one running node has the floating IP, and returns its name."""
        def holders():
            found = [name for name, node in self.nodes.items()
                     if node.on and f" {self.floating_ip}/" in node.run("ip address show eth0")]
            return found if len(found) == 1 else None
        return self.wait_for(holders, "one node to have the floating IP")[0]

    def instances(self, workload):
        """Returns the instances that are ready."""
        shown = json.loads(self.admin.run(f"muster workloads {workload} -o json"))
        return [one for one in shown["instances"] if one["phase"] == "ready" and not one["lost"]]

    def power_off(self, name):
        self.workstation.run(f"ip link set {name} down")
        self.nodes[name].close()
        self.nodes[name].on = False
        survivor = next(node for node in self.nodes.values() if node.on)
        self.workstation.environment["MUSTER_HTTP_ADDRESS"] = f"{survivor.address}:7948"


class WebService(Recipe, unittest.TestCase):
    page = "web-service.md"

    def test_the_shop_answers_after_the_loss_of_the_node_with_the_floating_ip(self):
        self.create_cluster()
        self.follow("Install the application")
        self.follow("Turn on the load balancer")
        self.follow("Start the service", {"curl": "^Welcome to the shop$"})
        self.assertEqual({one["node"] for one in self.instances("shop")}, set(self.nodes))

        first = self.holder()
        self.next_command({"muster workloads shop-ip": rf" {first} .* active "})
        self.power_off(first)
        self.follow("Test a failover", {"curl": "^Welcome to the shop$", "muster workloads shop": "3 of 3 ready"})
        self.assertNotEqual(self.holder(), first)
        self.wait_for(lambda: sum(one["node"] != first for one in self.instances("shop")) == 3, "the replacement")
        for _ in range(6):
            self.workstation.run(f"curl -fsS -H 'Host: www.shop.example' http://{FLOATING_IP}/")
        self.assert_all_was_run()


class FloatingIp(Recipe, unittest.TestCase):
    page, names = "floating-ip.md", ("web1", "web2")

    def wait_served_by(self, name):
        self.repeat(self.workstation, f"curl -fsS -m 1 http://{FLOATING_IP}/", f"^{name}$")

    def wait_both_ready(self):
        self.wait_for(lambda: len(self.instances("vip")) == 2, "both instances to be ready")

    def test_the_floating_ip_moves_away_from_a_failing_nginx_and_a_dead_master(self):
        self.follow("Install nginx")
        self.follow("Create the cluster")
        self.follow("Get notified")
        self.wait_for(lambda: "has receivers to notify if web1" in self.nodes["web2"].journal(), "web2 to watch web1")
        self.follow("Add the floating IP", {"sudo muster workloads": " active "})
        self.wait_both_ready()
        first = self.holder()
        second, = set(self.nodes) - {first}
        self.wait_served_by(first)
        self.fail_nginx(first, second)

        # The hard case: the node that dies has the address and is the only master.
        if second != "web1":
            self.fail_nginx("web2", "web1")
        self.power_off("web1")
        self.follow("Test a failover", {"curl": "^web2$"})
        self.assertEqual({step.heading for step in self.steps}, {"Use an existing cluster"})  # needs three masters

    def fail_nginx(self, name, successor):
        """Makes nginx answer with errors until the address has moved. The address must not move back."""
        self.nodes[name].run("mv /var/www/html /var/www/away")
        self.wait_served_by(successor)
        self.nodes[name].run("mv /var/www/away /var/www/html")
        self.wait_both_ready()
        self.assertEqual(self.holder(), successor)


@unittest.skipUnless(os.path.exists("/usr/lib/postgresql/15/bin/postgres"), "the recipe is for PostgreSQL 15")
class PostgreSQL(Recipe, unittest.TestCase):
    page, floating_ip = "postgresql.md", "10.0.0.52"

    def wait_primary(self, name):
        question = "select count(*) from pg_stat_replication where state = 'streaming'"
        self.repeat(self.workstation, f'{PSQL} -XAt -h {self.nodes[name].address} -U postgres -c "{question}"', "^2$")
        self.assertEqual(self.holder(), name)

    def assert_password_is_required(self):
        clients = [(self.workstation, self.floating_ip), *((node, node.address) for node in self.nodes.values()),
                   (self.nodes["n1"], "127.0.0.1"), (self.nodes["n2"], "::1")]
        for client, host in clients:
            for kind in ("false", "true"):
                psql = f"psql -Xw -d 'host={host} user=postgres replication={kind}' -c 'show port' 2>&1"
                self.assertIn("no password supplied", client.run(f"! {psql}"))
                self.assertIn("password authentication failed", client.run(f"! PGPASSWORD=wrong {psql}"))
        self.assertIn("password authentication failed", self.nodes["n2"].run(
            "! PGPASSWORD=wrong MUSTER_ADDRESS=10.0.0.2 sudo -u postgres postgresql-member.sh check 2>&1"))

    def assert_password_is_hidden(self):
        password = self.workstation.run("cat postgresql-password")
        self.assertNotIn(password, self.admin.run("muster logs db"))
        for node in self.nodes.values():
            self.assertNotIn(password, node.journal())
            self.assertEqual(node.run("grep -rlFf - /var/lib/postgresql || [ $? = 1 ]", password), "")

    def change_password(self):
        reference = (harness.ROOT / "docs/reference/failover.md").read_text()
        commands = re.search(r"^To change the password.*\n\n((?: {4}.*\n)+)", reference, re.MULTILINE)[1]
        old = self.workstation.run("cat postgresql-password")
        self.workstation.run(f"set -e; openssl rand -hex 24 | tr -d '\\n' >new\n{commands}", seconds=180)
        self.assertIn("password authentication failed", self.workstation.run(
            f"! PGPASSWORD=$(cat) psql -h {self.floating_ip} -U postgres -c select 2>&1", old))
        self.wait_primary(self.holder())

    def test_rows_survive_a_switch_and_a_failover(self):
        self.create_cluster()
        self.follow("Open the firewall")
        self.follow("Create the password")
        self.copy_to("n1", "postgresql-password")
        self.follow("Install PostgreSQL")
        self.follow("Start the group")
        self.wait_primary("n1")
        self.assert_password_is_required()
        self.follow("Switch over", {"muster workloads": r"3 of 3 ready(.*\n)*.* n2 .* active "})
        self.wait_primary("n2")
        self.assert_password_is_hidden()

        self.power_off("n2")
        self.assertNotEqual(self.holder(), "n2")
        outputs = self.follow("Test a failover", {f'{PSQL} -h 10.0.0.52 -U postgres -c "insert': "^INSERT 0 1$"})
        rows = next(output for command, output in outputs.items() if "select" in command)
        self.assertRegex(rows, r" book\n pen\n\(2 rows\)")
        self.assert_all_was_run()

    def test_the_password_is_changed(self):
        self.create_cluster()
        self.follow("Open the firewall")
        self.follow("Create the password")
        self.copy_to("n1", "postgresql-password")
        self.follow("Install PostgreSQL")
        self.follow("Start the group")
        self.wait_primary("n1")
        self.change_password()


@unittest.skipUnless(shutil.which("redis-server"), "redis-server is not installed")
class Redis(Recipe, unittest.TestCase):
    page, floating_ip = "redis.md", "10.0.0.51"

    def ask(self, name, words):
        return self.workstation.run(f"REDISCLI_AUTH=$(cat redis-password) redis-cli -h 10.0.0.{name[1:]} {words}")

    def wait_standbys(self):
        """Waits until both standbys follow the primary and are ready. The primary lists them as online earlier."""
        self.wait_for(lambda: sum("master_link_status:up" in self.ask(name, "info replication")
                                  for name in self.nodes) == 2, "both standbys to follow the primary")
        self.wait_for(lambda: len(self.instances("redis")) == 3, "all members to be ready")

    def promote(self, name, other):
        """Runs the promote hook on node `name` by hand, as if only `other` were reachable. Returns its output."""
        return self.nodes[name].run(
            f"REDISCLI_AUTH=$(cat) MUSTER_ADDRESS=10.0.0.{name[1:]} MUSTER_PORT=6379 MUSTER_FENCING_TOKEN=1 "
            f"MUSTER_FLOATING_ADDRESS={self.floating_ip} MUSTER_MEMBERS=10.0.0.{other[1:]} "
            "redis-member.sh promote 2>&1 || true", self.workstation.run("cat redis-password"))

    def test_a_key_survives_a_switch_and_a_failover_and_a_standby_that_is_behind_is_not_promoted(self):
        self.create_cluster()
        self.follow("Open the firewall")
        self.follow("Install Redis")
        self.follow("Start the group", {"REDISCLI_AUTH": "^OK$"})
        self.wait_standbys()  # the write needs only one standby, but the switch is refused unless n2 is ready
        self.follow("Switch over", {"muster workloads": r"3 of 3 ready(.*\n)*.* n2 .* active "})
        self.wait_for(lambda: self.ask("n2", "info replication").count("state=online") == 2, "both standbys")
        self.wait_standbys()

        self.nodes["n1"].run(f"ip route add blackhole {self.floating_ip}")
        # The route blocks only what n1 sends. It would still receive writes on the open connection.
        self.assertEqual(self.ask("n1", "client kill type master"), "1\n")
        self.ask("n2", "-n 1 set task 1")
        self.wait_for(lambda: self.ask("n3", "-n 1 get task") == "1\n", "n3 to have the write")
        self.assertIn("this member is behind 10.0.0.3", self.promote("n1", "n3"))
        self.power_off("n2")
        self.nodes["n1"].run(f"ip route del blackhole {self.floating_ip}")
        self.assertEqual(self.holder(), "n3")
        self.follow("Test a failover", {"REDISCLI_AUTH": "^hello$"})
        self.assert_all_was_run()


@unittest.skipUnless(shutil.which("pebble") and shutil.which("lego"), "pebble or lego is not installed")
class Https(Recipe, unittest.TestCase):
    page = "https.md"

    def test_both_load_balancers_serve_the_certificate_and_its_renewal(self):
        self.create_cluster()
        for node in self.nodes.values():
            node.share_muster()
        ca = Pebble(self, ("10.0.0.1", "10.0.0.2"))
        self.follow("Install the programs")
        self.follow("Prepare the job")
        ca.edit_job("acme.yaml")
        self.follow("Get the certificate", {"muster job runs": " succeeded "})
        self.follow("Serve the site", {"curl": " 200 "})
        first = self.wait_for(ca.served_serial, "one certificate at both")
        self.follow("Renew early", {"muster secret history": r"^2 "})
        self.wait_for(lambda: ca.served_serial() not in (None, first), "the new certificate at both")
        self.assert_all_was_run()

        self.repeat(self.admin, "muster job runs acme", r" succeeded .*\n.* succeeded ")
        self.admin.run("muster job start acme")
        self.repeat(self.admin, "muster logs acme", "is not due for renewal")


class NightlyJob(Recipe, unittest.TestCase):
    page = "nightly-job.md"

    def test_the_job_writes_an_archive_even_after_the_loss_of_its_node(self):
        (self.shared / "uploads").mkdir()
        (self.shared / "uploads/photo").write_text("a cat")
        self.create_cluster()
        self.follow("Install the script")
        self.follow("Schedule the job", {"muster job list": r"^archive .*30 2 \* \* \*"})
        outputs = self.follow("Run it now", {"muster job runs": " succeeded ", "muster logs": "wrote "})
        first = re.search(r"wrote /srv/shared/\S+ on (n\d)", outputs["muster logs archive"])[1]

        self.power_off(first)
        self.repeat(self.admin, "muster nodes", rf"^{first} .*failed")
        self.follow("Test a failover", {"muster job runs": r" succeeded .*\n.* succeeded "})
        self.assert_all_was_run()
        archives = list(self.shared.glob("uploads-*.tar.gz"))
        self.assertGreaterEqual(len(archives), 2)  # three if the test runs at 02:30
        for path in archives:
            with tarfile.open(path) as archive:
                self.assertEqual(archive.extractfile("uploads/photo").read(), b"a cat")


class Pages(unittest.TestCase):
    def test_each_recipe_has_a_test(self):
        self.assertEqual({page.name for page in RECIPES.glob("*.md")},
                         {test.page for test in Recipe.__subclasses__() if test.page})

    def owners(self, pattern, without=()):
        """Returns the pages on which each match of the pattern occurs, in a command or a file."""
        found = {}
        for page in RECIPES.glob("*.md"):
            for step in steps_of(page):
                if step.heading not in without:
                    for match in re.findall(pattern, "\n".join([step.command, *step.files.values()]), re.MULTILINE):
                        found.setdefault(match, set()).add(page.name)
        return found

    def test_each_recipe_has_its_own_label_key(self):
        self.assertCountEqual(self.owners(r"muster node label \S+ (\w+)=").values(),
                              [{page.name} for page in RECIPES.glob("*.md")])

    def test_no_two_recipes_share_a_workload_a_host_name_or_a_floating_ip(self):
        own_cluster = ("Add the floating IP", "Test a failover")
        for pattern in (r"^name: (\S+)", r"host: ([\w.]+)", r"(?:ip: |-h )(10\.0\.0\.5\d)"):
            owners = self.owners(pattern, own_cluster)
            self.assertGreater(len(owners), 1, pattern)
            self.assertEqual({match: pages for match, pages in owners.items() if len(pages) > 1}, {})

    def test_the_agent_restarts_only_with_a_valid_configuration(self):
        self.assertEqual(set(self.owners(r"^.*systemctl restart muster")),
                         {"sudo muster validate -f /etc/muster/muster.yaml && sudo systemctl restart muster"})


if __name__ == "__main__":
    unittest.main()
