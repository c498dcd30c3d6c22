# The group of ../postgresql-group.yaml, with the label of this stack. docs/recipes/postgresql.md explains the setup.
# Both databases of this stack run on the three nodes with the label role=database.
name: db
labels: {stack: shop}
user: postgres
port: 5432
env: {PGPASSWORD: {secret: postgresql-password}}
service: {lossThreshold: 10%}
x-script: &script /usr/local/bin/postgresql-member.sh
command: [*script, run]
preStop: [*script, stop]
group: {standbys: 2, promote: [*script, promote], demote: [*script, demote], check: [*script, check]}
liveness: {exec: {command: [*script, follows]}, periodSeconds: 2, timeoutSeconds: 10}
restart: {initialDelay: 1s, maxDelay: 30s}
constraints: ["role == database"]
floatingAddress: {ip: 10.0.0.50/24, interface: eth0}
