"""Tests that a service whose probes all time out still gets traffic, unlike one that refuses them. Needs root."""
from service_discovery.test_traffic import Case


class ProbeTimeouts(Case):
    def test_instances_that_only_time_out_are_used_while_none_is_ready(self) -> None:
        def set_probe(node: str, script: str) -> None:
            draft = self.lan.directory / "draft"
            draft.write_text(script)
            draft.replace(self.lan.directory / f"probe-{node}")

        def wait_served_by(nodes: set[str], ready: int) -> None:
            self.wait(lambda: self.lan.workload("web")["ready"] == ready, f"{ready} ready instances")
            self.wait(lambda: {self.get_json("/")["node"] for _ in range(6)} == nodes, f"answers from {nodes}")

        for node in ("n4", "n5"):
            set_probe(node, "exit 0")
        self.place(restart={"elsewhere": False}, liveness=None,
                   readiness={"exec": {"command": ["/bin/sh", "-c", f". {self.lan.directory}/probe-$MUSTER_NODE"]},
                              "periodSeconds": 0.2, "timeoutSeconds": 1, "failureThreshold": 2})
        self.wait(lambda: self.get("/").status == 200, "the route")
        set_probe("n4", "exec sleep 60")
        wait_served_by({"n5"}, ready=1)
        set_probe("n5", "exec sleep 60")
        wait_served_by({"n4", "n5"}, ready=0)
        set_probe("n4", "exit 1")
        wait_served_by({"n5"}, ready=0)
        set_probe("n5", "exit 1")
        self.wait(lambda: self.get("/").status == 503, "the load balancer to refuse")
