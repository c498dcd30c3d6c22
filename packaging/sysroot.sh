#!/usr/bin/env bash
# sysroot.sh DIRECTORY ARCHITECTURE PACKAGE...
# Unpacks Debian packages of another architecture, with their dependencies, into DIRECTORY. Uses this machine's apt
# sources, and changes nothing else on the machine. Does nothing if DIRECTORY already has the same packages.
set -euo pipefail
root=$(readlink -m "${1:?usage: sysroot.sh DIRECTORY ARCHITECTURE PACKAGE...}")
architecture=$2
shift 2
[[ $(cat "$root/packages" 2>/dev/null) != "$*" ]] || exit 0
rm -rf "$root"
database=$root/var/lib/dpkg
mkdir -p "$root"/apt/{lists,archives}/partial "$database"/{info,updates}
: >"$database/status"
options=(-qq -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "Dir::Cache=$root/apt"
  -o "Dir::State::lists=$root/apt/lists" -o "Dir::State::status=$database/status"
  -o "Dir::State::extended_states=$root/apt/states" -o "APT::Sandbox::User=$(id -un)" -o Debug::NoLocking=true)
apt-get "${options[@]}" update
apt-get "${options[@]}" install -y --download-only --no-install-recommends "$@"

# Unpacks each package, and writes as much of dpkg's database as dpkg-query needs.
for package in "$root"/apt/archives/*.deb; do
  dpkg-deb --vextract "$package" "$root" | sed -e 's|^\./$|/.|' -e 's|^\./|/|' -e 's|/$||' \
    >"$database/info/$(dpkg-deb --field "$package" Package).list"
  dpkg-deb --field "$package" Package Version Source Architecture Maintainer Description >>"$database/status"
  printf 'Status: install ok installed\n\n' >>"$database/status"
done
rm -r "$root/apt"
find "$root" -type l -lname '/*' | while read -r link; do
  ln -sfnr "$root$(readlink "$link")" "$link"
done
echo "$*" >"$root/packages"
