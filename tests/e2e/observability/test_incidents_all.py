"""Runs the staged incidents of incidents.py. test_problems.py has two more, which run in CI."""
import unittest

import incidents as stage
import isolation

INCIDENTS = (
    (stage.crash_loop,), (stage.killed_by_a_signal,), (stage.probe_answers_503,), (stage.hangs,),
    (stage.failed_rollout,), (stage.failed_job,), (stage.wrong_checksum,), (stage.missing_program,),
    (stage.given_up,), (stage.cannot_promote,), (stage.unplaceable,), (stage.dead_worker,), (stage.dead_master,),
    (stage.blocked_port,), (stage.full_disk,), (stage.site_answers_503,), (stage.plugin_is_critical,),
    (stage.cron_job_is_late,), (stage.load_balancer_port_is_taken,), (stage.certificate_expires_soon,),
    (stage.snapshots_cannot_be_written,), (stage.dead_receiver,),
    (stage.dead_worker, stage.crash_loop), (stage.site_refuses, stage.site_answers_503),
    (stage.failed_job, stage.unplaceable), (stage.load_balancer_port_is_taken, stage.probe_answers_503),
    (stage.failed_rollout, stage.dead_master))


class Staged(stage.IncidentCase):
    judged = isolation.FORK.Value("i", 0)  # each test has its own process

    def play(self, faults):
        self.incident(*faults)
        if verdicts := self.repair_and_judge():
            figures = [f"{name} failed for {one.failed_s} s, {one.recorded_s} s recorded"
                       for name, one in verdicts.items()]
            with self.judged.get_lock():
                self.judged.value += 1
                print(f"the outage rule has applied and held in {self.judged.value} of {len(INCIDENTS)} incidents; "
                      + "; ".join(figures), flush=True)


for faults in INCIDENTS:
    setattr(Staged, "test_" + "_and_".join(fault.__name__ for fault in faults),
            lambda self, faults=faults: self.play(faults))

if __name__ == "__main__":
    unittest.main()
