# A health check with every key: what is checked, from where, and what happens when it fails.
#
#   muster check try -f check.yaml        muster apply -f check.yaml        muster checks
#
# A line that starts with # and no space is a setting. It shows the default, unless its comment says
# "Example". A line that starts with ## cannot be combined with the rest of this example: a check has one of
# httpGet, tcpSocket, tls, grpc, icmp, dns, exec, unit, process, file and heartbeat.
#
# Patterns are regular expressions in RE2 syntax. docs/CHECKS.md explains how to use checks.

# --- Name and timing ---

# `Check`. A document without it is a workload. Required.
kind: Check
# The check's name: 1 to 63 characters of a-z, 0-9, `-` and `.`. Required.
name: shop
# The time between the starts of two runs, 0.05 to 86400. For a heartbeat: the time between two pings, up to a
# year. Default: 30; required for a heartbeat. Example:
#periodSeconds: 30
# A run without an answer in this time fails. For a heartbeat: how late a ping may be. Default: 5, or the
# period if that is shorter; for a heartbeat at least a tenth of the period. Example:
#timeoutSeconds: 5
# How many runs in a row must be worse before a node changes its state. For a heartbeat: how many pings must
# be missing. Default: 3; 1 for a heartbeat. Example:
#failureThreshold: 3
# How many runs in a row must be better before a node changes its state.
#successThreshold: 1
# The delay before the first run on a node.
#initialDelaySeconds: 0

# --- Nodes ---

# Several nodes run the check and vote on one state. Not for unit, process, file and heartbeat. Default: in
# use for network checks. Example:
#from:
  # How many nodes run the check, up to 15. They are spread over zones. A smaller cluster uses all its nodes.
  #count: 3
  # How many of them must agree that it fails. Default: a majority. Example:
  #quorum: 2
# With `every node`, each eligible node runs the check and has its own state and alerts. Default: in use for
# exec, unit, process, file and Unix sockets. Example:
##on: every node
# Up to 32 conditions that a node must all meet, as for a workload. Default: none. Example:
#constraints: ["zone != lab"]

# --- Alerts and actions ---

# The severity of the alert CheckFailed.
#severity: critical
# Up to 16 labels that are added to the check's alerts. Default: none.
labels:
  team: web
# What a node does when the check fails there. It needs a state for each node. Default: nothing. Example:
##onFailure:
  # A program to run, for at most a minute. Default: none. Example:
  ##run: [/usr/local/bin/repair]
  # A systemd service to restart. Use it instead of run. Default: none. Example:
  ##restartUnit: nginx.service
  # After this many attempts within interval, the node stops trying. 1 to 100.
  ##attempts: 3
  # The period in which attempts are counted.
  ##interval: 1h
# The user that runs exec and onFailure.run. Default: the agent's user. Example:
##user: nobody

# --- HTTP ---

# Sends an HTTP request. Default: none.
httpGet:
  # The URL. Default: required, unless host is set.
  url: https://shop.example/health
  # Instead of url: the host. Default: none. Example:
  ##host: shop.example
  # Instead of url: `http` or `https`.
  ##scheme: http
  # Instead of url: the port. Default: 80, or 443 with https. Example:
  ##port: 80
  # Instead of url: the path.
  ##path: /
  # The method. Default: GET, or POST with a body. Example:
  #method: GET
  # Headers to send. Default: none. Example:
  #httpHeaders:
    # The header's name. Required.
    #- name: Authorization
      # The header's value. Default: empty. Example:
      #value:
        # The name of the secret that holds the value. Default: none. Example:
        #secret: shop-token
  # The request body, as text of up to 8 KiB. Default: none. Example:
  ##body:
    # The name of the secret that holds the body. Default: none. Example:
    ##secret: shop-login
  # Whether up to ten redirects are followed, also to other hosts. Default: true; a workload's probe follows
  # redirects on the same host only. Example:
  #followRedirects: true
  # The accepted statuses, such as 200, 2xx or 200-204. Default: 2xx; for a workload's probe 2xx and 3xx.
  # Example:
  #status: [200]
  # A pattern that must occur in the first MiB of the body. Default: none. Example:
  #bodyMatches: '"ok"'
  # A pattern that must not occur there. Default: none. Example:
  #bodyNotMatches: maintenance

# --- Response time and certificates ---

  # A slower answer is a warning. Also for tcpSocket, tls, grpc, icmp and dns. Default: none. Example:
  #warnResponseTime: 500ms
  # A slower answer is a failure. Also for tcpSocket, tls, grpc, icmp and dns. Default: none. Example:
  #maxResponseTime: 2s
  # Whether the certificate's chain and name are verified. This key and the following ones are also for
  # tcpSocket, tls and grpc. Default: true; false for a workload's httpGet without caFile. Example:
  #verifyCertificate: true
  # A PEM file on each node with the CAs to trust. Default: the system's CAs. Example:
  #caFile: /etc/ssl/internal-ca.pem
  # The name that is sent and that the certificate must have. Default: the Host header, or the host. Example:
  #serverName: shop.example
  # A chain that expires within so many days is a warning. Default: none; 14 for tls. Example:
  #warnDays: 14
  # A chain that expires within so many days is a failure. Default: none. Example:
  #failDays: 3

