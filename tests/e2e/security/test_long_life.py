"""Tests that a secured cluster keeps working after a restore, a recovery and a long power outage."""
import json
import os
import shutil
import signal
import ssl
import time
import unittest

import cluster as harness
from receiver import Receiver
from secured import SecuredCase

SLEEP = {"name": "app", "replicas": 2, "command": ["/bin/sleep", "600"], "stopGracePeriod": "1s"}


class LongLived(SecuredCase):
    """A secured cluster whose certificates last 40 s instead of 90 days."""
    joining = (("n2", "master"), ("n3", "master"), ("n4", "agent"))
    identity = "  certificate_life: 40s\n"
    asked = "n1"

    @classmethod
    def configure(cls, name):
        super().configure(name)
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as config:
            config.write(f"snapshots: {{interval: 1m, keep: 1}}\nrun_dir: {cls.directory}/run\n")

    @classmethod
    def close(cls):
        for agent in cls.agents.values():
            agent.send_signal(signal.SIGINT)  # SIGINT also stops the agent's instances
        for agent in cls.agents.values():
            harness.wait_for(lambda agent=agent: agent.poll() is not None, "an agent to leave", 60, 0.05)
        super().close()

    @classmethod
    def ask(cls, *arguments, node=None, token=None, status=None):
        """Runs the CLI as root on a master would: with the node's certificate, unless a token is given."""
        identity = cls.directory / cls.asked / "identity"
        credentials = ["--token-file", token] if token else ["--certificate", identity / "node.pem", "--key",
                                                             identity / "node.key"]
        return cls.muster("--ca", identity / "ca.pem", *credentials, "--address",
                          f"https://{cls.address(node or cls.asked)}:{harness.HTTP}", *arguments, status=status)

    @classmethod
    def token(cls, role):
        path = cls.directory / f"token-{time.time_ns()}"
        path.touch(mode=0o600)
        path.write_text(cls.wait(lambda: cls.ask("token", "create", "--role", role).stdout, "a token"))
        return path

    def change(self, *words):
        """Retries a command until it succeeds, because the CLI may read the master's key and certificate just while
        they are renewed.
        """
        self.wait(lambda: self.ask(*words).returncode == 0, f"muster {words} to succeed", 30)

    def power_off(self, *names):
        for name in names:
            agent = self.agents.pop(name)
            agent.kill()
            agent.wait()

    def certificate(self, name):
        return (self.directory / name / "identity/node.pem").read_text()

    def expires_at(self, name):
        path = str(self.directory / name / "identity/node.pem")
        return ssl.cert_time_to_seconds(ssl._ssl._test_decode_cert(path)["notAfter"])

    def wait_renewed(self, *names):
        before = {name: self.certificate(name) for name in names}
        self.wait(lambda: all(self.certificate(name) != old for name, old in before.items()), f"{names} to renew", 90)

    def wait_registered(self, *names):
        def registered():
            answer = self.ask("nodes", "-o", "json")
            return answer.returncode == 0 and {one["name"] for one in json.loads(answer.stdout)["nodes"]
                                               if one["registered"]} >= set(names)
        self.wait(registered, f"{names} to be registered", 60)

    def add(self, name, role):
        self.join(name, role, to=f"{self.address(self.asked)}:{harness.HTTP}")
        self.configure(name)
        self.start(name)
        self.wait_registered(name)
        if role == "master":
            self.wait(lambda: name in self.voters(), f"{name} to vote", 60)

    def save(self, name):
        self.change("snapshot", "save", self.directory / name)
        return self.directory / name

    def snapshots(self, name):
        return list((self.directory / name / "snapshots").glob("*.snap"))

    def restore(self, snapshot, name, *lost):
        self.power_off(name, *lost)
        shutil.rmtree(self.directory / name)
        self.muster("snapshot", "restore", snapshot, "-c", self.directory / f"{name}.yaml")
        self.begin_again(name)

    def begin_again(self, name):
        type(self).asked = name
        self.start(name)
        self.wait_registered(name)

    def replace_masters(self, lost, new):
        for name in new:
            self.add(name, "master")
        for name in lost:
            self.change("revoke", name)
            self.wait(lambda name=name: self.ask("node", "forget", name).returncode == 0, f"{name} to be failed", 60)

    def assert_survives(self, disaster):
        receiver = self.enterContext(Receiver())
        (self.directory / "app.yaml").write_text(json.dumps(SLEEP))
        (self.directory / "alerts.yaml").write_text(json.dumps({
            "builtin_rules": False,  # they watch the whole test machine, and report the OOM kill of any program
            "route": {"receiver": "r"}, "receivers": [{"name": "r", "webhook_configs": [{"url": receiver.url}]}]}))
        self.change("alerts", "apply", "-f", self.directory / "alerts.yaml")
        self.change("kv", "put", "kept", "yes")
        snapshot = self.save("first.snap")
        self.add("n5", "agent")  # the snapshot has no certificate of n5, and an old one of n4
        self.wait_renewed("n4")
        disaster(snapshot)
        self.wait_registered("n4", "n5")
        self.change("apply", "-f", self.directory / "app.yaml")
        self.replace_masters(("n1", "n3"), ("n6", "n7"))
        first = self.wait(lambda: self.snapshots("n2"), "a snapshot", 90)
        self.wait_renewed("n2", "n4", "n5")
        old = self.authorities("n2")
        self.change("ca", "rotate")
        self.wait(lambda: all(self.authorities(name) != old and self.authorities(name).count("BEGIN") == 1
                              for name in self.agents), "the rotation to end", 60)
        self.wait(lambda: len(self.snapshots("n2")) == 1 and self.snapshots("n2") != first, "a newer snapshot", 90)
        self.restore(self.save("second.snap"), "n6", "n2", "n7")
        self.wait_registered("n4", "n5")
        self.replace_masters(("n2", "n7"), ("n8", "n9"))
        self.wait_renewed("n4", "n5", "n6")
        self.wait(lambda: self.ask("kv", "get", "kept").stdout == "yes", "the key")

        def findings():
            found = json.loads(self.ask("doctor", "-o", "json").stdout)["findings"]
            if others := [one for one in found if one["kind"] != "disk"]:  # disk findings concern the test machine
                raise harness.Failure(str(others))
            return True
        self.wait(findings, "doctor to be silent", 60)
        self.assertEqual(receiver.alerts("NodeUnreachable"), [])


