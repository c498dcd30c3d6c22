# Gets and renews the certificate of shop.example by ACME. docs/recipes/https.md explains the setup.
name: acme
labels: {stack: shop}
command: [/bin/sh, $(MUSTER_FILES)/acme.sh]
user: acme
constraints: ["acme == yes"]
job: {schedule: "17 4 * * *", startingDeadline: 12h, timeout: 15m, retries: 2}
env:
  ACME_SERVER: https://acme-v02.api.letsencrypt.org/directory
  ACME_EMAIL: admin@shop.example
  ACME_DOMAINS: shop.example # separated by spaces; each needs a route below
  ACME_SECRET: shop-tls
  MUSTER_TOKEN_FILE: $(MUSTER_FILES)/token
files:
  acme.sh: {config: acme/acme.sh}
  account.key: {secret: acme-account}
  token: {secret: acme-token}
port: auto
service:
  routes: [{host: shop.example, path: /.well-known/acme-challenge}]
