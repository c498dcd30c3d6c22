"""Compares how soon Pacemaker with Corosync, and muster, move a service off a killed node.

Pacemaker runs on three extra hosts of a Lan, with its defaults or with a token timeout of 1 s (Corosync adds 0.65
s for the third node). Fencing is off, because there is no fencing device and it would only add time. Both systems
are timed in the same way: from the kill until a host that did not answer before answers GET /readyz with 200.
"""
import random
import shutil
import statistics
import subprocess
import time
from xml.etree import ElementTree

import cluster as harness
import lan

MOST_TRIALS, LIMIT, PORT = 10, 120.0, 8080
HOSTS = ("p1", "p2", "p3")
SETTINGS = {"pacemaker_defaults": "", "pacemaker_token_1s": "token: 1000"}
COROSYNC = """totem {{
  version: 2
  cluster_name: bench
  {setting}
}}
system {{
  move_to_root_cgroup: no
}}
logging {{
  to_syslog: no
  to_logfile: yes
  logfile: /var/log/corosync.log
}}
quorum {{
  provider: corosync_votequorum
}}
nodelist {{
{nodes}}}
"""
NODE = "  node {{\n    name: {name}\n    nodeid: {number}\n    ring0_addr: {address}\n  }}\n"
# The resource is sticky, so that each trial starts where the last one ended. It never runs on the designated
# controller, just as muster's instances run on no master. Thus neither system needs an election.
CIB = """<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0"><configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options">
    <nvpair id="fencing" name="stonith-enabled" value="false"/>
  </cluster_property_set></crm_config>
  <nodes/>
  <resources><primitive id="web" class="ocf" provider="bench" type="hello">
    <meta_attributes id="meta"><nvpair id="sticky" name="resource-stickiness" value="1"/></meta_attributes>
    <operations><op id="monitor" name="monitor" interval="10s"/></operations>
  </primitive></resources>
  <constraints><rsc_location id="where" rsc="web"><rule id="apart" score="-INFINITY">
    <expression id="controller" attribute="#is_dc" operation="eq" value="true"/>
  </rule></rsc_location></constraints>
</configuration><status/></cib>
"""
# A minimal resource agent. ocf:heartbeat:anything would cost Pacemaker two login shells for each start.
AGENT = f"""#!/bin/sh
daemon() {{ start-stop-daemon --quiet --pidfile /run/hello.pid "$@"; }}
case $1 in
  start) daemon --start --oknodo --background --make-pidfile --startas /run/hello -- --address 0.0.0.0 --port {PORT} ;;
  stop) daemon --stop --oknodo --retry 2 --remove-pidfile ;;
  monitor) daemon --status || exit 7 ;;
  meta-data) echo '<resource-agent name="hello"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
  *) exit 3 ;;
esac
"""
# PID 1 of a host. It runs in the Lan's directory. $1 is the host's name, and $2 is the service's program.
BOOT = """
hostname "$1"
for place in /run /dev/shm /var/lib/corosync /var/lib/pacemaker /usr/lib/ocf/resource.d; do
  mount --no-mtab -t tmpfs -o mode=755 tmpfs $place
done
chmod 1777 /dev/shm
mount --no-mtab --bind "$1" /var/log
install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/cores \\
  /var/lib/pacemaker/pengine
install -o hacluster -g haclient -m 600 cib.xml /var/lib/pacemaker/cib
install -D agent /usr/lib/ocf/resource.d/bench/hello
ln -s "$2" /run/hello
corosync -c "$PWD/corosync.conf"
PCMK_logfacility=none pacemakerd &
wait
"""


