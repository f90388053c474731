#!/usr/bin/env bash
# Within packages.sh: the manual's recipes for passwords, TLS, repair and a new server work as they
# are printed.
set -euxo pipefail
# shellcheck source=/dev/null
source /srv/units.sh
units=/usr/lib/systemd/system
declare -A process_of

# PAGE HEADING NUMBER: that block of code in the installed manual, for the site of this cluster.
recipe() {
  awk -v heading="## $2" -v wanted="$3" '
    /^## / { inside = $0 == heading }
    inside && /^    / { if (!code) block++; if (block == wanted) print substr($0, 5) }
    { code = /^    / }' "/usr/share/doc/steward/docs/$1.md" | sed 's/amsterdam/home/g; s/east/home/; s/10.0.1.9/127.0.0.9/g' |
    grep .
}

# PAGE HEADING NUMBER
follow() {
  local commands
  commands=$(recipe "$@")
  eval "$commands"
}

# Stands in for systemd, which returns from a start when the unit listens.
systemctl() {
  [[ $2 != --now ]] || set -- start "$3"
  if [[ $1 != start && -n ${process_of[$2]:-} ]]; then
    kill "${process_of[$2]}"
    wait "${process_of[$2]}"
    process_of[$2]=
  fi
  [[ $1 != stop ]] || return 0
  : > "/srv/$2.log"
  start_unit $units "$2" 2>> "/srv/$2.log"
  process_of[$2]=$!
  until grep 'is listening' "/srv/$2.log"; do kill -0 "${process_of[$2]}"; sleep 0.1; done
}

for unit in steward-server@0-{0..3} steward-gateway@home; do systemctl start "$unit"; done

options=/etc/steward/gateway-home.env
cp $options /srv/gateway.env
follow keys 'Require a password' 1
recipe keys 'Require a password' 2 >> $options
follow keys 'Require a password' 3 > /srv/said
grep -x PONG /srv/said
old=$(cat passwords)
follow keys 'Change a password' 1
follow keys 'Change a password' 2
until [[ $(redis-cli auth "$old") == WRONGPASS* ]]; do sleep 0.2; done
[[ $(redis-cli auth "$(cat passwords)") == OK ]]
follow keys 'Use TLS' 1
sed -i "\$s|\"\$| $(recipe keys 'Use TLS' 2 | xargs)\"|" $options
follow keys 'Use TLS' 3 > /srv/said
grep -x PONG /srv/said
cp /srv/gateway.env $options

data=/var/lib/steward/server-0-2/data
systemctl stop steward-server@0-2
rm $data/CURRENT
start_unit $units steward-server@0-2
wait $! && code=0 || code=$?
[[ $code == 4 ]]
unit_text $units steward-server@0-2 | grep -E "^RestartPreventExitStatus=.*\b$code\b"
# This machine has several servers, so the recipe has to name one.
eval "$(recipe recovery "A server's log is damaged" 1 | sed 's/\*/0-2/; s/steward.target/steward-server@0-2/')"
[[ -d $data/damaged-1 && $(< /etc/steward/server-0-2.env) != *--repair* ]]

# A repair by hand, as root, leaves data that the unit can open.
systemctl stop steward-server@0-2
rm $data/CURRENT
steward server --site home --server 2 --data $data --repair 2> /srv/by-hand.log &
until grep 'is listening' /srv/by-hand.log; do kill -0 $!; sleep 0.1; done
kill $!
wait $!
[[ -d $data/damaged-2 && -z $(find $data ! -user steward) ]]
systemctl start steward-server@0-2

# This machine is the operator's, the old host and the new one. No systemd runs, so `steward install`
# only unpacks, and `steward uninstall` stops nothing.
ssh() { "${@:2}"; }
old=$(sed -n 's/^NAME=//p' /etc/steward/server-0-2.env)
replacing() { recipe changing 'Replace a server' "$1" | sed -E "s/home-[0-9a-f]{8}/$old/"; }
systemctl stop steward-server@0-2
eval "$(replacing 1)" > /srv/said &
changing=$!
until grep 'steward install' /srv/said; do kill -0 $changing; sleep 0.1; done
eval "$(replacing 2)"
systemctl start "$(basename /etc/systemd/system/steward.target.wants/steward-server@home-* .service)"
wait $changing
eval "$(replacing 3)"
[[ ! -e /var/lib/steward/server-0-2 ]]
until steward status; do sleep 0.2; done

for unit in "${!process_of[@]}"; do systemctl stop "$unit"; done
