#!/usr/bin/python3
"""Tests that the agent can configure HAProxy, nft and systemd-resolved from the sandbox of muster.service.

Also tests that a restart of the agent keeps all of that working.
"""
import json
import shutil

import bed

SETTINGS = """dns: {listen: "127.0.0.1:8600", resolved: true}
services: {range: 10.96.0.0/16}
router: {http: "0.0.0.0:80"}
"""
HELLO = "usr/local/bin/muster-hello"


class Services(bed.Bed):
    """n2 has DNS, service IPs and the HTTP load balancer. The service runs on n3."""

    @classmethod
    def install(cls, disk, i):
        super().install(disk, i)
        (disk / HELLO).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(bed.BINARY.with_name("muster-hello"), disk / HELLO)
        if i == 2:
            with open(disk / "etc/muster/muster.yaml", "a", encoding="utf-8") as config:
                config.write(SETTINGS)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.muster("apply", "-f", "-", input=json.dumps({
            "name": "web", "command": ["/" + HELLO], "port": 8080, "constraints": ["node == n3"],
            "service": {"address": "auto", "routes": [{"path": "/"}], "drain": "0s"}}))

    def shell(self, script):
        return self.bed("sh", "n2", "bash", "-c", f"({script}) 2>&1 || true")

    def greets(self, host, port):
        return "hello from n3" in self.shell(f"exec 3<>/dev/tcp/{host}/{port} && "
                                             "printf 'GET / HTTP/1.0\\r\\nHost: a\\r\\n\\r\\n' >&3 && "
                                             "timeout 2 cat <&3")

    def routers(self):
        return self.shell("cat /proc/[0-9]*/stat | grep '(haproxy) [^Z]' | cut -d ' ' -f 1 | sort -n").split()

    def test_resolved_asks_muster_only_for_its_names_also_after_a_restart_or_revert(self):
        self.shell("systemctl unmask systemd-resolved")
        restart = "systemctl restart systemd-resolved"
        for command in (restart, restart, "resolvectl revert muster0; resolvectl flush-caches"):
            self.shell(command)
            self.wait_for("a name", lambda: "10.96.0.1" in self.shell("resolvectl query web.service.muster"))
        self.assertIn("n3.node.muster:8080", self.shell("resolvectl service _web._tcp service.muster"))
        self.assertIn("10.77.0.1", self.shell("resolvectl query masters.muster"))
        self.assertRegex(self.shell("resolvectl default-route muster0"), r": no\n")

    def test_a_script_among_the_files_runs_although_run_is_mounted_noexec(self):
        self.shell("mount -o remount,noexec /run")
        self.addCleanup(self.shell, "mount -o remount,exec /run")
        # Restart the agent, as if /run had been noexec since boot: changed mount flags do not reach the sandbox of a
        # running service.
        self.shell("systemctl restart muster")
        self.assertIn("noexec", self.shell("findmnt -no OPTIONS -N $(systemctl show -P MainPID muster) -T /run/muster"))
        self.muster("config", "put", "script", "start=-", input='#!/bin/sh\n[ "$1" = check ] || exec sleep 600\n')
        for driver in ("process", "systemd"):
            self.addCleanup(self.muster, "delete", driver)
            spec = json.dumps({
                "name": driver, "driver": driver, "user": "nobody", "constraints": ["node == n2"],
                "command": ["$(MUSTER_FILES)/start"], "validateFiles": ["$(MUSTER_FILES)/start", "check"],
                "files": {"start": {"config": "script/start", "mode": "0700"}}})
            self.assertIn("1 of 1 ready", self.muster("apply", "--wait", "--timeout", "20s", "-f", "-", input=spec))

    def test_traffic_survives_a_restart_and_a_stop_removes_everything(self):
        self.wait_for("both ways", lambda: self.greets("127.0.0.1", 80) and self.greets("10.96.0.1", 8080))
        master, worker = self.routers()[0], self.routers()[-1]
        self.assertNotIn("muster.service", self.shell(f"cat /proc/{master}/cgroup"))
        self.assertEqual(self.shell(f"stat -c %U /proc/{worker}"), "haproxy\n")
        self.shell("systemctl restart muster")
        self.assertTrue(self.greets("127.0.0.1", 80) and self.greets("10.96.0.1", 8080))
        self.wait_for("it to be adopted", lambda: self.routers()[-1] != worker)
        self.assertEqual(self.routers()[0], master)
        self.shell(f"kill -9 {master}")
        self.wait_for("another", lambda: self.routers()[:1] != [master] and self.greets("127.0.0.1", 80))
        self.shell("systemctl stop muster")
        self.addCleanup(self.shell, "systemctl start muster")
        self.assertEqual((self.routers(), self.shell("nft list tables; ip -o link | grep muster0")), ([], ""))


if __name__ == "__main__":
    bed.main()
