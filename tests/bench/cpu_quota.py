"""Limits processes to a share of a core, each in its own control group. Requires root."""
import functools
import os
import pathlib

import cluster as harness

PERIOD = 10_000  # microseconds; short, so that a process runs slowly instead of stalling repeatedly
ROOT = pathlib.Path("/sys/fs/cgroup")


class CpuQuota:
    def __init__(self, share: float) -> None:
        self.quota = round(share * PERIOD)
        self.is_v1 = (ROOT / "cpu/cpu.cfs_quota_us").exists()
        self.parent = ROOT / "cpu" if self.is_v1 else ROOT
        self.groups: set[pathlib.Path] = set()

    def hold(self, name: str, pid: int) -> None:
        group = self.parent / f"muster-bench-{os.getpid()}-{name}"
        limits = ({"cpu.cfs_period_us": PERIOD, "cpu.cfs_quota_us": self.quota} if self.is_v1
                  else {"cpu.max": f"{self.quota} {PERIOD}"})
        try:
            group.mkdir(exist_ok=True)
            self.groups.add(group)
            for file, value in {**limits, "cgroup.procs": pid}.items():
                (group / file).write_text(str(value))
        except OSError as problem:
            raise harness.Broken(f"no CPU quota can be set: {problem}") from problem

    def close(self) -> None:
        """Removes the control groups. The processes must have exited."""
        def removed(group: pathlib.Path) -> bool:
            for procs in sorted(group.rglob("cgroup.procs"), key=lambda file: -len(file.parts)):
                procs.parent.rmdir()
            return True
        for group in self.groups:
            harness.wait_for(functools.partial(removed, group), f"{group} to be empty", 30, 0.05)