class Restored(LongLived):
    def test_the_cluster_keeps_working(self):
        self.assert_survives(lambda snapshot: self.restore(snapshot, "n2", "n1", "n3"))


class Recovered(LongLived):
    def test_the_cluster_keeps_working(self):
        def recover(_):
            self.power_off("n1", "n2", "n3")
            self.muster("recover", "--from-surviving-master", "--yes", "-c", self.directory / "n2.yaml")
            self.begin_again("n2")
        self.assert_survives(recover)


class RevokedAfterRestore(LongLived):
    joining = (("n2", "agent"),)

    def test_a_certificate_that_the_masters_never_saw_is_refused_too(self):
        snapshot = self.save("first.snap")
        self.wait_renewed("n2")
        self.add("n3", "agent")  # n3 is not in the snapshot at all
        self.power_off("n2", "n3")
        self.restore(snapshot, "n1")
        for name in ("n2", "n3"):
            self.change("revoke", name)
            self.start(name)
            self.wait(lambda name=name: f"node {name} was revoked" in self.log("n1"), f"{name} to be refused")
            self.power_off(name)


class RevokedWhileOff(LongLived):
    joining = (("n2", "master"), ("n3", "master"))

    def test_a_revoked_master_cannot_regain_access_by_signing_its_own_certificate(self):
        self.power_off("n3")
        self.change("masters", "remove", "n3")
        self.change("revoke", "n3")
        self.wait(lambda: time.time() > self.expires_at("n3"), "its certificate to expire", 60)
        self.start("n3")
        self.wait(lambda: "signed itself" in self.log("n3"), "n3 to renew its certificate")
        self.power_off("n3")
        refused = self.muster("token", "create", "--role", "admin", "-c", self.directory / "n3.yaml", "--address",
                              f"https://{self.address('n1')}:{harness.HTTP}", status=None)
        self.assertEqual(refused.stdout, "")
        self.assertIn("revoked", refused.stderr)


class SwitchedOff(LongLived):
    def test_masters_come_back_and_an_expired_worker_is_reported_and_readmitted(self):
        self.change("ca", "rotate")  # so that n1 gets a short-lived certificate too
        self.wait(lambda: self.expires_at("n1") < time.time() + 60 and
                  all(self.authorities(name).count("BEGIN") == 1 for name in self.agents), "the rotation", 60)
        names = list(self.agents)
        self.power_off(*names)
        self.wait(lambda: time.time() > max(map(self.expires_at, names)), "all certificates to expire", 60)
        for name in names:
            self.start(name)
        self.change("kv", "put", "again", "yes")
        remedy = "run `muster join --token TOKEN` on n4"
        for words in (["nodes"], ["doctor"], ["alerts", "-o", "json"]):
            self.wait(lambda words=words: remedy in self.ask(*words).stdout, f"muster {words} to name n4", 60)
        self.assertNotIn("RPC port", self.ask("doctor").stdout)
        self.assertIn(remedy, self.log("n4"))

        config = (self.directory / "n4.yaml").read_text()
        joined = self.muster("join", "--join-token-file", self.token("agent"), "-c", self.directory / "n4.yaml",
                             "-o", "json")
        self.assertTrue(json.loads(joined.stdout)["changed"])
        self.assertEqual((self.directory / "n4.yaml").read_text(), config)
        self.power_off("n4")
        self.start("n4")
        self.wait_registered(*names)
        self.wait_renewed(*names)


class Overdue(LongLived):
    joining = (("n2", "agent"),)

    def test_a_renewal_that_fails_alerts_before_the_node_drops_out(self):
        os.mkdir(self.directory / "n2/identity/node.key.next")  # blocks the path of the node's new key
        self.wait(lambda: "NodeRenewalOverdue" in self.ask("alerts").stdout, "the alert", 60)
        self.assertLess(time.time(), self.expires_at("n2"))


if __name__ == "__main__":
    unittest.main()
