# Debian's Redis with asynchronous replication: one primary with a floating IP, and two standbys.
# docs/recipes/redis.md explains the setup, and which writes a failover can lose.
name: redis
labels: {stack: shop}
command: [/usr/local/bin/redis-member.sh, run]
user: redis
port: 6379
env: {REDISCLI_AUTH: {secret: redis-password}}
constraints: ["role == database"]
floatingAddress: {ip: 10.0.0.51/24, interface: eth0}
group:
  standbys: 2
  promote: [/usr/local/bin/redis-member.sh, promote]
  demote: [/usr/local/bin/redis-member.sh, demote]
  check: [/usr/local/bin/redis-member.sh, check]
restart: {initialDelay: 1s, maxDelay: 30s}
