#!/usr/bin/env bash
# programs.sh BUILD CLUSTER_FILE: what a user's project has built serves, and is served.
set -euxo pipefail
# shellcheck source=/dev/null
source "$(dirname "$0")/units.sh"
cd "$1"
cluster=cluster.toml

# PROGRAM DATA: in place of those that run.
serve() {
  stop_units
  for i in 0 1 2 3; do
    "$1" server --cluster "$cluster" --keys keys --site 0 --server $i --data "$2-$i" &
    started+=($!)
  done
}

# PROGRAM DATA: a cluster with new keys, because keys are founded only once.
found() {
  stop_units
  rm -rf keys cluster.founded
  steward keygen --cluster "$cluster" --out keys
  serve "$@"
  steward cluster found --cluster "$cluster" --keys keys
}

cp "$2" "$cluster"
found counter/counter sum
[[ $(counter/counter add "$cluster" keys 40) == 40 ]]
serve counter/counter sum
[[ $(counter/counter add "$cluster" keys 2) == 42 ]]
until [[ $(counter/counter read "$cluster" keys) == 42 ]]; do sleep 0.1; done
found steward plain
./user "$cluster" keys
{ echo 'accountability = true' && cat "$2"; } > "$cluster"
found steward accounted
./user "$cluster" keys
stop_units
