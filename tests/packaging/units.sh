# shellcheck shell=bash
# What systemd would do with steward.target, in a root where none runs.

started=()

# FOLDER: of the units.
start_units() {
  local wanted unit instance text
  for wanted in /etc/systemd/system/steward.target.wants/*; do
    IFS=@ read -r unit instance <<< "$(basename "$wanted" .service)"
    text=$(cat "$1/$unit@.service"{,.d/*} | sed -z "s/\\\\\n//g; s/%i/$instance/g")
    setting() { sed -n "s/^$1=//p" <<< "$text"; }
    setpriv --reuid "$(setting User)" --regid "$(setting Group)" --clear-groups \
      sh -c ". $(setting EnvironmentFile) && exec $(setting ExecStart)" &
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
