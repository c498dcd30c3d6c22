"""Tests that clients can verify the coordinator at its floating IP."""
import subprocess
import unittest

from secured import SecuredCase


class CoordinatorAddress(SecuredCase):
    @classmethod
    def configure(cls, name):
        super().configure(name)
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as config:
            config.write("failover: {coordinator_address: {ip: 10.8.0.60/24, interface: absent0}}\n")

    def test_the_coordinator_adds_it_to_its_certificate(self):
        def names():
            return subprocess.run(["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in",
                                   self.directory / "n1/identity/node.pem"], capture_output=True, text=True).stdout
        self.wait(lambda: "IP Address:10.8.0.60" in names(), "the new certificate", 80)  # at most one a minute


if __name__ == "__main__":
    unittest.main()
