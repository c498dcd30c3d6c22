"""Tests that a healthy day wakes nobody, and has the variants of test_paging.py that CI has no time for."""
import email
import json
import pathlib
import signal
import time
import unittest
import uuid

from aiosmtpd.controller import Controller

import cluster as harness
import lan
import on_call
import paging
from outage_judge import Subject

# These built-in rules would report on the machine that runs the tests.
OF_THIS_MACHINE = "Node(CPU|System|Memory|OOM|Disk|File|Network|Bonding|HighNumber|Clock|RAID).*"
NEW_BOOT = ('mount --bind "$0" /proc/sys/kernel/random/boot_id; '
            'exec nsenter --time=/proc/self/ns/time_for_children "$@"')


class Machines(lan.Lan):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.boots = {}

    def boot(self, name):
        """Starts the node with a new boot ID, and with an uptime of 15 s."""
        boot_id = self.nodes[name].directory / "boot_id"
        boot_id.write_text(f"{uuid.uuid4()}\n")
        offset = 15 - int(time.clock_gettime(time.CLOCK_BOOTTIME))
        self.boots[name] = ["unshare", "--mount", "--time", f"--boottime={offset}", "sh", "-ec", NEW_BOOT, boot_id]
        self.start(name)

    def command(self, node):
        return [*self.boots.get(node.name, ()), *super().command(node)]


class Mailbox:
    def __init__(self):
        self.mails = []

    async def handle_DATA(self, _server, _session, envelope):
        self.mails.append((time.time(), " ".join(email.message_from_bytes(envelope.content)["Subject"].split())))
        return "250 OK"


