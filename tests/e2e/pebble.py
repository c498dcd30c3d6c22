"""Runs Pebble, Let's Encrypt's test CA, on the workstation of a Recipe (documentation/test_recipes.py).

All machines trust Pebble, and resolve shop.example to the load balancers.
"""
import json

SETTINGS = {"httpPort": 80, "tlsPort": 443, "certificate": "/srv/shared/pebble.pem", "privateKey": "pebble.key"}
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"


class Pebble:
    def __init__(self, recipe, load_balancers):
        self.workstation, self.load_balancers = recipe.workstation, load_balancers
        own = self.workstation.address
        self.workstation.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble "
                             f"-addext subjectAltName=IP:{own} -out /srv/shared/pebble.pem -keyout pebble.key")
        for host in (self.workstation, *recipe.nodes.values()):
            host.run(f"sudo tee -a {TRUSTED} </srv/shared/pebble.pem")
            host.run("sudo tee -a /etc/hosts", "".join(f"{address} shop.example\n" for address in load_balancers))
        self.workstation.run("cat >pebble.json", json.dumps({"pebble": {
            **SETTINGS, "listenAddress": f"{own}:14000", "managementListenAddress": f"{own}:15000"}}))
        self.workstation.run("PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 "
                             "setsid pebble -config pebble.json </dev/null >pebble.log 2>&1 &")
        self.root = recipe.repeat(self.workstation, f"curl -fsS https://{own}:15000/roots/0", "END CERTIFICATE")
        self.workstation.run(f"sudo tee -a {TRUSTED}", self.root)

    def edit_job(self, file):
        directory = f"https://{self.workstation.address}:14000/dir"
        self.workstation.run(f"sed -i 's|ACME_SERVER: .*|ACME_SERVER: {directory}|' {file}")

    def served_serial(self):
        """Returns the serial number of the certificate that the load balancers serve, or None if they differ."""
        serials = {self.workstation.run(f"openssl s_client -verify_return_error -connect {address}:443 -servername "
                                        "shop.example </dev/null | openssl x509 -noout -serial")
                   for address in self.load_balancers}
        return serials.pop() if len(serials) == 1 else None
