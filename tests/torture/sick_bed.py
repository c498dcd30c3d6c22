"""The test bed of one cell (see sick.py): its cluster, its workloads, and the servers that they depend on.

n1 to n3 are healthy masters that also run workloads, and n1 has the HTTP load balancer. n4, the sick node, gets
the fault. n5 dies when the fault begins. Each kind of workload exists twice: one "runs" on n4, and the other
starts on n5 and has n4 as its second choice, so it "arrives" there.

The kinds `exclusive` and `staying` are both exclusive workloads. Only `exclusive` has `restart.elsewhere: true`.
"""
import contextlib
import dataclasses
import hashlib
import json
import pathlib
import signal
import socket
import socketserver
import threading
from typing import Any

import cluster as harness
import lan
import on_call
from cell_bed import CellBed, run, with_arguments
from receiver import Receiver

BALANCER, SICK, DYING = "n1", "n4", "n5"
KINDS = ("replicated", "exclusive", "staying", "floating", "group")
SERVICE = pathlib.Path(__file__).resolve().with_name("sick_service.pl")
HOST_NAME = "files.sick.test"
ARTIFACT_PORT = 8000
SLOW = 2.0  # seconds that a slow operation takes; probes and clients wait for 1 s
CHECK = 'exec 3<>/dev/tcp/127.0.0.1/{port}; printf "GET / HTTP/1.0\\n\\n" >&3; read -r line <&3; [[ $line = *200* ]]'
SETTINGS = "alerts: {builtin_rules: false}\n"  # the built-in rules would report on the machine that all nodes share


@dataclasses.dataclass(frozen=True)
class Workload:
    kind: str
    arrives: bool  # True: it starts on the dying node. False: it runs on the sick node before the fault.
    number: int

    @property
    def name(self) -> str:
        return f"{self.kind}-{'arrives' if self.arrives else 'runs'}"

    @property
    def is_single(self) -> bool:
        return self.kind in ("exclusive", "staying")

    @property
    def first_node(self) -> str:
        return DYING if self.arrives else SICK

    @property
    def port(self) -> int:
        return 8001 + self.number

    @property
    def floating_ip(self) -> str:
        return f"{lan.NETWORK}{51 + self.number}"


WORKLOADS = tuple(Workload(kind, arrives, arrives * len(KINDS) + number)
                  for arrives in (False, True) for number, kind in enumerate(KINDS))


