#!/usr/bin/env bash
# Runs Weir from a clone: installs what is missing, builds the program and starts it. Without arguments it shows a simulated
# fabric; the arguments are those of `weir serve`:
#
#     bash deploy/run.sh
#     bash deploy/run.sh --replay capture.pcap --http-port 8010
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$top/deploy/packages.sh"
install_missing "${packages_build[@]}"
# The build does not need these, so they are downloaded while it runs.
install_missing "${packages_pages[@]}" "${packages_apps[@]}" ||
    echo "Weir runs without ${packages_pages[*]} ${packages_apps[*]}; only applications need them." >&2 &
trap wait EXIT
weir=$(bash "$top/deploy/build.sh")
wait
[ $# -gt 0 ] || set -- --demo
[ "$1" != serve ] || shift

# The program itself prints the settings from options, variables and files, and thus the port on which it will listen. It reports
# invalid settings later, when it starts.
settings=$("$weir" serve "$@" --dump 2>/dev/null) || settings=
setting() { sed -n "s/^$1 = //p" <<<"$settings"; }
port=$(setting 'http\.port')
host=$(setting 'http\.hostname')
case "$host" in
'' | all | 0.0.0.0 | ::) host=localhost ;;
*:*) host="[$host]" ;;
esac
if [ "$port" = 0 ]; then
    echo "The \"ready\" line below shows the HTTP port."
elif [ -n "$port" ]; then
    cat <<TEXT
Open http://$host:$port/ or try
    curl 'http://$host:$port/version'
    curl 'http://$host:$port/metric/ALL/max:ifinutilization/json'
    curl 'http://$host:$port/table/ALL/ifname,sort:ifinutilization:-5/json'
TEXT
fi
exec "$weir" serve "$@"