class Pacemaker:
    """A Pacemaker cluster. Its processes are killed when the Lan closes, and they write into private mounts."""

    def __init__(self, cluster, setting):
        for program in ("corosync", "pacemakerd", "crm_mon"):
            if not shutil.which(program):
                raise harness.Broken(f"{program} is not there: ./run bench failover installs it")
        self.cluster, self.processes = cluster, {}
        nodes = "".join(NODE.format(name=name, number=number, address=cluster.add_host(name).address)
                        for number, name in enumerate(HOSTS, 1))
        files = {"corosync.conf": COROSYNC.format(setting=setting, nodes=nodes), "cib.xml": CIB, "agent": AGENT}
        for file, text in files.items():
            (cluster.directory / file).write_text(text)
        for name in HOSTS:
            (cluster.directory / name).mkdir()
            self.start(name)

    def start(self, name):
        with open(self.cluster.directory / name / "boot.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                [*self.cluster.hosts[name].inside, "unshare", "--mount", "--propagation=private", "--ipc", "--uts",
                 "--pid", "--fork", "--mount-proc", "sh", "-ec", BOOT, "boot", name, self.cluster.hello],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.cluster.directory,
                env=self.cluster.environment(), start_new_session=True)

    def restore(self, name):
        self.processes[name].wait(10)
        self.start(name)
        self.wait_whole()

    def ask(self, name, *command):
        pid = self.processes[name].pid
        done = subprocess.run([*self.cluster.hosts[name].inside, "nsenter", f"--target={pid}", "--mount", "--ipc",
                               "--uts", f"--pid=/proc/{pid}/ns/pid_for_children", *command, "--output-as=xml"],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if done.returncode:
            raise harness.Failure(f"{command[0]} on {name}: {done.stdout}{done.stderr}")
        return ElementTree.fromstring(done.stdout)

    def whole(self):
        """Returns True when one host serves, all hosts are online, and the designated controller is idle."""
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise harness.Broken(f"Pacemaker on {name} exited unexpectedly\n{self.tail()}")
        if len(serving(self.cluster, HOSTS)) != 1:
            return False
        status = self.ask(HOSTS[0], "crm_mon")
        if len(status.findall("nodes/node[@online='true'][@pending='false']")) < len(HOSTS):
            return False
        name = status.findall("summary/current_dc")[0].attrib["name"]
        return bool(self.ask(name, "crmadmin", "--status", name).findall("crmd[@state='S_IDLE']"))

    def wait_whole(self):
        harness.wait_for(self.whole, "Pacemaker to be whole and idle", LIMIT, 0.25, self.tail)

    def tail(self):
        return "\n".join(line for log in sorted(self.cluster.directory.glob("p?/**/*.log"))
                         for line in (f"--- {log}", *log.read_text(errors="replace").splitlines()[-12:]))


def serving(cluster, names):
    return [name for name in names if lan.serves(cluster.hosts[name].address)]


def trial(cluster, names, period, context):
    """Kills one of the hosts that serve. Returns (its name, seconds until an additional host serves)."""
    before = harness.wait_for(lambda: serving(cluster, names), "a host that serves", context=context)
    victim, spare = random.choice(before), [name for name in names if name not in before]
    harness.pause(random.uniform(0, period))  # so that kills are not in phase with probes or the token
    at = cluster.kill_node(victim)[0]
    harness.wait_for(lambda: serving(cluster, spare), f"the service of {victim} elsewhere", LIMIT, 0.002, context)
    return victim, time.monotonic() - at


def compare(bed, figures, trials, say):
    """Creates a Lan with bed() for each setting, and alternates between trials of muster and of Pacemaker."""
    trials = min(trials, MOST_TRIALS)
    for name, setting in SETTINGS.items():
        with bed() as cluster:
            peer = Pacemaker(cluster, setting)
            cluster.start().wait_whole(30)
            cluster.apply(cluster.spec("web", replicas=2, port=PORT, constraints=["role == worker"]))
            workers = [node.name for node in cluster.wait_whole(30).nodes.values() if not node.master]
            peer.wait_whole()
            ours, theirs = [], []
            for number in range(trials):
                worker, seconds = trial(cluster, workers, 0.2, cluster.tail)
                ours.append(seconds)
                figures.add(f"muster_beside_{name}_to_ready", "s", seconds)
                cluster.start().wait_whole(30)
                host, seconds = trial(cluster, HOSTS, 1.0, peer.tail)
                theirs.append(seconds)
                figures.add(f"{name}_killed_to_ready", "s", seconds)
                say(f"{name} {number + 1}/{trials}: {host} ready {seconds:.3f}; muster: {worker} ready {ours[-1]:.3f}")
                peer.restore(host)
        figures.add(f"{name}_ratio_of_medians", "x muster", statistics.median(theirs) / statistics.median(ours))
