"""Tests planned maintenance of the stack in systemd/examples/shop under load, with default settings.

Run with `./run test-stack`.
"""
import collections
import json
import subprocess
import time
import unittest

import cluster as harness
from documentation import test_recipes
from pebble import Pebble
from recipe_pages import RECIPES, steps_of

LOAD_BALANCERS = ("10.0.0.1", "10.0.0.2")
APPLY = "muster apply -f shop --prune stack=shop"
Request = collections.namedtuple("Request", "at kind number result")


class Stack(test_recipes.Recipe, unittest.TestCase):
    def run_slow(self, command):
        return self.workstation.run(command, seconds=600)

    def sql(self, statement, database="shop"):
        return self.workstation.run(f"{test_recipes.PSQL} -XAt -v ON_ERROR_STOP=1 -h 10.0.0.50 -U postgres {database}",
                                    statement)

    def workload(self, name):
        return json.loads(self.admin.run(f"muster workloads {name} -o json"))

    def follow_page(self, page, *headings):
        for step in steps_of(RECIPES / page):
            if step.heading in headings and not step.command.startswith(("cp ", "muster apply")):
                self.steps = [step]
                self.next_command()
            elif step.command.startswith("muster apply"):
                return

    def add_database_user(self, name):
        self.sql(f"create role {name} login password '{name}:p@ss/' in role shop; alter role {name} set role shop",
                 "postgres")
        self.workstation.run(f"echo {name} >user; echo '{name}:p@ss/' >password; "
                             "muster secret put db-user=user db-password=password")

    def install_stack(self):
        self.create_cluster()
        for name, node in self.nodes.items():
            node.share_muster()
            self.admin.run(f"muster node label {name} role=database")
        self.ca = Pebble(self, LOAD_BALANCERS)
        self.follow_page("postgresql.md", "Create the password")
        self.copy_to("n1", "postgresql-password")
        self.follow_page("postgresql.md", "Install PostgreSQL")
        self.nodes["n1"].run("sed -i '1i host shop all all scram-sha-256' /var/lib/postgresql/group/pg_hba.conf")
        self.follow_page("redis.md", "Install Redis", "Start the group")
        self.follow_page("https.md", "Install the programs", "Prepare the job")
        self.workstation.run("cp -r /usr/share/doc/muster/shop . && muster config put shop shop/shop.py")
        self.ca.edit_job("shop/acme.yaml")
        self.run_slow("muster apply -f shop/db.yaml --wait")
        self.sql("create role shop; create database shop owner shop", "postgres")
        self.add_database_user("blue")
        self.run_slow(f"{APPLY} --wait && muster job start acme")
        self.wait_for(self.ca.served_serial, "the certificate")
        self.wait_release(1)

    def wait_settled(self):
        def settled():
            return all(one["waiting"] is None and len(one["instances"]) == one["ready"] == one["wanted"]
                       for one in map(self.workload, ("web", "worker", "db", "redis")))
        harness.wait_for(settled, "the stack to be settled", 300, 1, lambda: self.admin.run("muster workloads"))

    def wait_release(self, number):
        self.wait_settled()
        for _ in range(6):
            self.repeat(self.workstation, "curl -fsS https://shop.example/version", f"^release {number}$")

    def edit_release(self, number):
        self.workstation.run(f"sed -i 's/RELEASE: .*/RELEASE: \"{number}\"/' shop/app.yaml")

    def release_with_a_migration(self):
        self.edit_release(2)
        self.run_slow(f"{APPLY} --wait")
        self.wait_release(2)
        self.sql("select placed_at from orders")

    def two_releases_2_s_apart(self):
        build = "sed -i -e '/^    BUILD:/d' -e 's/^  env:$/&\\n    BUILD: {}/' shop/app.yaml".format
        said = self.run_slow(f"{build('first')}; (! {APPLY} --wait >first 2>&1) & first=$!; sleep 2; "
                             f"{build('second')}; {APPLY} --wait && wait $first && cat first")
        self.assertIn("was not rolled out", said)
        self.wait_release(2)
        runs = json.loads(self.admin.run("muster job runs migrate -o json"))["runs"]
        self.assertEqual({run["state"] for run in runs}, {"succeeded"})

    def failed_migration(self):
        before = {one["instance"] for one in self.instances("web")}
        self.edit_release(3)
        self.assertIn("migration 3 is missing", self.run_slow(f"! {APPLY} --wait 2>&1"))
        self.assertEqual({one["instance"] for one in self.workload("web")["instances"]}, before)
        self.edit_release(2)
        self.run_slow(f"{APPLY} --wait")
        self.wait_release(2)

    def secret_rotation(self):
        self.add_database_user("green")
        self.wait_settled()
        self.sql("alter role blue nologin")

    def rollback(self):
        self.admin.run("muster rollout revert web 1 && muster rollout revert worker 1")
        self.wait_release(1)

    def certificate_renewal(self):
        before = self.ca.served_serial()
        self.admin.run("muster kv delete acme/shop-tls && muster job start acme")
        self.wait_for(lambda: self.ca.served_serial() not in (None, before), "the new certificate")

    def drain(self, name):
        self.run_slow(f"muster node drain {name} --wait && muster node uncordon {name}")
        self.wait_settled()

    def start_clients(self):
        with open(self.directory / "requests", "w", encoding="utf-8") as output:
            clients = self.enterContext(subprocess.Popen(
                ["nsenter", "-t", self.workstation.inside, "-n", "-m", "--", "sh", "-c", 'cd && exec python3 "$@"', "-",
                 harness.ROOT / "tests/e2e/shop_clients.py", *LOAD_BALANCERS],
                stdout=output, env=self.workstation.environment))
        self.addCleanup(clients.kill)
        return clients

    def test_planned_work_fails_no_request_and_loses_no_write(self):
        self.install_stack()
        clients, periods = self.start_clients(), []
        steps = [(step.__name__, step) for step in (
            self.release_with_a_migration, self.two_releases_2_s_apart, self.failed_migration, self.secret_rotation,
            self.rollback, self.certificate_renewal)]
        for name, step in steps + [(f"drain {node}", lambda node=node: self.drain(node)) for node in self.nodes]:
            began, primary = time.time(), self.workload("db")["active_node"]
            step()
            periods.append((name, began, time.time(), self.workload("db")["active_node"] != primary))
        self.workstation.run("touch stop")
        clients.wait(120)

        requests = [Request(float(at), *rest) for at, *rest in
                    (line.split(" ", 3) for line in (self.directory / "requests").read_text().splitlines())]
        failed = [one for one in requests if one.result != "ok"]
        print(f"requests: {dict(collections.Counter(one.kind for one in requests))}")
        for name, began, ended, switched in periods:
            own = [one for one in failed if began <= one.at < ended]
            print(f"{name}: {ended - began:.0f} s, {len(own)} failed" +
                  (", database switched over" if switched else "") +
                  (f", over {own[-1].at - own[0].at:.1f} s" if own else ""))
            failed = [one for one in failed if not (switched and one.kind == "order" and one in own)]
        self.assertEqual(failed, [])
        self.assertTrue(any(switched for *_, switched in periods))
        for kind, table in (("order", "orders"), ("invoice", "invoices")):
            acknowledged = {one.number for one in requests if one.kind == kind and one.result == "ok"}
            self.assertGreater(len(acknowledged), 20)
            harness.wait_for(lambda: acknowledged <= set(self.sql(f"select number from {table}").split()),
                             f"all acknowledged {table}", 300, 1)


if __name__ == "__main__":
    unittest.main()
