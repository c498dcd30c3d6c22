"""Does ./run find the mirror for backports in every form of apt sources that Debian uses?"""
import pathlib
import re
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent


def stanza(files, codename="bookworm"):
    """(exit status, printed stanza) of ./run's backports_stanza on an apt directory of `files`."""
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            path = pathlib.Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        done = subprocess.run(
            ["bash", "-c", 'source ./run && backports_stanza "$1"', "bash", codename],
            cwd=ROOT, env={"PATH": "/usr/bin:/bin:/usr/sbin:/sbin", "APT_DIRECTORY": folder},
            stdin=subprocess.DEVNULL, capture_output=True, text=True)
        return done.returncode, done.stdout


SOURCES = """# A comment
Types: deb deb-src
# another
URIs: http://mirror.example/debian
Suites: bookworm bookworm-updates
Components: main contrib
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg

Types: deb
URIs: http://mirror.example/debian-security
Suites: bookworm-security
Components: main
"""


class BackportsStanza(unittest.TestCase):
    def test_takes_mirror_and_keyring_from_a_deb822_file(self):
        self.assertEqual(stanza({"sources.list.d/debian.sources": SOURCES}), (
            0, "Types: deb\nURIs: http://mirror.example/debian\nSuites: bookworm-backports\n"
               "Components: main\nSigned-By: /usr/share/keyrings/debian-archive-keyring.gpg\n"))

    def test_skips_disabled_stanzas_and_other_suites(self):
        disabled = SOURCES.replace("Types: deb deb-src", "Enabled: no\nTypes: deb deb-src")
        self.assertNotEqual(stanza({"sources.list.d/debian.sources": disabled})[0], 0)
        self.assertNotEqual(stanza({"sources.list.d/debian.sources": SOURCES}, "trixie")[0], 0)

    def test_copies_a_key_that_stands_inside_the_stanza(self):
        key = "Signed-By:\n -----BEGIN PGP PUBLIC KEY BLOCK-----\n .\n mQINB\n"
        text = SOURCES.replace(
            "Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg\n", key, 1)
        status, found = stanza({"sources.list.d/debian.sources": text})
        self.assertEqual(status, 0)
        self.assertTrue(found.endswith(key), found)

    def test_takes_mirror_and_keyring_from_one_line_entries(self):
        text = ("# deb http://commented.example/debian bookworm main\n"
                "deb-src http://source.example/debian bookworm main\n"
                "deb [arch=amd64 signed-by=/usr/share/keyrings/k.gpg] "
                "https://mirror.example/debian bookworm main\n")
        self.assertEqual(stanza({"sources.list": text}), (
            0, "Types: deb\nURIs: https://mirror.example/debian\nSuites: bookworm-backports\n"
               "Components: main\nSigned-By: /usr/share/keyrings/k.gpg\n"))

    def test_takes_one_line_entries_without_options_and_from_list_files(self):
        text = "deb http://mirror.example/debian bookworm non-free main\n"
        self.assertEqual(stanza({"sources.list.d/x.list": text}), (
            0, "Types: deb\nURIs: http://mirror.example/debian\nSuites: bookworm-backports\n"
               "Components: main\n"))

    def test_fails_where_no_source_serves_the_release(self):
        self.assertNotEqual(stanza({"sources.list": ""})[0], 0)


class Commands(unittest.TestCase):
    def run_script(self, *arguments):
        return subprocess.run([ROOT / "run", *arguments], cwd="/", stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)

    def test_prints_the_usage_alone(self):
        done = self.run_script()
        self.assertEqual(done.returncode, 0)
        self.assertIn("usage: ./run COMMAND", done.stdout)
        self.assertLessEqual(len(done.stdout.splitlines()), 12)

    def test_help_all_names_every_command(self):
        commands = re.findall(r"(?m)^    ([a-z0-9-]+)\)", (ROOT / "run").read_text())
        listed = re.findall(r"(?m)^  ([a-z0-9-]+)", self.run_script("help", "all").stdout)
        self.assertEqual(set(commands), set(listed))

    def test_every_suite_is_a_command_and_has_its_own_name(self):
        commands = re.findall(r"(?m)^    ([a-z0-9-]+)\)", (ROOT / "run").read_text())
        for lister in ("release_suites", "long_suites"):
            script = f"source ./run; code_id() {{ echo 0; }}; {lister}"
            lines = subprocess.check_output(["bash", "-c", script], cwd=ROOT, text=True).splitlines()
            suites = dict(line.split()[:2] for line in lines)
            self.assertEqual(len(suites), len(lines))
            self.assertLessEqual(set(suites.values()), set(commands))

    def test_sim_all_has_every_random_mode(self):
        modes = re.search(r'IsMember\(\{("agents".*?)\}', (ROOT / "tests/sim/main.cpp").read_text(), re.DOTALL)[1]
        listed = subprocess.check_output(["bash", "-c", 'source ./run; echo "${SIM_MODES[@]%% *}"'], cwd=ROOT,
                                         text=True)
        self.assertCountEqual([*listed.split(), "week"], re.findall(r"\w+", modes))

    def test_refuses_an_unknown_command_by_name(self):
        done = self.run_script("frobnicate")
        self.assertEqual(done.returncode, 1)
        self.assertIn("no such command: frobnicate", done.stderr)


class Packages(unittest.TestCase):
    def asked_for(self, *arguments):
        """Which packages a command of ./run looks for. Nothing is installed or built."""
        script = 'source ./run; missing_packages() { echo "$@" >&2; }; build() { :; }; package() { :; }; main "$@"'
        return set(subprocess.run(["bash", "-c", script, "bash", *arguments], cwd=ROOT, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, check=True).stderr.split())

    def test_who_builds_on_a_node_gets_no_tools_of_tests(self):
        tools = {"podman", "prometheus", "prometheus-node-exporter", "nftables"}
        for command in ("build", "package"):
            self.assertIn("libraft-dev", self.asked_for(command))
            self.assertEqual(self.asked_for(command) & tools, set())
        self.assertLessEqual(tools, self.asked_for("deps"))

    def test_the_shells_are_there_whose_completion_is_tested(self):
        self.assertLessEqual({"zsh", "fish"}, self.asked_for("deps"))


class Layers(unittest.TestCase):
    def test_every_rule_of_the_layer_checker_fires(self):
        done = subprocess.run(["/usr/bin/python3", ROOT / "tests/check_layers.py", "--selftest"],
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    unittest.main()