class HealthyDay(paging.PagingCase):
    def setUp(self):
        self.begin(3, 1, Machines)
        self.mailbox, self.diary = Mailbox(), []
        server = Controller(self.mailbox, hostname=lan.OWN, port=25)
        server.start()
        self.addCleanup(server.stop)
        self.muster("alerts", "apply", "-f", self.write("alerts.json", json.dumps({
            "route": {"receiver": "everybody",
                      "routes": [{"matchers": [f'alertname=~"{OF_THIS_MACHINE}"'], "receiver": "nobody"}]},
            "receivers": [{"name": "nobody"}, {
                "name": "everybody", **self.pager.configs, "webhook_configs": [{"url": self.hook.url}],
                "email_configs": [{"to": "ops@example.org", "from": "muster@example.org", "send_resolved": True,
                                   "smarthost": f"{lan.OWN}:25", "require_tls": False}]}]})))

    def note(self, text):
        self.diary.append((time.time(), text))

    def settle(self):
        self.wait(lambda: self.cluster.whole(workloads=False) and all(
            map(self.cluster.settled, ("shop", "billing", "logs"))), "every node and workload", 120)

    def followers(self):
        return [node.name for node in self.cluster.masters() if node.name != self.cluster.coordinator()]

    def end_agent(self, name, number):
        node = self.cluster.nodes[name]
        node.wanted = False
        node.agent.send_signal(number)
        node.agent.wait(90)

    def release(self, version):
        self.note(f"release {version}")
        hello = {"command": [str(self.cluster.hello)], "port": "auto", "env": {"VERSION": version},
                 "readiness": {"httpGet": {"path": "/readyz"}}}
        for spec in ({"name": "shop", "replicas": 2, "service": {"routes": [{"host": "shop.test"}]}},
                     {"name": "billing", "exclusive": True}, {"name": "logs", "on": "every node"}):
            self.cluster.apply(json.dumps({**hello, **spec}))
        for name in ("shop", "billing", "logs"):
            done = self.cluster.muster("rollout", "status", name, "--wait", timeout=180)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.settle()

    def run_jobs(self):
        self.note("jobs, a check and a backup")
        for spec in ({"name": "report", "command": ["/bin/true"], "job": {"schedule": "* * * * *"}},
                     {"name": "migrate", "command": ["/bin/sleep", "2"], "job": {}},
                     {"kind": "Check", "name": "partner", "httpGet": {"url": f"{self.hook.root}/partner"}}):
            self.cluster.apply(json.dumps(spec))
        self.muster("snapshot", "save", self.here / "backup.snap")

    def upgrade(self, name):
        self.note(f"the agent of {name} restarts")
        self.end_agent(name, signal.SIGUSR1)
        self.cluster.start(name)
        self.settle()

    def hand_over(self):
        self.note("a hand-over")
        successor = self.followers()[0]
        self.muster("masters", "transfer", successor)
        self.wait(lambda: self.cluster.coordinator() == successor, "the successor")

    def reboot(self, name, away):
        self.note(f"{name} reboots, and is away for {away} s")
        self.end_agent(name, signal.SIGINT)
        self.keep_until(self.cluster.kill_node(name)[1] + away)
        self.cluster.boot(name)
        self.settle()
        uptime = pathlib.Path(f"/proc/{self.cluster.nodes[name].agent.pid}/timens_offsets").read_text()
        self.assertRegex(uptime, r"boottime +-\d", "the agent must see a new boot")

    def blip(self, name):
        self.note(f"{name} is cut off for 6 s")
        others = [other for other in self.cluster.nodes if other != name]
        self.cluster.part(name, others)
        self.keep_until(time.time() + 6)
        self.cluster.part(name, others, parted=False)
        self.settle()

    def stand_still(self, name):
        self.note(f"{name} stands still for 2 s")
        pids = self.cluster.hosts[name].pids()
        for pid in pids:
            harness.send(pid, signal.SIGSTOP)
        harness.pause(2)
        for pid in pids:
            harness.send(pid, signal.SIGCONT)
        self.settle()

    def retire(self, name):
        self.note(f"{name} is drained, and leaves")
        done = self.cluster.muster("node", "drain", name, "--wait", timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.end_agent(name, signal.SIGINT)

    def messages(self):
        return [*((one.at, f"PAGER {one.action} {one.text.splitlines()[0]}") for one in self.pager.events()),
                *((at, f"MAIL {subject}") for at, subject in self.mailbox.mails)]

    def evidence(self):
        return "".join(f"{on_call.clock(at)} {text}\n" for at, text in sorted(self.diary + self.messages()))

    def test_a_healthy_day_wakes_nobody(self):
        self.release("1")
        self.client(Subject("shop"))
        self.run_jobs()
        self.release("2")
        for name in self.cluster.nodes:
            self.upgrade(name)
        self.hand_over()
        slow = self.followers()[0]
        for name in self.cluster.nodes:
            self.reboot(name, 70 if name == slow else 5)
        self.blip(self.followers()[0])
        self.stand_still("n4")
        self.stand_still(self.cluster.coordinator())
        self.retire("n4")
        self.keep_until(time.time() + 20)  # for the delays of the alerts themselves
        # This alert is delivered after all that began earlier. It also shows that the pager and the mail work.
        harness.request(self.cluster.nodes["n1"].address, "POST", "/alertmanager/api/v2/alerts",
                        json.dumps([{"labels": {"alertname": "EndOfDay", "severity": "critical"}}]))
        self.wait(lambda: {text.split()[0] for _, text in self.messages() if "EndOfDay" in text} == {"PAGER", "MAIL"},
                  "the last alert", 60)
        self.assertFalse([text for _, text in self.messages() if "EndOfDay" not in text], f"\n{self.evidence()}")
        self.assertTrue(self.hook.alerts("CoordinatorChanged"))


class Paging(paging.PagingCase):
    def test_a_dead_worker_is_one_incident(self):
        self.begin(3, 1)
        self.node_dies("n4")

    def test_a_hung_database_with_an_application_and_a_check_behind_it_is_one_incident(self):
        self.database_fails("hang", uses=["db"])

    def test_a_hung_site_gets_no_all_clear_when_the_load_balancer_takes_it_out(self):
        self.begin(1, 0)
        self.site("wiki")
        self.client(Subject("wiki"))
        began, fault = time.time(), self.write("wiki", "hang")
        self.keep_until(began + 75)
        self.assert_one_incident(began, "wiki", fault.unlink)


if __name__ == "__main__":
    unittest.main()
