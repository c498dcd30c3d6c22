# A workload: what it is, how many, where, and how muster knows that it is well.
#
#   muster validate -f web.yaml        muster apply -f web.yaml        muster workloads
#
# A file holds one workload, or several separated by lines of ---. Lines that begin with # and no
# blank are settings with their defaults, or with an example where it says so. Durations: 500ms, 10s,
# 5m, 1h; the ...Seconds of probes are plain numbers (10, 0.2), as in Kubernetes.

# Unique in the cluster: 1 to 63 of a-z, 0-9, - and .
name: web

# So many copies, 0 to 1000 (default 1); with 0 it is kept and nothing runs. For one on every node
# write `on: every node` instead.
replicas: 2

# What runs it. Units of systemd and containers have keys of their own, most of them instead of command:
#   driver: systemd    unit: postgresql.service, or dynamicUser: true and delegate: true beside command
#   driver: podman     image: docker.io/library/nginx:1.27    ports: ["8080:80"]
#                      volumes: ["/srv/web:/usr/share/nginx/html:ro"]    prefetch: true
# See also postgresql.yaml, template.yaml and service.yaml beside this file.
#driver: process

# Program and arguments, as a list: no shell reads it.
command: ["/usr/bin/python3", "-u", "-m", "http.server", "8080"]

# The agent adds variables of its own, whose names begin with MUSTER_ (MUSTER_ADDRESS, MUSTER_PORT,
# MUSTER_NODE, MUSTER_INSTANCE_ID, MUSTER_TOKEN, ...).
env:
  GREETING: hello
  # From `muster secret put`. Default: none. Example:
  #DSN: {secret: web-dsn}
# In the directory $(MUSTER_FILES), from `muster config put` (CONFIGURATION.md). Default: none. Example:
#files:
  #nginx.conf: {config: web/nginx.conf}
  #upstream.conf: {template: web/upstream.conf, mode: "0644", allowEmpty: false}
  #tls.key: {secret: web-tls}
# When one of them changes: restart, none, or {signal: SIGHUP}.
#onFileChange: restart
# Who runs it, a name or a number, and where. Default: the agent's own user, and /. Example:
#user: muster
#workingDir: /

# Where it serves. No two workloads with one port are placed on the same node, and so no two copies
# of this one. auto: each copy gets one of its own, in MUSTER_PORT. Default: none.
port: 8080
# With a port it is a service: SERVICES.md.
#service:
  # Default: the workload's. Several may share one.
  #name: web
  # Of each copy, 1 to 256.
  #weight: 10
  # Or least-connections, or ip-hash.
  #balance: round-robin
  # A virtual address, and its port. Default: none, and the workload's. Example:
  #address: auto
  #port: 80
  # What routers send to it. Default: nothing. Example:
  #routes:
    #- host: shop.example
      #path: /api
  # In which they speak to it; http2 for gRPC.
  #protocol: http1
  # Over which they give a new copy its weight. Default: at once. Example:
  #slowStart: 10s
  # From leaving the list of services to preStop and SIGTERM.
  #drain: 2s
# More endpoints of its service, which muster does not run. Default: none. Example:
#external: ["10.0.0.50:8080"]
# Services that it is told of: MUSTER_SERVICE_DB=db.service.muster:5432. Default: none. Example:
#uses: [db]

# Set aside on the node that runs it. Default: nothing.
resources:
  cpu: 100m
  memory: 32MiB
# What a copy may use at most, with all that it started: one that takes more memory is killed, one with
# more processes and threads gets errors, one that wants more processors waits. Default: no limits. Example:
#limits:
  #cpu: 500m
  #memory: 64MiB
  #pids: 100

# For people and for Prometheus. Default: none.
labels:
  app: web

