"""The base class of tests that run workloads as units: the installed units, and ways to ask about them."""
import json

import bed

UNITS = {
    "worker@.service": "[Service]\nExecStart=/usr/bin/sleep infinity\nRestart=on-failure\nRestartSec=100ms\n",
    # Like Debian's PostgreSQL unit, it forks and writes a PID file.
    "postgresql@15-main.service": "[Service]\nType=forking\nPIDFile=/run/pg.pid\n"
                                  "ExecStart=/bin/sh -c 'sleep infinity & echo $! >/run/pg.pid; echo %i is up'\n"
                                  "[Install]\nWantedBy=multi-user.target\n",
    "slow.service": "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh -c "
                    "'until test -e /run/go; do sleep 0.05; done; systemd-notify --ready; exec sleep infinity'\n",
    "plain.service": "[Service]\nExecStart=/usr/bin/sleep infinity\n",
    "client.service": "[Unit]\nRequires=plain.service\nAfter=plain.service\n[Service]\nExecStart=/usr/bin/sleep 2d\n",
    "outer.service": "[Unit]\nRequires=client.service\nWants=bound.service\n[Service]\nExecStart=/usr/bin/sleep 3d\n",
    "bound.service": "[Unit]\nBindsTo=plain.service\nAfter=plain.service\n[Service]\nExecStart=/usr/bin/sleep 1d\n",
    "limited.service": "[Unit]\nStartLimitIntervalSec=60\nStartLimitBurst=2\n"
                       "[Service]\nExecStart=/bin/sh -c 'exit 3'\nRestart=always\nRestartSec=50ms\n",
    "wrong.service": "[Service]\nType=oneshot\nRestart=always\nExecStart=/bin/true\nExecStart=relative/path\n",
    "once.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
    "mail.service": "[Unit]\nWants=mail@main.service\n"
                    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
    "mail@.service": "[Unit]\nPartOf=mail.service\n[Service]\nExecStart=/usr/bin/sleep infinity\n",
    "brief_job.service": "[Service]\nExecStart=/bin/true\n",
    "broken.service": "[Service]\nType=oneshot\nExecStart=/bin/false\n",
    "needy.service": "[Unit]\nRequires=broken.service\nAfter=broken.service\n[Service]\nExecStart=/bin/true\n",
    "choosy.service": "[Unit]\nConditionPathExists=/nowhere\n[Service]\nExecStart=/bin/true\n",
    "asserting.service": "[Unit]\nAssertPathExists=/nowhere\n[Service]\nExecStart=/bin/true\n",
    "silent.service": "[Service]\nExecStart=/usr/bin/sleep infinity\nWatchdogSec=200ms\nWatchdogSignal=SIGKILL\n",
    "late.service": "[Service]\nType=notify\nExecStart=/usr/bin/sleep infinity\nTimeoutStartSec=200ms\n",
    "stubborn.service": "[Unit]\nRefuseManualStop=yes\n[Service]\nExecStart=/bin/true\n",
    "looping.service": "[Service]\nExecStart=/bin/false\nRestart=always\nRestartSec=1h\n",
    "garbled.service": '[Service]\nExecStartPre=/usr/bin/printf "\\xff"\nExecStart=/usr/bin/sleep infinity\n',
    "removed.service": "[Service]\nExecStart=/usr/bin/sleep infinity\n",
    "store.service": "[Service]\nExecStart=/bin/sh -c 'echo start >>/run/store; exec sleep infinity'\n"
                     "ExecStop=/bin/sh -c 'sleep 2; echo end >>/run/store'\n",
    "leisurely.service": "[Service]\nExecStart=/usr/bin/sleep infinity\nTimeoutStopSec=60\n"
                         "ExecReload=/bin/true\n"
                         "ExecStop=/bin/sh -c 'until test -e /run/stopped; do sleep 0.05; done'\n",
}
ON_N2 = ["node == n2"]


class UnitBed(bed.Bed):
    @classmethod
    def install(cls, disk, i):
        super().install(disk, i)
        directory = disk / "etc/systemd/system"
        directory.mkdir(parents=True, exist_ok=True)
        for name, text in UNITS.items():
            (directory / name).write_text(text)
        (directory / "hidden.service").symlink_to("/dev/null")
        (disk / "usr/bin/pg_isready").write_text("#!/bin/sh\nexec systemctl is-active --quiet postgresql@15-main\n")
        (disk / "usr/bin/pg_isready").chmod(0o755)

    def tearDown(self):
        for name, workload in self.workloads().items():
            if name != "work" and workload["wanted"]:
                self.muster("delete", name)
        self.wait_for("the instances to stop", lambda: set(self.workloads()) <= {"work"})

    def workloads(self):
        return {one["name"]: one for one in json.loads(self.muster("workloads", "-o", "json"))["workloads"]}

    def instances_of(self, name, phase="ready"):
        return [one for one in self.workloads().get(name, {"instances": []})["instances"] if one["phase"] == phase]

    def apply(self, text, *options):
        return self.muster("apply", "-f", "-", *options, input=text)

    def ready(self, name, count=1):
        return self.wait_for(f"{count} of {name}",
                             lambda: len(self.instances_of(name)) == count and self.instances_of(name))

    def show(self, node, unit, *properties):
        shown = self.bed("sh", node, "systemctl", "show", unit, *(f"--property={one}" for one in properties))
        return dict(line.split("=", 1) for line in shown.splitlines())

    def unit(self, name, unit, **keys):
        return self.apply(json.dumps({"name": name, "driver": "systemd", "unit": unit, **keys}))

    def command(self, name, command=("sleep", "infinity"), **keys):
        return self.apply(json.dumps({"name": name, "driver": "systemd", "command": command, "constraints": ON_N2,
                                      **keys}))

    def n2(self, script):
        return self.bed("sh", "n2", "sh", "-ec", script)

    def reaches(self, name, phase):
        return self.wait_for(f"{name} to be {phase}", lambda: self.instances_of(name, phase))[0]

    def kill(self, node, pid):
        self.bed("sh", node, "sh", "-c", f"kill -9 {pid}")

    def phases(self, name):
        """Returns the texts of all events about the workload's instances."""
        events = json.loads(self.muster("events", "-o", "json"))["events"]
        return [event["text"] for event in events if f" of {name} on " in event["text"]]
