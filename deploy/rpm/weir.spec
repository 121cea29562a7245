# Packages the tree that deploy/rpm.sh lays out.
%global _build_id_links none
%global _buildhost localhost

Name: weir
Version: %{weir_version}
Release: %{weir_revision}
Summary: sFlow version 5 analytics
# The tag is mandatory. The licences of bundled software are in /usr/libexec/weir/share/doc.
License: NOASSERTION
# The bundled libraries must not satisfy the dependencies of other packages.
AutoReqProv: no
Requires: glibc >= 2.34, coreutils
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates, findutils, gzip, tar

%description
Receives sFlow from switches, routers and hosts, maintains real-time metrics
and flows in memory, and serves network-wide queries over a REST API.

%pre
getent group weir >/dev/null || groupadd --system weir
getent passwd weir >/dev/null || useradd --system --gid weir --home-dir /var/lib/weir --shell /sbin/nologin --comment Weir weir

%post
set -e
secret=/etc/weir/cluster-secret
if [ ! -e "$secret" ]; then
    (umask 077 && od -An -v -N32 -tx1 /dev/urandom | tr -d ' \n' >"$secret.new")
    echo >>"$secret.new"
    chgrp weir "$secret.new"
    chmod 640 "$secret.new"
    mv "$secret.new" "$secret"
fi
echo "Weir's first start writes the password of the user admin to /var/lib/weir/admin-password"
echo "(on a coordinator, to /var/lib/weir/coordinator/admin-password). Log in at http://localhost:8008/."

%preun
[ "$1" = 0 ] || exit 0
[ ! -d /run/systemd/system ] || systemctl stop 'weir*.service' || true
rm -f /etc/systemd/system/*.wants/weir.service /etc/systemd/system/*.wants/weir-coordinator.service /etc/systemd/system/*.wants/weir-*@*.service

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%posttrans
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
# One after another, so that one ingest instance always receives.
for unit in $(systemctl list-units --plain --no-legend --state=active 'weir*.service' | cut -d' ' -f1); do
    systemctl restart "$unit" || true
done

%files
%defattr(-,root,root,-)
%dir /etc/weir
%config(noreplace) /etc/weir/*.conf
/usr/bin/weir
/usr/libexec/weir
/usr/lib/systemd/system/*.service
/usr/share/doc/weir
/usr/share/man/man1/weir.1.gz
/usr/share/bash-completion/completions/weir
/usr/share/zsh/site-functions/_weir
/usr/share/fish/vendor_completions.d/weir.fish