# Every one must hold. Labels are those of the nodes, with "node" and "zone"; == or !=.
# Default: none. Example:
#constraints: ["zone != lab", "disk == ssd"]
# Wishes: of the nodes that can take a copy, one that meets the most. "workload == db" is met by a node
# that has a copy of db. Default: none. Example:
#affinity: ["workload == cache"]
# Workloads with which it never shares a node; may name itself. Default: none. Example:
#antiAffinity: [batch]
# Names of node.volumes in muster.yaml: it runs only where they are, and finds the directory in
# MUSTER_VOLUME_PAGES. Default: none. Example:
#hostVolumes: [pages]
# spread: over zones and nodes. binpack: onto the fullest node that has room.
#strategy: spread
# 0 to 1000. When no node has room, copies of a lower priority end for it.
#priority: 0
# No copy is placed until these are ready; a job, until it has succeeded. Default: none. Example:
#after: [db]
# Which stays when a node is back with a copy that was replaced: keep-replacement, keep-original,
# best-score or longest-running.
#onReturn: keep-replacement

# True: at most one copy runs, whatever fails; replicas is then 1 (docs/FAILOVER.md).
#exclusive: false
# An address that the node of one ready copy has. Default: none. Example:
#floatingAddress:
  #ip: 192.0.2.50/24
  #interface: eth0
# With exclusive, floatingAddress or group: for so long one renewal lets a copy run, or be the active one.
#lease: 2s
# A service with state is a group, instead of replicas and readiness: one active member, and standbys.
#   group:
#     standbys: 1
#     promote: [/usr/bin/db, promote]    makes a standby the active member
#     demote: [/usr/bin/db, demote]      the reverse
#     check: [/usr/bin/db, ping]         is this member well?
#     timeout: 30s                       of each of the three
#     prefer: node-1                     whose member goes first; default: none
#     failback: false                    true: it is made active again when it is well again

# When it ends: policy is always, on-failure or never; the wait doubles from initialDelay to maxDelay
# and starts over after it has run for twice maxDelay.
restart:
  #policy: always
  initialDelay: 1s
  #maxDelay: 300s
  # After so many restarts within interval it is given up on its node, and after so many moves to other
  # nodes for good. Default: it is restarted without end. Example:
  #attempts: 5
  #interval: 10m
  #moves: 2
# The last three in other words, instead of them: reschedule: {after: 5, within: 10m, max: 2}

# Has it started? Until it has, the other two are not asked. If it has not after failureThreshold checks, it is
# restarted. Default: it has when its process runs. Example:
#startup:
  #httpGet: {path: /healthz}
  #periodSeconds: 1
  #failureThreshold: 60

# Is it alive? If not it is restarted. One of httpGet, tcpSocket, exec and grpc.
liveness:
  httpGet:
    path: /
    # Default: the workload's port, and the node's own address.
    #port: 8080
    #host: 127.0.0.1
    # http or https (certificates are not verified).
    #scheme: http
    # Default: none. Example:
    #httpHeaders:
      #- name: X-Probe
        #value: muster
  #initialDelaySeconds: 0
  # Between the starts of two checks.
  periodSeconds: 1
  # No answer by then is a failure.
  timeoutSeconds: 0.5
  # So many in a row. For liveness successThreshold is always 1.
  #successThreshold: 1
  #failureThreshold: 3
  # For preStop and SIGTERM, until SIGKILL, after this has failed. Default: stopGracePeriod. Example:
  #terminationGracePeriodSeconds: 5

# Can it serve? If not it counts as running, not as ready. The other kinds of check:
#   tcpSocket: {port: 8080, host: 127.0.0.1}      a connection is enough
#   exec: {command: ["/usr/bin/check"]}           exit status 0
#   grpc: {port: 8080, service: web}              grpc.health.v1 says SERVING
readiness:
  httpGet: {path: /}
  periodSeconds: 0.5
  timeoutSeconds: 0.5

# Commands that run beside it right after its start, and before SIGTERM. Default: none. Example:
#postStart: ["/usr/bin/warm-cache"]
#preStop: ["/usr/bin/drain"]

# From preStop and SIGTERM to SIGKILL, for it and all that it started.
#stopGracePeriod: 10s
