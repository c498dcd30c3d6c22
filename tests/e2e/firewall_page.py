"""Reads the firewall rules of docs/INSTALLING.md, with the network of a Lan as that of the nodes."""
import re
import subprocess
import textwrap

import cluster as harness
import lan

PAGE = (harness.ROOT / "docs/INSTALLING.md").read_text().replace("10.0.0.0/24", f"{lan.NETWORK}0/24")


def ruleset(directory):
    """Returns the nftables ruleset. It includes the files in `directory`."""
    found = re.search(r"^ {4}define nodes.*?^ {4}}\n", PAGE, re.DOTALL | re.MULTILINE)
    return textwrap.dedent(found[0]).replace("/etc/firewall.d", str(directory))


def commands(program):
    """Returns a script for each code block that runs the program, with only the commands that do."""
    blocks = re.findall(r"(?:^ {4}.*\n)+", PAGE.replace("\\\n", ""), re.MULTILINE)
    scripts = ("".join(line for line in block.splitlines(True) if f"sudo {program} " in line) for block in blocks)
    return [script.replace("sudo ", "") for script in scripts if script]


def run(host, script):
    subprocess.run([*host.inside, "sh", "-ec", script], stdout=subprocess.DEVNULL, check=True)
