# shellcheck shell=bash
# Installs the Debian packages that a command needs. docs/DEPENDENCIES.md says what each one is for.

# What the build needs is debian/control's to say: a line for each, after that with debhelper.
mapfile -t TO_BUILD < <(sed -nE '/^Build-Depends:/,/^$/s/^ ([^ ,]+).*/\1/p' debian/control)
TO_TEST=(dbus-daemon python3-yaml python3-jsonschema python3-grpcio openssl prometheus prometheus-node-exporter
  iproute2 nftables podman runc busybox-static zsh fish postgresql prometheus-alertmanager python3-aiosmtpd tzdata
  haproxy bind9-dnsutils unbound dnsmasq-base avahi-daemon avahi-utils curl iptables nginx-light
  prometheus-blackbox-exporter monitoring-plugins-basic etcd-server etcd-client patroni python3-consul
  redis-server lego pebble python3-redis python3-psycopg2)
# shellcheck disable=SC2034 # for the commands that build the quick preset
CLANG=(clang-22 lld-22) # clang finds the lld of its own version
BROWSER=(chromium chromium-driver python3-selenium)
RAFT_AT_LEAST=0.22.1
APT_DIRECTORY=${APT_DIRECTORY:-/etc/apt}

# Prints those of the packages named that are not installed (libraft-dev: not recent enough).
missing_packages() {
  # shellcheck disable=SC2016 # dpkg-query's variables
  local installed package version status format='${Package} ${Version} ${db:Status-Status}\n'
  installed=$(dpkg-query -W -f "$format" "$@" 2>/dev/null) || true
  for package in "$@"; do
    read -r version status < <(awk -v p="$package" '$1 == p && $3 == "installed" {print $2, $3}' \
      <<<"$installed"; echo) || true
    if [[ ${status:-} != installed ]]; then
      echo "$package"
    elif [[ $package == libraft-dev ]] &&
      dpkg --compare-versions "$version" lt "$RAFT_AT_LEAST"; then
      echo "$package"
    fi
  done
}

as_root() {
  if ((EUID == 0)); then
    "$@"
  elif command -v sudo >/dev/null; then
    sudo "$@"
  else
    die "$* needs root: run ./run deps as root, or install sudo"
  fi
}

apt_install() {
  echo "run: apt-get install $*"
  as_root env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 \
    apt-get install -y -qq -o Dpkg::Use-Pty=0 --no-install-recommends "$@" ||
    die "apt-get install $* failed: see above; offline, these packages must be there already"
}

