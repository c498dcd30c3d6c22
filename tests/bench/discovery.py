"""Measures the cost of finding and reaching a service, and how long a dead node affects clients.

Runs on a Lan and requires root.
"""
import contextlib
import json
import pathlib
import random
import re
import socket
import statistics
import subprocess
import time

import cluster as harness
import lan
from services import Clients, backend, dig, external, metric, running, wait_listed, within
from service_discovery.test_traffic import HOST, SHOP, Routed

PLAIN = """global
  nbthread 2
defaults
  mode http
  timeout connect 250ms
  timeout client 1m
  timeout server 1m
  retries 3
  option redispatch 1
listen web
  bind :81
  option forwardfor
  balance roundrobin
"""
# The minimal configuration that does the work of muster's HTTP load balancer: one map, and retries of GET requests.
ROUTING = """frontend routes
  bind :81
  option forwardfor
  use_backend %[base,map_beg({0})]
backend web
  retry-on all-retryable-errors
  http-request disable-l7-retry unless METH_GET
"""
NGINX = """daemon off; master_process off; pid {0}/nginx{1}.pid; error_log /dev/null; events {{}}
http {{ access_log off; keepalive_requests 100000000; {2} }}"""


def processor_seconds(*pids):
    return sum(int(task.read_text().split()[0]) for pid in pids
               for task in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def mebibytes(pid):
    return int(re.search(r"VmRSS:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def fill(cluster, first, last, each=10, **service):
    """Applies the services s{first} to s{last - 1}, with `each` external endpoints each.

    `routed` gives each service a route with its own host name.
    """
    routed = service.pop("routed", False)
    for start in range(first, last, 50):
        specs = [external(f"s{i}", [f"10.81.{i % 250}.{j + 1}:80" for j in range(each)], **service,
                          **({"routes": [{"host": f"s{i}.example"}]} if routed else {}))
                 for i in range(start, min(start + 50, last))]
        answer = harness.request(cluster.nodes["n1"].address, "POST", "/v1/workloads", "---\n".join(specs), timeout=60)
        if answer.status != 200:
            raise harness.Broken(answer.body.decode())
    wait_listed(cluster, f"s{last - 1}", each)


def dns_peers(cluster, stack):
    """Starts unbound and dnsmasq with the same records as muster, each in its fastest format."""
    inside, directory = cluster.hosts["n1"].inside, cluster.directory
    records = [(f"s{i}.service.muster", f"10.81.{i % 250}.{j + 1}", f"0a51{i % 250:02x}{j + 1:02x}.addr.muster")
               for i in range(1000) for j in range(3)]
    (directory / "hosts").write_text("".join(f"{ip} {name} {target}\n" for name, ip, target in records))
    (directory / "srv").write_text("".join(f"srv-host={name},{target},80,1,10\n" for name, _, target in records))
    (directory / "unbound.conf").write_text(
        "server:\n interface: 127.0.0.1@8601\n username: ''\n chroot: ''\n pidfile: ''\n local-zone: muster static\n" +
        "".join(f" local-data: '{name} 1 A {ip}'\n local-data: '{name} 1 SRV 1 10 80 {target}'\n"
                for name, ip, target in records))
    return {"unbound": stack.enter_context(running(*inside, "unbound", "-d", "-c", directory / "unbound.conf")),
            "dnsmasq": stack.enter_context(running(*inside, "dnsmasq", "-d", "-R", "-h", "-p", 8602, "-C",
                                                   directory / "srv", "-H", directory / "hosts"))}


def dns(figures, trials, _):
    with lan.Lan(1, 0, "dns: {listen: '127.0.0.1:8600'}\n") as cluster, contextlib.ExitStack() as stack:
        fill(cluster.start().wait_whole(), 0, 1000, 3)
        inside, asked = cluster.hosts["n1"].inside, cluster.directory / "asked"
        servers = {"muster": cluster.nodes["n1"].agent, **dns_peers(cluster, stack)}
        for kind in ("A", "SRV") * min(trials, 5):
            asked.write_text("".join(f"s{i}.service.muster {kind}\n" for i in range(1000)))
            took = {}
            for port, (name, server) in enumerate(servers.items(), 8600):
                cluster.wait_for(lambda port=port, kind=kind: len(dig("127.0.0.1", "s7.service.muster", kind, port=port,
                                                                      inside=inside).answer) == 3, name)
                before = processor_seconds(server.pid)
                output = subprocess.check_output([*inside, "dnsperf", "-s", "127.0.0.1", "-p", str(port), "-l", "2",
                                                  "-d", asked], text=True)
                answers = int(re.search(r"NOERROR (\d+)", output)[1])
                took[name] = (processor_seconds(server.pid) - before) * 1e6 / answers
                figures.add(f"DNS {kind}, {name}", "us", took[name])
            figures.add(f"DNS {kind}, against dnsmasq", "ratio", took["muster"] / took["dnsmasq"], median=0.333)
            figures.add(f"DNS {kind}, against unbound", "ratio", took["muster"] / took["unbound"], median=2)


@contextlib.contextmanager
def shop(**keys):
    """Yields a cluster with two instances behind HTTP load balancers and the service IP 10.96.0.1."""
    with Routed() as cluster:
        cluster.start().wait_whole().apply(backend(cluster, service=SHOP, constraints=["role == worker"], **keys))
        wait_listed(cluster, "web", 2)
        wait_routed(cluster)
        yield cluster


def wait_routed(cluster):
    cluster.wait_for(lambda: len({json.loads(harness.request(cluster.nodes["n1"].address, "GET", "/", port=80,
                                                             headers=HOST).body)["node"] for _ in range(4)}) == 2,
                     "both instances behind the load balancer", 30, 0.05)


def cable(figures, trials, _):
    with shop() as cluster:
        router, config = cluster.nodes["n1"].address, cluster.directory / "checks.cfg"
        config.write_text(PLAIN + "".join(f"  server {name} {cluster.nodes[name].address}:8080 check\n"
                                          for name in ("n4", "n5")))
        for trial in range(min(trials, 20)):
            paths = {"router": Clients(cluster.switch, router, 80, 12, 240, headers=HOST),
                     "service IP": Clients(cluster.hosts["n3"], "10.96.0.1", 8080, 12, 120, keep=False)}
            if trial == 0:
                paths["HAProxy's own checks"] = Clients(cluster.switch, router, 81, 12, 120)
            with contextlib.ExitStack() as stack:
                stack.enter_context(running(*cluster.hosts["n1"].inside, "haproxy", "-f", config))
                cluster.wait_for(lambda: harness.request(router, "GET", "/", port=81).status == 200, "the peer")
                for clients in paths.values():
                    stack.enter_context(clients).wait_more(100 + 7 * trial)
                cluster.cut("n5")
                cluster.wait_for(lambda: cluster.get("/v1/services/web", "n1")["ready"] == 1, "n5 to be missed")
                for clients in paths.values():
                    clients.wait_more(200)
            for way, clients in paths.items():
                aim = {"router": {"max": 1.3}, "service IP": {"max": 1.1}}.get(way, {})
                figures.add(f"cable, {way}: longest", "s",
                            clients.longest if clients.keep else clients.longest_connect, **aim)
                failed = len(clients.failures) if clients.keep else clients.unconnected
                figures.add(f"cable, {way}: failed", "requests", failed, **({"max": 0} if aim else {}))
                if not clients.keep:
                    figures.add(f"cable, {way}: open ones ended", "requests", len(clients.failures) - failed)
            cluster.plug("n5")
            cluster.wait_whole()
            wait_routed(cluster)


def nginx(cluster, stack, name, number, text):
    config = cluster.directory / f"nginx{number}.conf"
    config.write_text(NGINX.format(cluster.directory, number, text))
    return stack.enter_context(running(*cluster.hosts[name].inside, "nginx", "-c", config))


def request(figures, trials, _):
    with Routed() as cluster, contextlib.ExitStack() as stack:
        config = cluster.nodes["n3"].config  # no access log, as in the peers
        config.write_text(config.read_text() + "router: {http: '0.0.0.0:82', resend: false, access_log: false}\n")
        to = f"{cluster.nodes['n4'].address}:8080"
        cluster.start().wait_whole().apply(external("web", [to], routes=[{"host": "shop.example"}]))
        nginx(cluster, stack, "n4", 1, "server { listen 8080; return 200 hello; }")
        peer = nginx(cluster, stack, "n3", 2,
                     f"upstream web {{ server {to}; keepalive 32; keepalive_requests 100000000; }} "
                     "server { listen 80; location / { proxy_pass http://web; proxy_http_version 1.1; "
                     "proxy_set_header Connection ''; } }")
        (cluster.directory / "plain.cfg").write_text(PLAIN + f"  server one {to}\n")
        plain = stack.enter_context(running(*cluster.hosts["n3"].inside, "haproxy", "-f",
                                            cluster.directory / "plain.cfg"))
        (cluster.directory / "map").write_text("shop.example/ web\n")
        (cluster.directory / "routing.cfg").write_text(
            PLAIN.split("listen")[0] + ROUTING.format(cluster.directory / "map") + f"  server one {to}\n")
        routing = stack.enter_context(running(*cluster.hosts["n5"].inside, "haproxy", "-f",
                                              cluster.directory / "routing.cfg"))
        (cluster.directory / "post.lua").write_text('wrk.method, wrk.body = "POST", "x"\n')
        compared = [("muster", "n1", 80, None), ("bare HAProxy", "n3", 81, [plain.pid]),
                    ("routing HAProxy", "n5", 81, [routing.pid])]
        others = [("nginx", "n3", 80, [peer.pid]), ("muster with trusted", "n2", 80, None),
                  ("muster, a POST", "n1", 80, None), ("muster without resend and log", "n3", 82, None)]
        for turn in range(12 * trials):  # many short turns in random order, because the machine's speed drifts
            took = {}
            for name, node, port, pids in random.sample(compared, 3) + (others if turn % 12 == 0 else []):
                address = cluster.nodes[node].address
                cluster.wait_for(lambda address=address, port=port: harness.request(
                    address, "GET", "/", port=port, headers=HOST).status == 200, name)
                pids = pids or [pid for pid in cluster.haproxies(node) if pid != plain.pid]
                before = processor_seconds(*pids)
                script = ["-s", str(cluster.directory / "post.lua")] if "POST" in name else []
                output = subprocess.check_output(["timeout", "--preserve-status", "-sINT", "0.3", "wrk", "-t1", "-c12",
                                                  "-H", "Host: shop.example", *script, f"http://{address}:{port}/"],
                                                 text=True)
                took[name] = (processor_seconds(*pids) - before) * 1e6 / int(re.search(r"(\d+) requests in", output)[1])
                figures.add(f"routed request, {name}", "us", took[name])
            for name in ("bare HAProxy", "routing HAProxy"):
                figures.add(f"against {name}", "ratio", took["muster"] / took[name], median=1.05)
            figures.add("routing against bare HAProxy", "ratio", took["routing HAProxy"] / took["bare HAProxy"])


def reloads(figures, trials, _):
    with shop(port="auto", update=harness.AT_ONCE) as cluster:
        for trial in range(min(trials, 3)):
            with Clients(cluster.switch, cluster.nodes["n1"].address, 80, 12, 500, headers=HOST) as clients:
                for i in range(10 * trial, 10 * trial + 10):
                    before = metric(cluster, "n1", "muster_router_reloads_total")
                    fill(cluster, i, i + 1, 1, routed=True)
                    cluster.wait_for(lambda before=before: metric(cluster, "n1",
                                                                  "muster_router_reloads_total") > before,
                                     "a reload", every=0.1)
                figures.add("ten services added: failed", "requests", len(clients.failures), max=0)
                clients.failures.clear()
                old = {one.instance for one in cluster.processes("web")}
                began, answered = time.monotonic(), len(clients.answers)
                cluster.muster("restart", "web")
                cluster.wait_for(lambda old=old: not old & {one.instance for one in cluster.processes("web")},
                                 "new instances", 30, 0.1)
                figures.add("rolling update: rate", "1/s",
                            (len(clients.answers) - answered) / (time.monotonic() - began))
            figures.add("rolling update: failed", "requests", len(clients.failures), max=0)


@contextlib.contextmanager
def thousand_sessions(cluster, *options):
    """Starts muster-load, and yields its process when all 1,000 agents are registered."""
    words = [word for one in cluster.masters() for word in
             ("--master", f"{one.name}={one.address}:{harness.RPC}", "--seed", f"{one.address}:{harness.GOSSIP}")]
    with subprocess.Popen([cluster.binary.with_name("muster-load"), "agents", "--cluster", cluster.name, *words,
                           "--count", "1000", "--gossip", f"{cluster.network}200", *options],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as agents:
        agents.stdout.readline()
        yield agents


def spread(figures, trials, _):
    """Measures how soon a changed service reaches 1,000 agents that muster-load simulates. n4 is a real agent."""
    with harness.Cluster(3, 1, label="spread") as cluster:
        with thousand_sessions(cluster.start().wait_whole(), "--marker", "marker") as agents:
            costs, coordinator = [], cluster.nodes[cluster.coordinator()]
            for first, last in ((0, 100), (100, 1000)):
                fill(cluster, first, last)
                times, before = [], processor_seconds(coordinator.agent.pid, cluster.nodes["n4"].agent.pid)
                for trial in range(-3, 5 * trials):  # the first three are delayed by fill() and do not count
                    if trial == 0:
                        times, before = [], processor_seconds(coordinator.agent.pid, cluster.nodes["n4"].agent.pid)
                    began = time.monotonic()
                    harness.request(coordinator.address, "POST", "/v1/workloads",
                                    external("marker", [f"10.82.0.1:{first + trial + 1000}"]), timeout=30)
                    while "told" not in (line := json.loads(agents.stdout.readline())):
                        pass
                    times.append(line["told"] - began)
                    # so that only some changes are delayed by the pause between updates
                    harness.pause(0.03 * (trial % 10))
                for one in times:
                    figures.add(f"99 % of 1,000 know, {10 * last} endpoints", "s", one, p99=0.4)
                costs.append((processor_seconds(coordinator.agent.pid, cluster.nodes["n4"].agent.pid) - before,
                              statistics.median(times)))
            figures.add("ten times the endpoints: CPU time", "ratio", costs[1][0] / costs[0][0], max=1.2)
            figures.add("ten times the endpoints: time", "ratio", costs[1][1] / costs[0][1], max=1.2)


def size(figures, trials, _):
    settings = "services: {range: 10.96.0.0/16}\ndns: {listen: '127.0.0.1:8600'}\n"
    with lan.Lan(1, 2) as cluster:
        for name, more in (("n2", settings), ("n3", settings + "router: {http: '0.0.0.0:80'}\n")):
            cluster.nodes[name].config.write_text(cluster.nodes[name].config.read_text() + more)
        cluster.start().wait_whole()
        cluster.wait_for(lambda: harness.request(cluster.nodes["n3"].address, "GET", "/", port=80).status == 404,
                         "HAProxy")

        def worker():
            return mebibytes(Routed.haproxies(cluster, "n3")[-1])
        before = {name: mebibytes(cluster.nodes[name].agent.pid) for name in ("n2", "n3")}
        figures.add("HAProxy's worker, empty", "MiB", worker())
        fill(cluster, 0, 1000, address="auto", routed=True)
        cluster.wait_for(lambda: harness.request(cluster.nodes["n3"].address, "GET", "/", port=80, timeout=5,
                                                 headers={"Host": "s999.example"}).status == 503, "the last route", 60,
                         0.5)
        for name, what in (("n2", "10,000 endpoints add to an agent"), ("n3", "... to one with a router")):
            figures.add(what, "MiB", mebibytes(cluster.nodes[name].agent.pid) - before[name], max=4)
        figures.add("HAProxy's worker, 10,000 servers", "MiB", worker())
        change_address(figures, trials, cluster)
        fill(cluster, 0, 1000, 3, routed=True)
        fill(cluster, 1000, 1001, 3, routed=True, sticky="cookie")  # such a service needs a reload
        cluster.wait_for(lambda: harness.request(cluster.nodes["n3"].address, "GET", "/", port=80, timeout=5,
                                                 headers={"Host": "s1000.example"}).status == 503, "a reload", 60, 0.5)
        figures.add("HAProxy's worker, 3,000 servers", "MiB", worker())


def change_address(figures, trials, cluster):
    """Measures the time from the API's report of a changed endpoint until connections to the service IP follow it."""
    with socket.create_server((lan.OWN, 9000), backlog=1000):
        for trial in range(2 * trials):
            there = trial % 2 == 0
            index = cluster.get("/v1/services/s5", "n2")["index"]
            with within(cluster.hosts["n2"]):
                cluster.apply(external("s5", [f"{lan.OWN}:{9000 if there else 9001}"], address="auto", port=80))
                address = cluster.get(f"/v1/services/s5?index={index}&wait=5s", "n2", 6)["address"]
                began = time.monotonic()
                while there != connects(address):
                    harness.pause(0.0005)
            figures.add("one of 1,000 service IPs changes", "ms", (time.monotonic() - began) * 1000, median=25)
            # Shorter than the pause between two service updates, so that the next change is delayed until this loop
            # waits for it.
            harness.pause(0.2)


def connects(address):
    with socket.socket() as client:
        client.settimeout(0.002)
        return client.connect_ex((address, 80)) == 0


MODES = {"dns": dns, "cable": cable, "request": request, "reloads": reloads, "spread": spread, "size": size}
