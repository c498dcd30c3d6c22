# Builds the .rpm from an installed tree. make.sh defines muster_version, muster_tree and muster_glibc.
%global debug_package %{nil}
%global _build_id_links none
%global __os_install_post %{nil}
%global _binary_payload w6.gzdio

Name: muster
Version: %{muster_version}
Release: 1
Summary: Monitoring, health checks and failover for plain Linux machines
License: Unspecified; see /usr/share/doc/muster/bundled for the libraries
AutoReqProv: no
Requires: glibc >= %{muster_glibc}
Recommends: ca-certificates, tzdata
Suggests: haproxy, nftables

%description
One agent on every node watches the node, runs and probes workloads, and moves
them when a node dies. Three or five of the agents agree on what runs where.

%install
cp -a %{muster_tree}/. %{buildroot}

%post
if command -v systemd-sysusers >/dev/null; then
  systemd-sysusers muster.conf
  systemd-tmpfiles --create muster.conf
fi

%posttrans
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl try-restart muster.service || :
fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable --now muster.service || :
  systemctl stop system-muster.slice muster-lease.socket muster-launcher.socket muster-launcher-root.socket || :
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi

%files
/usr/bin/muster
/usr/lib/muster
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/muster.conf
/usr/lib/tmpfiles.d/muster.conf
/usr/share/bash-completion/completions/muster
/usr/share/doc/muster
/usr/share/fish/vendor_completions.d/muster.fish
/usr/share/man/man*/muster*
/usr/share/muster
/usr/share/zsh/vendor-completions/_muster