# Reads the machine's apt sources (both formats) and prints a deb822 stanza for the suite named
# $1-backports on the mirror, and under the key, that serve the suite $1. Fails when none does.
backports_stanza() {
  local file found=
  shopt -s nullglob
  for file in "$APT_DIRECTORY"/sources.list.d/*.sources; do
    found=$(deb822_stanza "$1" <"$file")
    [[ -z $found ]] || break
  done
  if [[ -z $found ]]; then
    for file in "$APT_DIRECTORY"/sources.list "$APT_DIRECTORY"/sources.list.d/*.list; do
      [[ -f $file ]] || continue
      found=$(one_line_stanza "$1" <"$file")
      [[ -z $found ]] || break
    done
  fi
  shopt -u nullglob
  [[ -n $found ]] && printf '%s\n' "$found"
}

# A .sources file: fields that continue on lines with a leading blank (Signed-By may hold a key).
deb822_stanza() {
  awk -v suite="$1" '
    function flush(  n, words, i, here) {
      n = split(field["suites"], words, /[ \t\n]+/)
      for (i = 1; i <= n; i++) here = here || words[i] == suite
      if (here && !done && field["types"] ~ /(^|[ \t\n])deb([ \t\n]|$)/ &&
          tolower(field["enabled"]) !~ /no|false|off/ &&
          field["components"] ~ /(^|[ \t\n])main([ \t\n]|$)/) {
        split(field["uris"], words, /[ \t\n]+/)
        print "Types: deb\nURIs: " (words[1] != "" ? words[1] : words[2])
        print "Suites: " suite "-backports\nComponents: main"
        if ("signed-by" in field) print "Signed-By:" raw["signed-by"]
        done = 1
      }
      delete field; delete raw; key = ""
    }
    /^#/ { next }
    /^[ \t]*$/ { flush(); next }
    /^[ \t]/ { field[key] = field[key] " " $0; raw[key] = raw[key] "\n" $0; next }
    {
      key = tolower(substr($0, 1, index($0, ":") - 1))
      raw[key] = substr($0, index($0, ":") + 1)
      field[key] = raw[key]
      sub(/^[ \t]+/, "", field[key])
    }
    END { flush() }'
}

# A .list file: deb [signed-by=KEYRING arch=...] URI SUITE COMPONENT...
one_line_stanza() {
  awk -v suite="$1" '
    $1 == "deb" && !done {
      signed = ""
      line = $0
      if (match(line, /\[[^]]*\]/)) {
        options = substr(line, RSTART + 1, RLENGTH - 2)
        line = substr(line, 1, RSTART - 1) substr(line, RSTART + RLENGTH)
        count = split(options, option, /[ \t]+/)
        for (i = 1; i <= count; i++)
          if (option[i] ~ /^signed-by=/) signed = substr(option[i], 11)
      }
      split(line, word, /[ \t]+/)
      if (word[3] == suite && line ~ /[ \t]main([ \t]|$)/) {
        print "Types: deb\nURIs: " word[2]
        print "Suites: " suite "-backports\nComponents: main"
        if (signed != "") print "Signed-By: " signed
        done = 1
      }
    }'
}

debian_codename() { sed -n 's/^VERSION_CODENAME=//p' /etc/os-release; }

candidate_is_recent() {
  local candidate
  candidate=$(LC_ALL=C apt-cache policy libraft-dev | awk '$1 == "Candidate:" {print $2}')
  [[ -n $candidate && $candidate != "(none)" ]] &&
    dpkg --compare-versions "$candidate" ge "$RAFT_AT_LEAST"
}

# libraft from the suite itself where it is recent enough (Debian 13), else from its backports.
install_raft() {
  if candidate_is_recent; then
    apt_install libraft-dev
    return
  fi
  local codename stanza list=$APT_DIRECTORY/sources.list.d/muster-backports.sources
  codename=$(debian_codename)
  if ! LC_ALL=C apt-cache policy | grep "n=$codename-backports," >/dev/null; then
    stanza=$(backports_stanza "$codename") ||
      die "no apt source for $codename found under $APT_DIRECTORY: add $codename-backports yourself"
    echo "run: enabling $codename-backports in $list for libraft-dev >= $RAFT_AT_LEAST:"
    echo "run:   ${stanza//$'\n'/$'\n'run:   }"
    as_root tee "$list" <<<"$stanza" >/dev/null
    as_root apt-get update -qq || die "apt-get update failed after adding $list"
  fi
  apt_install -t "$codename-backports" libraft-dev libraft0
}

# Installs with a policy that lets no package start a service, unless the machine has a policy.
install_without_starting() {
  local policy=/usr/sbin/policy-rc.d ours=
  if [[ ! -e $policy ]]; then
    ours=yes
    printf '#!/bin/sh\nexit 101\n' | as_root tee "$policy" >/dev/null
    as_root chmod 755 "$policy"
    trap 'as_root rm -f /usr/sbin/policy-rc.d' EXIT
  fi
  apt_install "$@"
  if [[ -n $ours ]]; then
    as_root rm -f "$policy"
    trap - EXIT
  fi
  local package service
  for package in prometheus prometheus-{node,blackbox}-exporter serf etcd-server podman monit keepalived postgresql \
    corosync pacemaker cluster-glue prometheus-alertmanager haproxy unbound avahi-daemon nginx-light patroni \
    netdata-core; do
    service=${package%-server}
    [[ $package != podman ]] || service=podman.socket
    [[ $package != nginx-light ]] || service=nginx
    [[ $package != cluster-glue ]] || service=logd
    [[ $package != netdata-core ]] || service=netdata
    if [[ " $* " == *" $package "* ]] && command -v systemctl >/dev/null; then
      echo "run: systemctl disable $service (muster starts its own when it needs one)"
      as_root systemctl disable --quiet "$service" 2>/dev/null || true
    fi
  done
}

# build_deps [PACKAGE...]: these besides what the build needs. Who builds on a node gets no tools of tests.
build_deps() {
  local missing package others=() raft=
  command -v dpkg-query >/dev/null || die "dpkg-query not found: muster is built on Debian 12 or 13"
  missing=$(missing_packages "${TO_BUILD[@]}" "$@")
  [[ -n $missing ]] || return 0
  for package in $missing; do
    if [[ $package == libraft-dev ]]; then
      echo "missing: libraft-dev (>= $RAFT_AT_LEAST)"
      raft=yes
    else
      echo "missing: $package"
      others+=("$package")
    fi
  done
  echo "run: apt-get update"
  as_root apt-get update -qq || echo "run: apt-get update failed: trying with the lists at hand" >&2
  ((${#others[@]} == 0)) || install_without_starting "${others[@]}"
  [[ -z $raft ]] || install_raft
  missing=$(missing_packages "${TO_BUILD[@]}" "$@" | tr '\n' ' ')
  [[ -z $missing ]] || die "still missing after apt-get: $missing"
}

# deps [PACKAGE...]: these besides what the build and the tests need.
deps() { build_deps "${TO_TEST[@]}" "$@"; }

# Debian 12 has version 14; where it is gone, the release's own serves.
clang_format_package() {
  if [[ -n $(apt-cache pkgnames clang-format-14 2>/dev/null) || -x /usr/bin/clang-format-14 ]]; then
    echo clang-format-14
  else
    echo clang-format
  fi
}

# A browser, and the npm packages of the tests in build/axe.
page_deps() {
  local node
  node=$(node --version 2>/dev/null) || true
  if [[ ! $node =~ ^v([0-9]+) ]] || ((BASH_REMATCH[1] < 26)) || ! command -v npm >/dev/null; then
    die "the tests need Node.js 26 or later with its npm on the PATH; found: ${node:-none}"
  fi
  deps "${BROWSER[@]}"
  if [[ ! -d build/axe/node_modules ]] || ! cmp -s {tests/e2e,build}/axe/package-lock.json; then
    mkdir -p build/axe
    cp tests/e2e/axe/package*.json build/axe
    npm ci --prefix build/axe --ignore-scripts --no-audit --no-fund --silent || die "the npm packages cannot be fetched"
  fi
}

# What boots nodes with their own systemd, and what builds the packages for them.
systemd_deps() { deps systemd-container mmdebstrap procps debhelper rpm "$@"; }

# from_conda_forge PACKAGE: prints the path of a program that Debian lacks, or says why not and returns 77.
from_conda_forge() {
  local program=$PWD/build/$1/bin/$1
  if [[ ! -x $program ]]; then
    command -v micromamba >/dev/null || { echo "micromamba is not installed" >&2 && return 77; }
    micromamba create -q -y -p "$PWD/build/$1" -c conda-forge "$1" >&2 || return
  fi
  echo "$program"
}
