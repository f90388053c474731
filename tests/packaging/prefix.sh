#!/usr/bin/env bash
# After packages.sh, with what that has left, and Steward in /usr/local.
set -euxo pipefail
cd /srv
# shellcheck source=/dev/null
source units.sh
ldconfig
[[ $(command -v steward-trusted) == /usr/local/bin/steward-trusted ]]

start_units /usr/local/lib/systemd/system
[[ $(redis-cli incr starts) == 3 ]]
stop_units
bash programs.sh prefixed /srv/counter/cluster.toml

mkdir -p /run/secrets
export REDISCLI_AUTH=a-password-for-this-test
echo $REDISCLI_AUTH > /run/secrets/password
for archive in cluster/{host,gateway}-*.tar; do
  cp "$archive" /run/secrets/archive
  ./start 2> "$archive.log" &
  started+=($!)
  until grep listening "$archive.log"; do sleep 0.1; done
done
[[ $(redis-cli incr starts) == 4 ]]
stop_units
