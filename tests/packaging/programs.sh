#!/usr/bin/env bash
# programs.sh BUILD CLUSTER_FILE: what a user's project has built serves, and is served.
set -euxo pipefail
# shellcheck source=/dev/null
source "$(dirname "$0")/units.sh"
cd "$1"
cluster=$2
steward keygen --cluster "$cluster" --out keys

# PROGRAM DATA: in place of those that run.
serve() {
  stop_units
  for i in 0 1 2 3; do
    "$1" server --cluster "$cluster" --keys keys --site 0 --server $i --data "$2-$i" &
    started+=($!)
  done
}

serve counter/counter sum
[[ $(counter/counter add "$cluster" keys 40) == 40 ]]
serve counter/counter sum
[[ $(counter/counter add "$cluster" keys 2) == 42 ]]
until [[ $(counter/counter read "$cluster" keys) == 42 ]]; do sleep 0.1; done
serve steward plain
./user "$cluster" keys
{ echo 'accountability = true' && cat "$2"; } > accounted.toml
cluster=accounted.toml
serve steward accounted
./user "$cluster" keys
stop_units
