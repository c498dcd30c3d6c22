"""Runs Pebble, Let's Encrypt's test CA, on the workstation of a Recipe (documentation/test_recipes.py).

All machines trust Pebble, and resolve shop.example to the load balancers.
"""
import json

DIRECTORY = "https://10.0.0.254:14000/dir"
SETTINGS = {"listenAddress": "10.0.0.254:14000", "managementListenAddress": "10.0.0.254:15000", "httpPort": 80,
            "tlsPort": 443, "certificate": "/srv/shared/pebble.pem", "privateKey": "pebble.key"}
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"


class Pebble:
    def __init__(self, recipe, load_balancers):
        self.workstation, self.load_balancers = recipe.workstation, load_balancers
        self.workstation.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble "
                             "-addext subjectAltName=IP:10.0.0.254 -out /srv/shared/pebble.pem -keyout pebble.key")
        for host in (self.workstation, *recipe.nodes.values()):
            host.run('install "$(command -v muster)" /usr/local/bin')  # so that the job's user can run it
            host.run(f"cat /srv/shared/pebble.pem >>{TRUSTED}")
            host.run("cat >>/etc/hosts", "".join(f"{address} shop.example\n" for address in load_balancers))
        self.workstation.run("cat >pebble.json", json.dumps({"pebble": SETTINGS}))
        self.workstation.run("PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 "
                             "setsid pebble -config pebble.json </dev/null >pebble.log 2>&1 &")
        self.root = recipe.repeat(self.workstation, "curl -fsS https://10.0.0.254:15000/roots/0", "END CERTIFICATE")
        self.workstation.run(f"cat >>{TRUSTED}", self.root)

    def edit_job(self, file):
        self.workstation.run(f"sed -i 's|ACME_SERVER: .*|ACME_SERVER: {DIRECTORY}|' {file}")

    def served_serial(self):
        """Returns the serial number of the certificate that the load balancers serve, or None if they differ."""
        serials = {self.workstation.run(f"openssl s_client -verify_return_error -connect {address}:443 -servername "
                                        "shop.example </dev/null | openssl x509 -noout -serial")
                   for address in self.load_balancers}
        return serials.pop() if len(serials) == 1 else None
