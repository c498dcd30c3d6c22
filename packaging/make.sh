#!/usr/bin/env bash
# make.sh BUILD SYSROOT ARCHITECTURE VERSION [FORMAT...]
# Packages a finished build, and writes the packages and their checksums to build/.
# FORMAT is deb, rpm or tar. The default is all three.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
umask 022
build=$1 sysroot=$(readlink -f "$2") architecture=$3 version=$4
shift 4
(($#)) || set -- deb rpm tar
cpu=$(dpkg-architecture -a "$architecture" -q DEB_HOST_GNU_CPU 2>/dev/null)
triplet=$(dpkg-architecture -a "$architecture" -q DEB_HOST_GNU_TYPE 2>/dev/null)
work=$PWD/build/packaging
rm -rf "$work"

# stage ROOT PREFIX: installs muster below ROOT, with all libraries except glibc.
stage() {
  DESTDIR=$1 cmake --install "$build" --prefix "$2"
  "$triplet-strip" "$1$2/bin/muster"
  packaging/bundle.py "$1$2" "$sysroot" "$build" all "$triplet-gcc"
  cp debian/copyright "$1$2/share/doc/muster/"
}

make_deb() {
  rm -f build/muster_*_"$architecture".deb
  dh_clean  # removes the leftovers of a failed run
  DEB_RULES_REQUIRES_ROOT=no DEB_BUILD_OPTIONS=noautodbgsym dpkg-architecture -a "$architecture" -c \
    debian/rules binary VERSION="$version" BUILD="$build" SYSROOT="$sysroot"
  dh_clean
}

make_rpm() {
  rm -f build/muster-*."$cpu".rpm
  stage "$work/rpm" /usr
  rpmbuild -bb --target "$cpu" --define "_topdir $work/rpmbuild" --define "_dbpath $work/rpmdb" \
    --define "_buildhost muster" --define "muster_version ${version//-/_}" --define "muster_tree $work/rpm" \
    --define "muster_glibc $(cat "$work/rpm/usr/lib/muster/glibc-version")" packaging/muster.spec
  mv "$work"/rpmbuild/RPMS/*/*.rpm build/
}

make_tar() {
  local name=muster-$version-linux-$architecture
  rm -f build/muster-*-linux-"$architecture".tar.gz
  stage "$work/tar" /usr/local
  mkdir "$work/$name"
  mv "$work/tar/usr/local" "$work/$name/files"
  cp packaging/install.sh "$work/$name/"
  tar --create --gzip --sort=name --owner=0 --group=0 --numeric-owner --file "build/$name.tar.gz" -C "$work" "$name"
}

for format in "$@"; do "make_$format"; done
rm -rf "$work"
cd build
shopt -s nullglob
sha256sum muster_*.deb muster-*.rpm muster-*.tar.gz >SHA256SUMS
