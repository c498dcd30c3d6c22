#!/bin/sh
# Gets or renews one certificate with lego, and stores it in a muster secret. It is the command of shop/acme.yaml.
#
# The key acme/SECRET in muster's key-value store says when the next renewal is due, and for which names.
set -euf # a name may begin with *
: "${ACME_SERVER:?} ${ACME_EMAIL:?} ${ACME_DOMAINS:?} ${ACME_SECRET:?}"
CHALLENGES=.well-known/acme-challenge
PORT=${ACME_HTTP_PORT:-80}  # the load balancers' port

is_due() {
  muster secret history "$ACME_SECRET" >/dev/null 2>&1 || return 0
  noted=$(muster kv get "acme/$ACME_SECRET" 2>/dev/null) || return 0
  [ "${noted#* }" != "$ACME_SERVER $ACME_DOMAINS" ] || [ "$(date +%s)" -ge "${noted%% *}" ]
}

# The CA may contact any load balancer, so wait until each one routes to this job. This node may be unable to reach
# their public addresses; the certificate is then requested anyway.
await_routes() {
  echo "$MUSTER_INSTANCE_ID" >"www/$CHALLENGES/ready"
  deadline=$(($(date +%s) + 30))
  for domain in $ACME_DOMAINS; do
    for address in $(getent ahosts "$domain" | awk '{ print ($1 ~ /:/ ? "[" $1 "]" : $1) }' | sort -u); do
      until [ "$(curl -gfs -m 2 --noproxy '*' -H "Host: $domain" "http://$address:$PORT/$CHALLENGES/ready")" = \
        "$MUSTER_INSTANCE_ID" ]; do
        [ "$(date +%s)" -lt "$deadline" ] || { echo "$domain at $address does not lead to this job" >&2 && return; }
        sleep 0.2
      done
    done
  done
}

seconds_of() { date -d "$(openssl x509 -in certificate.pem -noout "$1" | cut -d = -f 2)" +%s; }

if ! is_due; then
  echo "the certificate in $ACME_SECRET is not due for renewal"
  exit 0
fi

umask 077
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' TERM
cd "$work"
mkdir -p "www/$CHALLENGES"
python3 -m http.server -b "$MUSTER_ADDRESS" -d www "$MUSTER_PORT" 2>/dev/null &
await_routes

keys=accounts/$(echo "$ACME_SERVER" | cut -d / -f 3 | tr : _)/$ACME_EMAIL/keys  # lego's path for the account key
mkdir -p "$keys"
cp "$MUSTER_FILES/account.key" "$keys/$ACME_EMAIL.key"
set --
for domain in $ACME_DOMAINS; do set -- "$@" --domains "$domain"; done
lego --path . --server "$ACME_SERVER" --email "$ACME_EMAIL" --accept-tos --http --http.webroot www "$@" run
kill $! || true

stem=certificates/$(echo "$2" | tr '*' _)
cat "$stem.crt" "$stem.key" >certificate.pem
muster secret put "$ACME_SECRET" --file certificate.pem
# Renew after two thirds of the certificate's lifetime.
due=$((($(seconds_of -startdate) + 2 * $(seconds_of -enddate)) / 3))
muster kv put "acme/$ACME_SECRET" "$due $ACME_SERVER $ACME_DOMAINS" >/dev/null
echo "the next renewal is due on $(date -u -d "@$due" +%F)"
