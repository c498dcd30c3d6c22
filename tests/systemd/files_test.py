"""Tests that workloads get their files through the shipped unit's sandbox, also after a restart. Requires root."""
import json

import bed

SCRIPT = ("trap 'cat $(MUSTER_FILES)/conf' HUP; echo \"$DSN\"; cat $CREDENTIALS_DIRECTORY/key $MUSTER_FILES/conf; "
          "echo others: $(ls $MUSTER_FILES/.. | wc -l); while :; do sleep 0.1; done")
VALUE = "a \"b\" $c \\d\n"


class Files(bed.Bed):
    @classmethod
    def install(cls, disk, i):
        """Installs a single node that accepts secrets. It listens on loopback, and its keyring is a systemd
        credential.
        """
        super().install(disk, i)
        (disk / "etc/muster/muster.yaml").write_text(
            "node: {name: n2, labels: {role: worker}}\nmasters: [{name: n2, rpc: '127.0.0.1:7947'}]\n"
            "secrets: {keyring: secrets.keyring}\n")
        bed.run(bed.BINARY, "keyring", "generate", "-f", disk / "etc/muster/sealing")
        directory = disk / "etc/systemd/system/muster.service.d"
        directory.mkdir(parents=True)
        (directory / "keyring.conf").write_text("[Service]\nLoadCredential=secrets.keyring:/etc/muster/sealing\n")

    @classmethod
    def muster(cls, *words, **options):
        return cls.bed("sh", "n1", "muster", *words, **options)

    def setUp(self):
        self.assertIn("encrypted with key", self.muster("status"))

    def wait_logged(self, name, text):
        self.wait_for(f"{name} to log {text}", lambda: text in self.muster("logs", name))

    def test_processes_and_services_read_their_files_as_their_user(self):
        self.muster("secret", "put", "db", input=VALUE)
        self.muster("config", "put", "app", "conf=-", input="limit {{key limit}}\n")
        self.muster("kv", "put", "limit", "1")
        kinds = {"process": {"user": "nobody"}, "service": {"driver": "systemd", "user": "nobody"},
                 "dynamic": {"driver": "systemd", "dynamicUser": True}}
        for name, keys in kinds.items():
            self.muster("apply", "--wait", "-f", "-", input=json.dumps({
                "name": name, "command": ["/bin/sh", "-c", SCRIPT], "env": {"DSN": {"secret": "db"}},
                "files": {"conf": {"template": "app/conf"}, "key": {"secret": "db"}},
                "onFileChange": {"signal": "SIGHUP"}, **keys}))
            self.wait_logged(name, "limit 1\nothers: 1\n")
            self.assertEqual(self.muster("logs", name).count(VALUE), 2)
        self.assertEqual(self.bed("sh", "n1", "sh", "-c", "grep -rlF '$c' /var/lib/muster --exclude-dir=logs; :"), "")
        self.bed("sh", "n1", "systemctl", "restart", "muster")
        self.muster("kv", "put", "limit", "2")
        for name in kinds:
            self.wait_logged(name, "limit 2\n")
            self.assertEqual(self.muster("logs", name).count("limit"), 2)
        self.bed("sh", "n1", "systemctl", "stop", "muster")
        self.assertEqual(self.bed("sh", "n1", "find", "/run/muster", "-type", "f"), "")


if __name__ == "__main__":
    bed.main()
