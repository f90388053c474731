#!/usr/bin/env bash
# Within packages.sh: what the package asks of systemd, with and without a policy that forbids it.
set -euxo pipefail
cd /srv

mkdir -p /run/systemd/system
printf '#!/bin/sh\necho "$*" >> /srv/asked\n' > /usr/local/bin/systemctl
chmod +x /usr/local/bin/systemctl

# DPKG_ARGUMENT...: prints the requests that name a unit of Steward.
asked_by() {
  : > asked
  dpkg --force-depends "$@" >&2 || echo "dpkg failed"
  grep steward asked || true
}

[[ $(asked_by --install steward_*.deb) == "try-restart steward-server@* steward-trusted@*
try-restart steward-gateway@*" ]]
[[ $(asked_by --purge steward) == "stop steward-gateway@*
stop steward-server@* steward-trusted@* steward.target" ]]
[[ -z $(asked_by --install steward_*.deb) ]]

printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
[[ -z $(asked_by --install steward_*.deb) ]]
[[ -z $(asked_by --remove steward) ]]

rm -r /usr/sbin/policy-rc.d /usr/local/bin/systemctl /run/systemd/system
dpkg --install steward_*.deb