# --- TCP, TLS and gRPC ---

# Opens a connection. Default: none. Example:
##tcpSocket:
  # The host. Default: required, unless socket is set. Example:
  ##host: cache.example
  # The port. Default: required, unless socket is set. Example:
  ##port: 6379
  # The path of a Unix socket. Each node then has its own state. Default: none. Example:
  ##socket: /run/redis.sock
  # With true, TLS is started at once.
  ##tls: false
  # Starts TLS in the way of `smtp`, `imap`, `pop3`, `ftp` or `postgres`. Default: none. Example:
  ##starttls: smtp
  # Text to send, up to 8 KiB. No line break is added: write "PING\r\n". Default: none. Example:
  ##send:
    # The name of the secret that holds the text. Default: none. Example:
    ##secret: cache-login
  # A pattern that must occur in a line of the first 64 KiB of the answer. Default: none. Example:
  ##expect: PONG
# Verifies a server's certificate chain and the days that it has left. Default: none. Example:
##tls:
  # The host. Required.
  ##host: shop.example
  # The port. Default: 443; required with starttls. Example:
  ##port: 443
  # As for tcpSocket. Default: none. Example:
  ##starttls: smtp
# Passes if grpc.health.v1 answers SERVING. Default: none. Example:
##grpc:
  # The host. Required.
  ##host: api.example
  # The port. Required.
  ##port: 9000
  # The gRPC service to ask about. Default: the whole server. Example:
  ##service: web
  # With true, the connection uses TLS.
  ##tls: false

# --- ICMP and DNS ---

# Sends echo requests (ping). The response time is their mean round trip. Default: none. Example:
##icmp:
  # The host. Required.
  ##host: 10.0.0.254
  # How many requests one run sends, up to 20.
  ##count: 3
  # The highest accepted packet loss. Default: one reply is enough. Example:
  ##maxLoss: 50%
# Sends a DNS query. Default: none. Example:
##dns:
  # The name to look up, or an address with `type: PTR`. Required.
  ##name: shop.example
  # A, AAAA, CAA, CNAME, DNSKEY, DS, MX, NAPTR, NS, PTR, SOA, SRV, SSHFP, TLSA or TXT.
  ##type: A
  # The server to ask. Default: the first one in /etc/resolv.conf. Example:
  ##server: 10.0.0.53
  # The server's port.
  ##port: 53
  # With true, the query is sent over TCP. Otherwise TCP is used after a truncated answer.
  ##tcp: false
  # The accepted response codes. NOERROR passes also without a record, unless expect is set.
  ##rcode: [NOERROR]
  # A pattern that the whole data of one record must match, as dig prints it. Default: none. Example:
  ##expect: 192.0.2.7

# --- Checks of a node ---

# Runs a Nagios plugin or another program. Exit status 0 is passing, 1 warning, 2 failing and 3 unknown. In a
# workload's probe, only 0 passes. Default: none. Example:
##exec:
  # The program and its arguments. No shell interprets them. Required.
  ##command: [/usr/lib/nagios/plugins/check_load, -w, "4", -c, "8"]
# Passes while a systemd unit is active. Default: none. Example:
##unit:
  # The unit. A name without a suffix means NAME.service. Required.
  ##name: nginx
# Passes while a process runs. Default: none. Example:
##process:
  # A file with the process ID. Default: required, unless pattern is set. Example:
  ##pidfile: /run/nginx.pid
  # A pattern that must occur in a command line. All such processes count together. Default: none. Example:
  ##pattern: "^nginx: "
  # The highest accepted CPU use, as a percentage of one core, measured for a second. Default: none. Example:
  ##maxCpu: 80%
  # The highest accepted resident memory. Default: none. Example:
  ##maxMemory: 512MiB
# Passes while a file or directory exists. Default: none. Example:
##file:
  # The absolute path. Required.
  ##path: /srv/backup/latest.tar
  # The longest accepted time since its last modification. Default: none. Example:
  ##maxAge: 26h
  # The smallest accepted size. Default: none. Example:
  ##minSize: 1MiB
  # The largest accepted size. Default: none. Example:
  ##maxSize: 10GiB

# --- Heartbeat ---

# Written `heartbeat: {}`. Passes while pings arrive in time. No node runs it. Default: none. Example:
##heartbeat: {}
