# shellcheck shell=bash
# What systemd would do with steward.target, in a root where none runs.

started=()

# FOLDER UNIT: the unit's file and those that extend it, with the instance filled in.
unit_text() {
  local template instance
  IFS=@ read -r template instance <<< "$2"
  cat "$1/$template@.service"{,.d/*} | sed -z "s/\\\\\n//g; s/%i/$instance/g"
}

# FOLDER UNIT: starts it in the background, as the process $!.
start_unit() {
  local text variables
  text=$(unit_text "$1" "$2")
  setting() { sed -n "s/^$1=//p" <<< "$text"; }
  mapfile -t variables < <(setting Environment)
  setpriv --reuid "$(setting User)" --regid "$(setting Group)" --clear-groups \
    env "${variables[@]}" sh -c ". $(setting EnvironmentFile) && exec $(setting ExecStart)" &
}

# FOLDER: of the units. It returns when the gateway listens.
start_units() {
  local wanted
  for wanted in /etc/systemd/system/steward.target.wants/*; do
    start_unit "$1" "$(basename "$wanted" .service)"
    started+=($!)
  done
  until redis-cli ping; do sleep 0.1; done
}

# Each has to end with code 0.
stop_units() {
  for process in "${started[@]}"; do
    kill "$process"
    wait "$process"
  done
  started=()
}
