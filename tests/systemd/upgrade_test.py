"""Upgrades a secured cluster from the last release, node by node and under load. Run `./run test-upgrade` as root.

MUSTER_RELEASED_PACKAGE names the .deb of the last release, which released.sh builds. The masters n1 to n3 run HTTP
load balancers. One of the workers n4 and n5, the holder, has all leases. Leases and failure detection have their
default timing. The clients and the webhook receiver are threads of this process, on the nodes' switch.
"""
import collections
import contextlib
import http.client
import itertools
import json
import re
import sys
import time

import bed
import upgrade_workloads as workloads
from upgrade_cluster import OWN, TIMEOUT, Addresses, Client, Cluster, address_of, exchange, now
from upgrade_workloads import COUNTERS, FLOATING, MASTERS, NODES, SPECS, WORKERS

sys.path.append(str(bed.HERE.parent / "e2e"))
from receiver import Receiver  # noqa: E402
from sampler import Background  # noqa: E402

LEASE = 2  # the default
RECOVERY = 10  # the seconds after which a fault explains no more failed requests
NOTIFIED, SILENCED = ("n3", "n5"), "n1"  # the nodes on which the alert Low fires


class Upgrade(Cluster):
    maxDiff = None

    def say(self, text):
        print(f"{now() - self.began:5.0f} s  {text}", flush=True)

    def test_a_rolling_upgrade_disturbs_nothing(self):
        self.began, self.excuses = now(), []
        self.set_up_the_last_release()
        with contextlib.ExitStack() as observers:
            self.observe(observers)
            self.upgrade("n1")
            self.hand_over("n1")
            self.upgrade("n4")  # the holder, under a new coordinator with old followers
            self.hand_over("n3")
            self.upgrade("n2")
            self.cut_off_the_holder()  # an old coordinator fails over from a new agent to an old one
            self.upgrade("n3")  # the coordinator and the last old master, without a hand-over
            self.cut_off_the_masters()  # an old holder and a new standby keep each other's promises
            self.upgrade("n5")  # the holder, when all masters are new
            self.apply_the_same_files()
            with self.undisturbed("restart all agents, which adopt instances from records of the new version"):
                for node in NODES:
                    self.shell(node, "systemctl restart muster")
                    self.until("the cluster to be whole", self.is_whole)
        self.check_the_clients()
        self.check_the_leases()
        self.check_the_alerts()
        self.check_the_job()
        self.check_the_logs()
        self.check_the_new_defaults()
        self.check_that_old_instances_are_controlled()

    def apply(self):
        return self.shell("n1", "muster apply -f -", input="\n---\n".join(map(json.dumps, SPECS)))

    def stored(self, name):
        return self.get(f"/v1/workloads/{name}/revisions")["revisions"][-1]["spec"]

    def show(self, node, ratio):
        self.shell(node, f"echo left_ratio {ratio} >/srv/new; mv /srv/new /srv/left.prom")

    def low_alerts(self):
        return [one for one in self.get("/v1/alerts")["alerts"] if one["labels"]["alertname"] == "Low"]

    def set_up_the_last_release(self):
        self.create()
        for node in ("n2", "n3", "n4"):
            self.join(node)
        self.receiver = self.enterContext(Receiver(OWN))
        self.apply()
        self.until("n4 to have all floating IPs", lambda: all(
            f" {ip}/" in self.shell("n4", "ip address") for ip, _ in FLOATING.values()))
        self.join("n5")
        self.until("the cluster to be whole", self.is_whole)
        self.lead("n3")
        self.old, = set(self.versions().values())
        self.assertEqual((self.stored("slow")["stopGracePeriod"], self.stored("failing")["job"]["retries"]), ("10s", 6))
        self.until("the job to run", lambda: self.events("long"))

        self.shell("n1", "muster alerts apply -f -", input=json.dumps(workloads.alerting(self.receiver.url)))
        self.muster("silence", "add", "Low", f"node={SILENCED}")
        for node in (*NOTIFIED, SILENCED):
            self.show(node, 0.01)
        self.until("two alerts of each node", lambda: len(self.low_alerts()) == 2 * (len(NOTIFIED) + 1))
        for node in NOTIFIED:
            (_, alert), = self.until(f"the notification of {node}", lambda node=node: self.receiver.alerts(
                "Low", node=node))
            self.until("the notification to be recorded",
                       lambda alert=alert: "notified at" in self.muster("alerts", "show", alert["fingerprint"]))
        self.say(f"{self.old} runs")

    def write_key(self, number):
        """Repeats the request with its ID, as docs/reference/api.md advises, at one master after another."""
        end = now() + TIMEOUT
        for attempt in itertools.count(number):
            try:
                return self.request(MASTERS[attempt % len(MASTERS)], "PUT", f"/v1/kv/load/{number}", "value",
                                    **{"Muster-Request-Id": f"load-{number}"})
            except OSError:
                if now() > end:
                    raise
                time.sleep(0.05)

    def problems(self, node):
        """Returns the titles of the node's serious problems, other than the alert that the test fires."""
        return [one["title"] for one in self.get("/v1/problems", node)["problems"]
                if one["severity"] in ("critical", "warning") and "Low" not in one["title"]]

    def observe(self, observers):
        """Starts the clients. Those of the workloads send each request once, on a new connection."""
        def page(address, port):
            return lambda _: exchange(http.client.HTTPConnection(address, port, timeout=TIMEOUT), "GET", "/")

        def list_problems():
            for node in itertools.cycle(NODES):
                if watcher.ended.wait(0.1):
                    return
                with contextlib.suppress(OSError):  # the agent restarts, or is cut off
                    self.listings.append((now(), node, self.problems(node)))
        senders = {"api": self.write_key, **{name: page(*place) for name, place in FLOATING.items()},
                   **{f"router {node}": page(address_of(node), 80) for node in MASTERS}}
        for name, send in senders.items():
            self.until(f"an answer for {name}", lambda send=send: send(0) is not None)
        self.until("no problems", lambda: not any(map(self.problems, NODES)))
        self.clients = {name: observers.enter_context(Client(send)) for name, send in senders.items()}
        self.addresses = observers.enter_context(Addresses())
        self.listings, self.faults, watcher = [], [], Background(list_problems)
        observers.enter_context(watcher)
        self.wait_served(self.clients)

    def wait_served(self, names):
        since = now()
        self.until(f"answers for {', '.join(names)}", lambda: all(self.clients[name].served(since) for name in names))

    def settle(self):
        """Waits until the cluster is whole, and a lease that was not renewed since then would have expired."""
        self.until("the cluster to be whole", self.is_whole)
        end = now() + LEASE
        self.until("a lease to pass", lambda: all(client.served(end) for client in self.clients.values()))
        self.until("the cluster to be whole", self.is_whole)

    def routers(self):
        """Returns the ID of each HAProxy's master process. A new agent's reload replaces the other processes."""
        return [self.shell(node, "cat /proc/[0-9]*/stat | sed -n 's/ (haproxy) [^Z].*//p' | sort -n | head -n 1")
                for node in MASTERS]

    def work(self):
        """Returns everything that a restart, a hook or a moved address would change."""
        instances = self.instances()
        return {"instances": sorted(instances), "journal": self.journal(), "routers": self.routers(),
                "ended": [one for one in instances if not self.runs(one[1], one[3])],
                "addresses": {name: list(history) for name, history in self.addresses.history.items()}}

    @contextlib.contextmanager
    def undisturbed(self, what):
        self.say(what)
        before = self.work()
        self.assertEqual((before["ended"], all(before["routers"])), ([], True))
        yield
        self.settle()
        self.assertEqual(self.work(), before, what)
        self.assert_nothing_unexplained(what)

    def assert_nothing_unexplained(self, what):
        failed = {name: [one for one in client.requests if one.error and not any(
            name in names and one.ended > began and one.began < ended for names, began, ended in self.excuses)]
            for name, client in self.clients.items()}
        self.assertEqual({name: requests for name, requests in failed.items() if requests}, {}, what)
        self.assertEqual({(node, title) for at, node, titles in self.listings for title in titles
                          if not any(began - TIMEOUT < at < ended for began, ended in self.faults)}, set(), what)

    def upgrade(self, node):
        with self.undisturbed(f"upgrade {node}"):
            self.shell(node, "apt-get install -y /muster.deb")
            self.until(f"the new agent of {node}", lambda: self.versions()[node] != self.old)
        self.assertEqual("different versions" in self.shell("n1", "muster doctor || true"),
                         self.old in self.versions().values())

    def lead(self, node):
        self.muster("masters", "transfer", node)
        self.until(f"{node} to lead", lambda: self.get("/v1/masters")["coordinator"] == node)

    def hand_over(self, node):
        with self.undisturbed(f"hand over to {node}"):
            self.lead(node)

    def excuse(self, names, began, repaired):
        """Waits until these clients are served again, and excuses their failed requests since `began`."""
        self.wait_served(names)
        self.assertLess(now() - repaired, RECOVERY, names)
        self.excuses.append((names, began, now()))

    def end_fault(self, began):
        self.settle()
        self.until("no problems", lambda: not any(map(self.problems, NODES)))
        self.faults.append((began, now()))
        self.assert_nothing_unexplained("a fault")

    def cut_off_the_holder(self):
        self.say("cut off n4")
        self.assertEqual(self.get("/v1/masters")["coordinator"], "n3")
        before, began = self.instances(), now()
        self.plug(["n4"], False)
        self.until("n5 to take over", lambda: all(history[-1] == ["n5"] for history in self.addresses.history.values()))
        self.excuse([name for name in self.clients if name != "api"], began, began)
        self.plug(["n4"], True)
        self.until("a new standby", lambda: ("n4", "start") in self.events("db", began) and self.is_whole())
        for name in ("only", "db"):
            self.muster("acknowledge", "workload", name)
        self.end_fault(began)
        self.assertEqual({one[:2] for one in before - self.instances()}, {("only", "n4"), ("db", "n4")})
        started = [one[1:4] for one in self.journal() if one.at > began and one.event in ("start", "promote")]
        self.assertCountEqual(started, [("n5", "only", "start"), ("n5", "db", "promote"), ("n4", "db", "start")])

    def cut_off_the_masters(self):
        """`db` and `web` go on in failsafe mode. `only` is paused, and continues with the same process."""
        self.say("cut off all masters")
        before, began = self.work(), now()
        self.plug(MASTERS, False)
        self.until("three leases to pass", lambda: self.clients["db"].served(began + 3 * LEASE))
        self.assertLess(self.stamps("only")[-1][0], began + LEASE)
        self.plug(MASTERS, True)
        self.excuse([name for name in self.clients if name not in ("db", "web")], began, now())
        self.end_fault(began)
        before["addresses"]["only"] += [[], ["n5"]]
        self.assertEqual(self.work(), before)

    def apply_the_same_files(self):
        """The workloads follow the new defaults. Values that equal the former defaults are stored by this apply."""
        for name in ("slow", "only"):
            self.assertNotIn("stopGracePeriod", self.stored(name))
        for name in ("failing", "long"):
            self.assertNotIn("retries", self.stored(name)["job"])
        with self.undisturbed("apply the same files"):
            self.apply()
        only = self.stored("only")
        self.assertEqual((only["stopGracePeriod"], only["awaitRelease"], self.stored("long")["job"]["retries"]),
                         ("10s", False, 6))

    def check_the_clients(self):
        self.assert_nothing_unexplained("the end")
        for name, client in self.clients.items():
            self.say(f"{name}: {len(client.requests)} requests, {sum(bool(one.error) for one in client.requests)} "
                     "failed in a fault")
            self.assertGreater(len(client.requests), 100, name)
        self.assertEqual({node for _, node, _ in self.listings}, set(NODES))
        listed = map(json.loads, self.muster("kv", "list", "-o", "json").splitlines())
        keys = {one["key"]: one["version"] for one in listed}
        self.assertEqual([number for number, one in enumerate(self.clients["api"].requests)
                          if not one.error and keys.get(f"load/{number}") != 1], [], "keys not written exactly once")

    def stamps(self, name):
        """Returns the times at which the workload was active, as (time, node, pid), oldest first."""
        files = {node: self.file(node, f"{name}.stamps") for node in WORKERS}
        return sorted((float(at), node, pid) for node, file in files.items()
                      for at, pid in map(str.split, file.read_text().split("\n")[:-1]))

    def check_the_leases(self):
        for name in ("only", "db"):  # two instances that are active at once would alternate
            turns = [node for (node, _), _ in itertools.groupby(self.stamps(name), lambda stamp: stamp[1:])]
            self.assertEqual(turns, ["n4", "n5"], name)
        for name, history in self.addresses.history.items():
            self.assertEqual(max(map(len, history)), 1, f"{name}: {history}")

    def check_the_alerts(self):
        """Each alert is notified once as firing, and at the end once as resolved, under the same identity."""
        for node in NOTIFIED:
            self.assertEqual(self.receiver.alerts("Low", "resolved", node=node), [])
            self.show(node, 0.9)
            self.until("the all-clear", lambda node=node: self.receiver.alerts("Low", "resolved", node=node))
        notified = collections.defaultdict(list)
        for _, _, body in self.receiver.notifications:
            for alert in body["alerts"]:
                if (labels := alert["labels"])["alertname"] == "Low":
                    notified[labels["node"], labels["severity"], alert["fingerprint"], body["groupKey"]].append(
                        alert["status"])
        self.assertCountEqual([(*identity[:2], statuses) for identity, statuses in notified.items()],
                              [(node, "critical", ["firing", "resolved"]) for node in NOTIFIED])

    def finished_runs(self, job):
        runs = self.until(f"{job} to finish", lambda: (found := self.get(f"/v1/jobs/{job}"))["last_run"]
                          and not found["running"] and found["runs"])
        return [(one["state"], one["attempts"]) for one in runs]

    def check_the_job(self):
        self.shell("n4", "touch /srv/finish")
        self.assertEqual(self.finished_runs("long"), [("succeeded", 1)])
        self.assertEqual(self.events("long"), [("n4", "start"), ("n4", "end")])

    def lines(self, name):
        """Returns how many lines the workload has printed, and asserts that none is missing."""
        numbers = [int(one) for one in re.findall(r"line (\d+)\n", self.muster("logs", "--tail", "10000", name))]
        self.assertEqual(numbers, list(range(1, len(numbers) + 1)), name)
        return len(numbers)

    def check_the_logs(self):
        for name, count in {spec["name"]: self.lines(spec["name"]) for spec in COUNTERS}.items():
            self.until(f"more lines of {name}", lambda name=name, count=count: self.lines(name) > count)

    def check_the_new_defaults(self):
        """Workloads that the last release has stored and started behave as CHANGELOG.md says."""
        self.say("the new defaults")
        began, slow = now(), self.process("slow", "n1")
        self.muster("delete", "slow")

        self.muster("job", "start", "failing")
        self.assertEqual(self.finished_runs("failing"), [("failed", 1)])
        self.assertEqual(self.events("failing", began), [("n2", "start")])

        # `demote` runs after a crash. It fails, so the standby on n4 must wait until it succeeds.
        self.shell("n5", f"touch /srv/busy; kill -KILL {self.process('db', 'n5')}")
        self.until("the failure to be listed", lambda: any("demote has failed" in one for one in self.problems("n1")))
        self.until("two repeats", lambda: self.events("db", began).count(("n5", "refuse")) >= 3)
        self.assertEqual(set(self.events("db", began)), {("n5", "refuse"), ("n5", "start")})
        self.shell("n5", "rm /srv/busy")
        self.until("the standby's promotion", lambda: ("n4", "promote") in self.events("db", began))
        self.assertNotIn(("n5", "promote"), self.events("db", began))

        self.until("the end of slow", lambda: not self.runs("n1", slow))
        self.assertEqual(self.events("slow", began), [("n1", "end")])

    def check_that_old_instances_are_controlled(self):
        self.say("delete, restart, kill and stop")
        pids = {node: self.process(f"count{node[1:]}", node) for node in NODES}
        began = now()
        self.muster("delete", "count1")
        self.muster("restart", "count2")
        for node in ("n3", "n4"):
            self.shell(node, f"kill -KILL {pids[node]}")
        for node in ("n1", "n2", "n3", "n4"):
            self.until(f"the old process on {node} to end", lambda node=node: not self.runs(node, pids[node]))
        for node in ("n2", "n3", "n4"):
            self.until(f"a new process on {node}", lambda node=node: self.events(f"count{node[1:]}", began))
        self.assertTrue(self.runs("n5", pids["n5"]))
        self.shell("n5", "systemctl stop muster")
        self.until("the processes of n5 to end", lambda: not any(
            self.runs("n5", one.pid) for one in self.journal() if (one.node, one.event) == ("n5", "start")))


if __name__ == "__main__":
    bed.main()
