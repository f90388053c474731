#!/usr/bin/env bash
# Within packages.sh: a site with trusted nodes runs under the units and under the container's script.
set -euxo pipefail
cd /srv
# shellcheck source=/dev/null
source units.sh

# The later scripts need the first cluster again.
folders=(/etc/steward /var/lib/steward /etc/systemd/system/steward.target.wants)
for folder in "${folders[@]}"; do
  mv "$folder" "$folder.first"
  mkdir "$folder"
done

steward init --out trusted --site home=127.0.0.1,127.0.0.2,127.0.0.3/127.0.0.4,127.0.0.5,127.0.0.6
for archive in trusted/*.tar; do tar -C / --skip-old-files -xf "$archive"; done
[[ $(stat -c '%U %a' /var/lib/steward/trusted-0-2) == 'steward 700' ]]
[[ -z $(systemd-analyze verify --man=no steward.target 2>&1) ]]
start_units /usr/lib/systemd/system
steward cluster found
[[ $(redis-cli incr starts) == 1 && $(redis-cli get starts) == 1 ]]
stop_units

mkdir -p /run/secrets
cp trusted/host-127.0.0.1.tar /run/secrets/archive
./start 2> trusted/log &
started+=($!)
until grep listening trusted/log; do sleep 0.1; done
stop_units

for folder in "${folders[@]}"; do
  rm -r "$folder"
  mv "$folder.first" "$folder"
done
