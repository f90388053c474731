#!/usr/bin/env bash
# Within the bare root of ./run, where the packages are installed.
set -euxo pipefail
cd /srv
# shellcheck source=/dev/null
source units.sh && source /usr/share/bash-completion/completions/steward

COMP_WORDS=(steward keys verify --pass) COMP_CWORD=3
_steward steward --pass verify
[[ ${COMPREPLY[*]} == --passphrase-file ]]
grep StewardNoProgress /usr/share/steward/monitoring/alerts.yml
for page in commands command-line metrics alerts status limits; do
  ls /usr/share/doc/steward/docs/reference/$page.md /usr/share/man/man7/steward-reference-$page.7.gz
done
zgrep repair /usr/share/man/man1/steward-server.1.gz
zgrep executors /usr/share/man/man1/steward-trusted.1.gz
zgrep ceremony /usr/share/man/man7/steward-keys.7.gz
zgrep -i "common questions" /usr/share/man/man7/steward.7.gz
# The manual links to these pages, so they must keep their names and stay uncompressed.
ls /usr/share/doc/steward/{README,CHANGELOG,CONTRIBUTING,SECURITY,docs/README}.md
# A user's program and a user's package need the libraries of this release, and of no other.
IFS=. read -r major minor _ < <(steward --version | cut -d' ' -f2)
ldd packaged/user | grep -E "libsteward\.so\.$major\.$minor => (/usr)?/lib/"
[[ $(echo /usr/lib/libsteward*.so.*) == \
  "/usr/lib/libsteward-sim.so.$major.$minor /usr/lib/libsteward.so.$major.$minor" ]]
dpkg-query --control-show steward shlibs |
  grep -x "libsteward $major.$minor steward (>= .*), steward (<< $major.$((minor + 1))~)"

steward init --site home=127.0.0.1,127.0.0.2,127.0.0.3,127.0.0.4
steward install cluster/*.tar
[[ $(stat -c '%U %a' /var/lib/steward/server-0-2) == 'steward 700' ]]
[[ $(stat -c '%U %a' /etc/steward/client-operator) == 'root 700' ]]
[[ -z $(systemd-analyze verify --man=no steward.target 2>&1) ]]
start_units /usr/lib/systemd/system
until [[ $(steward status || true) == *'steward cluster found'* ]]; do sleep 0.2; done
steward cluster found
[[ $(redis-cli incr starts) == 1 && $(redis-cli get starts) == 1 ]]
until steward status; do sleep 0.2; done

dpkg --install steward_*.deb
stop_units
start_units /usr/lib/systemd/system
[[ $(redis-cli incr starts) == 2 ]]
stop_units

bash recipes.sh
bash policy.sh
bash trusted.sh
bash programs.sh packaged /srv/counter/cluster.toml
dpkg --purge libsteward-dev steward
[[ ! -e /usr/bin/steward && ! -e /usr/bin/steward-trusted && -d /var/lib/steward/server-0-0/data ]]
