# A unit that a node has already: PostgreSQL, as the packages of Debian 12 set it up.
#
# muster starts it, watches it and moves it; what it runs, as whom and with which limits, its own file
# says. postgresql.service itself only stands for all clusters of a machine, and has no process.
name: postgresql
driver: systemd
unit: postgresql@15-main.service

# Not started at boot by systemd as well, when its copy runs on another node:
#   echo manual >/etc/postgresql/15/main/start.conf && systemctl daemon-reload
constraints: ["role == database"]
port: 5432

readiness:
  exec: {command: [/usr/bin/pg_isready, --quiet]}
  periodSeconds: 1
