"""Runs the commands of README.md and of the quick start to the letter, on machines that each have a
network and a file system of their own."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import cluster as harness
from machine import Machine

README = harness.ROOT / "README.md"
TOKEN = "MUSTER-1-..."


def commands():
    """[(command, comment), ...] of the section, in its order, from the first of muster's own on."""
    section = README.read_text().split("\n## Install\n")[1].split("\n## ")[0]
    lines = re.findall(r"^    \$ (.*)$", section, re.MULTILINE)
    both = [tuple(part.strip() for part in (*line.split("  #"), "")[:2]) for line in lines]
    return both[1:]  # ./run installs on the machine itself


def steps(text):
    """[(command, [lines of its output that are shown]), ...]; a here-document belongs to its command."""
    found = []
    for block in re.findall(r"^    \$ .*\n(?:    (?!\$ ).*\n)*", text, re.MULTILINE):
        lines = [line[4:] for line in block.splitlines()]
        end = lines.index("END") + 1 if "<<END" in lines[0] else 1
        found.append(("\n".join(lines[:end])[2:], [line for line in lines[end:] if line != "..."]))
    return found


class SingleNode(unittest.TestCase):
    # `./run test` builds and runs this file, the demo has a test below, and tests/systemd installs the package.
    RUN_ELSEWHERE = ("./run demo", "./run test", "./run package && sudo apt install ./build/muster_*.deb")

    def follow(self, text):
        """What the commands of `text` print, run in one shell."""
        if os.geteuid() != 0:
            self.skipTest("only root can make machines of their own")
        directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-readme-"))
        self.addCleanup(shutil.rmtree, directory)
        machine = Machine("127.0.0.1", directory)
        self.addCleanup(machine.close)
        own = [step for step in steps(text) if step[0].split("  #")[0].strip() not in self.RUN_ELSEWHERE]
        # Without the trap, the agent keeps the output open after a failed command, and hides it behind a timeout.
        script = ["set -ex", "trap 'kill %1' ERR", *(command for command, _ in own), "wait %1",
                  '[ "$(command -v muster)" = "$PWD/build/quick/muster" ]']
        (directory / "build").mkdir()
        (directory / "build/quick").symlink_to(harness.binary("muster", "MUSTER_BINARY").parent)
        (directory / "steps").write_text("\n".join(script))
        output = machine.shell(f"cd {directory} && TMPDIR={directory} bash steps && "
                               "! pgrep -f 'slee[p] 1h|http[.]server'", timeout=60)
        for _, shown in own:
            for line in shown:
                self.assertIn(line, output.splitlines())
        return output

    def test_the_readme_runs_a_workload(self):
        before, _, after = README.read_text().partition("\n## Install\n")
        self.assertIn("hello: 1 of 1 ready", self.follow(before))
        self.assertIn(steps(after)[0][0], self.RUN_ELSEWHERE)
        self.assertEqual(len(steps(after)), 1 + len(commands()), "SecuredCluster runs all the others")

    def test_the_quick_start_recovers_and_rolls_back(self):
        output = self.follow((harness.ROOT / "docs/FIRST_STEPS.md").read_text())
        self.assertIn("instance-backoff", output)
        self.assertIn("revision 3", output)
        self.assertIn('muster_workload_wanted{workload="hello"} 1', output)

    def test_the_demo_fails_over(self):
        binaries = pathlib.Path(harness.binary("muster", "MUSTER_BINARY")).parent
        done = subprocess.run(["/usr/bin/python3", "-B", harness.ROOT / "tests/e2e/demo.py", "--binaries", binaries],
                              capture_output=True, text=True, timeout=180 * harness.SCALE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("NodeFailed firing for", done.stdout)


class SecuredCluster(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("only root can make machines of their own")
        directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-readme-"))
        self.addCleanup(shutil.rmtree, directory)
        self.machines = {}
        for number in (1, 2):
            machine = Machine(f"10.0.0.{number}", directory / f"n{number}")
            self.addCleanup(machine.close)
            self.machines[f"n{number}"] = machine
        first, second = self.machines.values()
        subprocess.run(["ip", "link", "add", "eth0", "netns", first.inside, "type", "veth",
                        "peer", "name", "eth0", "netns", second.inside], check=True)
        for machine in self.machines.values():
            machine.shell(f"ip addr add {machine.address}/24 dev eth0 && ip link set eth0 up")

    def run_line(self, command, comment, token):
        machine = self.machines["n2" if comment.startswith("on n2") else "n1"]
        return machine.shell(command.replace(TOKEN, token))

    def test_it_begins_as_the_page_says(self):
        token, done = "", []
        for command, comment in commands():
            words = command.removeprefix("sudo ").split()
            if words[1] in ("token", "masters"):  # the agent may just start
                output = harness.wait_for(lambda: self.run_line(command, comment, token), command,
                                          20, 0.1)
            else:
                output = self.run_line(command, comment, token)
            token = next(iter(re.findall(r"MUSTER-1-\S+", output)), token)
            done.append(words[1])
        self.assertEqual(done, ["init", "enable", "token", "join", "enable", "masters"])
        first, second = self.machines.values()
        harness.wait_for(lambda: re.search(r"^n2 +follower ", first.shell("muster masters"),
                                           re.MULTILINE), "n2 to get a vote", 20, 0.1)
        self.assertIn("n2", first.shell("muster nodes"))
        # A token of the first works at the second, which has none of its own.
        first.shell(f"cp /var/lib/muster/identity/admin.token {first.directory}/token")
        self.assertIn("n1", second.shell(f"muster nodes --token-file {first.directory}/token"))


if __name__ == "__main__":
    unittest.main()