class Servers(contextlib.ExitStack):
    """The webhook receiver, the artifact server and the DNS server.

    `modes` maps ("artifact" or "dns", client address) to the fault that this client gets.
    """

    def start(self) -> None:
        self.modes: dict[tuple[str, str], str] = {}
        self.ended = threading.Event()
        self.receiver = self.enter_context(Receiver(lan.OWN))
        self.files = self.enter_context(Receiver(lan.OWN, ARTIFACT_PORT))
        resolve = self.resolve

        class Query(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                resolve(self.request, self.client_address)

        dns = self.enter_context(socketserver.ThreadingUDPServer((lan.OWN, 53), Query))
        threading.Thread(target=dns.serve_forever, daemon=True).start()
        self.callback(dns.shutdown)
        self.callback(self.ended.set)

    def publish(self, name: str, content: bytes) -> dict[str, str]:
        self.files.answers[f"/{name}/service"] = lambda handler: self.download(handler, content)
        return {"url": f"http://{HOST_NAME}:{ARTIFACT_PORT}/{name}/service",
                "sha256": hashlib.sha256(content).hexdigest()}

    def download(self, handler: Any, content: bytes) -> None:
        mode = self.modes.get(("artifact", handler.client_address[0]))
        if mode == "fails":
            handler.answer(503)
        elif mode == "hangs":
            self.ended.wait()
        elif mode == "slow":
            handler.answer(200, Content_Length=len(content))
            for byte in content:
                if self.ended.wait(SLOW):
                    return
                handler.wfile.write(bytes([byte]))
        else:
            handler.answer(200, content)

    def resolve(self, request: tuple[bytes, socket.socket], client: tuple[str, int]) -> None:
        """Resolves every name to the bridge's IPv4 address."""
        query, server = request
        mode = self.modes.get(("dns", client[0]))
        if mode == "hangs" or (mode == "slow" and self.ended.wait(SLOW)):
            return
        question = query[12:query.index(0, 12) + 5]
        found = mode != "fails" and question[-4:-2] == b"\0\1"
        header = query[:2] + bytes([0x81, 0x82 if mode == "fails" else 0x80, 0, 1, 0, found, 0, 0, 0, 0])
        record = bytes.fromhex("c00c00010001000000000004") + socket.inet_aton(lan.OWN) if found else b""
        server.sendto(header + question + record, client)


class Nodes(lan.Lan):
    """A test cluster in which the sick node's agent starts in the control groups `groups`."""
    busy_percent = 80  # the default
    parent: Any = None
    groups: tuple[pathlib.Path, ...] = ()

    def command(self, node: harness.Node) -> list[Any]:
        joins = "".join(f"echo $$ >{group}/cgroup.procs; " for group in self.groups if node.name == SICK)
        return ["sh", "-ec", joins + 'exec "$@"', "sh", *super().command(node)]


class Bed(CellBed):
    """A test bed whose workloads are processes. `part` is the part of the sick node that will get a fault."""
    keeps_data = False  # True: all workloads count as keeping data, whatever the fault
    has_network_probes = False  # True: groups have an HTTP readiness probe instead of a `check` hook

    def __init__(self, work: pathlib.Path, part: str) -> None:
        super().__init__(work)
        self.part, self.servers = part, Servers()

    @property
    def declares_data(self) -> bool:
        return self.keeps_data or self.part == "volume"

    def may_move(self, workload: Workload) -> bool:
        """Returns whether the workload says that its program keeps nothing on its node."""
        return workload.kind == "exclusive" and not self.declares_data

    def build(self, logs: pathlib.Path) -> None:
        self.open_cluster(logs)
        self.sick = self.cluster.hosts[SICK]
        self.shared: pathlib.Path = self.cluster.directory / "shared"
        self.enter_context(self.servers).start()
        for node in self.cluster.nodes.values():
            self.configure(node)
        if self.part == "dns":
            (self.shared / "resolves").write_text(HOST_NAME)
        if self.part in ("volume", "data_dir"):
            self.disk = self.shared / SICK / "volume" if self.part == "volume" else self.cluster.nodes[SICK].data
            self.mount_disk(self.disk)
        self.start_nodes()
        self.cluster.wait_whole(90)
        self.on_call = self.enter_context(on_call.OnCall(self.cluster, BALANCER))
        self.on_call.route_everything(webhook_configs=[{"url": self.servers.receiver.url}])

    def make_cluster(self) -> Any:
        (self.work / "resolv.conf").write_text(f"nameserver {lan.OWN}\n")
        run("mount", "--bind", self.work / "resolv.conf", "/etc/resolv.conf")
        self.make_groups("pids", "blkio", "memory")
        Nodes.parent = self.work
        Nodes.groups = tuple(self.groups[name] for name in ("pids", "blkio") if name in self.groups)
        return Nodes(settings=SETTINGS, label="sick")

    def configure(self, node: harness.Node) -> None:
        text, home = node.config.read_text(), self.shared / node.name
        home.mkdir(parents=True)
        if self.part == "volume":
            (home / "volume").mkdir()
            text = text.replace("node:\n", f"node:\n  volumes: {{data: {home}/volume}}\n", 1)
        if node.name == BALANCER:
            text += "router: {http: '0.0.0.0:80'}\n" + on_call.STATUS_PAGE
        node.config.write_text(text)

    def arguments(self, action: str, workload: Workload) -> list[str]:
        return [action, str(self.shared), workload.name, str(workload.port)]

    def program(self) -> str:
        return "$(MUSTER_ARTIFACTS)/service"

    def driver_keys(self, workload: Workload) -> dict[str, Any]:
        content = SERVICE.read_bytes() + f"# {workload.name}\n".encode()  # so that no two workloads share a download
        return {"command": [self.program(), *self.arguments("serve", workload)],
                "artifacts": [self.servers.publish(workload.name, content)],
                "env": {"PADDING": "x" * 2000}}  # so that an assignment needs more than one packet

    def spec(self, workload: Workload, replicas: int) -> str:
        keys: dict[str, Any] = {"name": workload.name, "publicName": workload.name, "port": workload.port,
                                **self.driver_keys(workload)}
        if workload.arrives:
            keys["affinity"] = ["role == worker", f"node == {DYING}"]
        else:
            keys.update(affinity=[f"node == {SICK}"], constraints=[f"node != {DYING}"])
        if self.part == "volume":
            keys["hostVolumes"] = ["data"]
        if workload.kind == "replicated":
            keys["service"] = {"routes": [{"host": f"{workload.name}.test"}]}
        else:
            keys["floatingAddress"] = {"ip": f"{workload.floating_ip}/24", "interface": "eth0"}
        if workload.kind == "group":
            hooks = {hook: [self.program(), *self.arguments(hook, workload)] for hook in ("promote", "demote")}
            if self.has_network_probes:
                keys["readiness"] = {"httpGet": {"path": "/"}, "periodSeconds": 1}
            else:
                hooks["check"] = ["/usr/bin/timeout", "1", "/bin/bash", "-ec", CHECK.format(port=workload.port)]
            keys["group"] = {"standbys": 1, "prefer": workload.first_node, **hooks}
        else:
            keys.update(replicas=replicas, exclusive=workload.is_single, readiness={"httpGet": {"path": "/"}})
        if workload.arrives and workload.kind != "group":
            keys["data"] = "none"  # else it would wait for the dead node
        if self.may_move(workload):
            keys["restart"] = {"elsewhere": True}
        return json.dumps(keys)

    def wait_instances(self, workload: Workload, count: int, phases: tuple[str, ...] = ()) -> None:
        def there() -> bool:
            found = [one for one in self.cluster.instances(workload.name) if not phases or one["phase"] in phases]
            return len(found) == count and workload.first_node in [one["node"] for one in found]
        self.cluster.wait_for(there, f"{count} of {workload.name}, one on {workload.first_node}", 90, 0.25)

    def place_workloads(self) -> None:
        """Places the workloads, and leaves the sick node cordoned, so that arriving workloads download nothing in
        advance.

        The arriving floating IP and group have their standby on the sick node. With a link fault the group does
        not, because a group that loses all its members at once waits for an operator, by design.
        """
        with_standby = ("floating",) if self.part == "link" else ("floating", "group")
        later = [one for one in WORKLOADS if one.arrives and one.kind not in with_standby]
        counts = {one: 1 if one.is_single else 2 for one in WORKLOADS}
        first = {one: 1 if one.kind == "floating" else counts[one] for one in WORKLOADS if one not in later}
        for workload, count in first.items():
            self.cluster.apply(self.spec(workload, count))
        for workload in (one for one in first if one.kind == "floating"):
            self.wait_active(workload.name)
            self.cluster.apply(self.spec(workload, 2))
        for workload in first:
            self.wait_instances(workload, counts[workload])
        self.muster("node", "cordon", SICK)
        for workload in later:
            self.cluster.apply(self.spec(workload, counts[workload]))
        for workload in WORKLOADS:
            self.wait_instances(workload, counts[workload], ("ready",))
            if workload.kind == "group" and self.wait_active(workload.name) != workload.first_node:
                self.muster("group", "switch", workload.name, workload.first_node)

    def programs(self) -> list[int]:
        """Returns the process ids of the workloads' programs on the sick node."""
        return with_arguments(self.sick.pids(), "serve", self.shared)

    def crash_programs(self) -> None:
        for pid in self.programs():
            harness.send(pid, signal.SIGKILL)
