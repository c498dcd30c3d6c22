#!/bin/sh
# Installs muster from this directory into /usr/local, or upgrades it. Run it as root.
#
#   ./install.sh                starts nothing, but restarts a running agent; its workloads keep running
#   ./install.sh --uninstall    stops the agent and its workloads, and keeps /etc/muster and /var/lib/muster
set -eu
cd "$(dirname "$0")"
prefix=/usr/local
list=$prefix/lib/muster/installed-files
manual=$prefix/share/doc/muster
manual_link=/usr/share/doc/muster # the path that the recipes use

die() {
  echo "install.sh: $*" >&2
  exit 1
}
has_systemd() { [ -d /run/systemd/system ]; }

# Removes the files listed on standard input, and then muster's empty directories.
remove_files() {
  while IFS= read -r file; do rm -f "$prefix/$file"; done
  for directory in lib/muster share/muster share/doc/muster; do
    [ ! -d "$prefix/$directory" ] || find "$prefix/$directory" -depth -type d -empty -delete
  done
}

has_manual_link() { [ "$(readlink "$manual_link")" = "$manual" ]; }

link_manual() {
  has_manual_link || { mkdir -p "${manual_link%/*}" && ln -sT "$manual" "$manual_link"; } ||
    echo "install.sh: warning: where the manual says $manual_link, use $manual" >&2
}

uninstall() {
  [ -f "$list" ] || die "muster is not installed in $prefix"
  if has_systemd; then
    systemctl disable --now muster.service
    systemctl stop system-muster.slice muster-lease.socket muster-launcher.socket muster-launcher-root.socket
  fi
  files=$(cat "$list")
  rm "$list"
  echo "$files" | remove_files
  ! has_manual_link || rm "$manual_link"
  ! has_systemd || systemctl daemon-reload
  echo "muster is uninstalled. /etc/muster and /var/lib/muster are kept."
}

install() {
  [ ! -e /usr/bin/muster ] || die "muster is installed in /usr: upgrade it with its package, or remove that first"
  version=$(files/bin/muster --version) ||
    die "muster does not run here. It needs glibc $(cat files/lib/muster/glibc-version) or later, the architecture" \
      "in the name of this directory, and a file system that is not mounted with noexec."
  umask 022
  before=$(cat "$list" 2>/dev/null || true)
  files=$(cd files && find . ! -type d | sort)
  # All files are copied first and then renamed into place, so that a running agent keeps its open files.
  echo "$files" | while IFS= read -r file; do
    mkdir -p "$prefix/${file%/*}"
    cp -P --preserve=mode "files/$file" "$prefix/$file.new"
  done
  echo "$files" | while IFS= read -r file; do mv -fT "$prefix/$file.new" "$prefix/$file"; done
  echo "$files" >"$list"
  echo "$before" | grep . | grep -vxFf "$list" | remove_files
  link_manual
  if command -v systemd-sysusers >/dev/null; then
    systemd-sysusers "$prefix/lib/sysusers.d/muster.conf"
    systemd-tmpfiles --create "$prefix/lib/tmpfiles.d/muster.conf"
  fi
  if has_systemd; then
    systemctl daemon-reload
    systemctl try-restart muster.service
  fi
  echo "installed $version. Next: muster init or muster join, $manual/INSTALLING.md"
}

[ "$(id -u)" = 0 ] || die "run it as root"
case ${1:-} in
  '') install ;;
  --uninstall) uninstall ;;
  *) die "usage: ./install.sh [--uninstall]" ;;
esac
