#!/usr/bin/env bash
# All tests, from a fresh clone on Debian 12 with a Swift toolchain; installs what they need.
#
#     bash Tests/run.sh                     everything
#     bash Tests/run.sh --quick             what the changes since the last commit may break, with fewer seeds
#     bash Tests/run.sh --only house        one part: house, swift, process or fuzz
#     bash Tests/run.sh --filter Decoder    the Swift tests whose name matches (as swift test --filter does)
#
# One line for each step, the whole log of a step that fails, and at the end the slowest tests and the sum. Tests/README.md says
# where things are and which variables are obeyed.
set -uo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$top" || exit 1
source deploy/packages.sh

case "${1:-}" in
-h | --help)
    sed -n '2,10s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit
    ;;
esac
require_swift || exit 1
install_missing "${packages_build[@]}" "${packages_pages[@]}" "${packages_test[@]}" || exit 1
# Programs whose packages would start services, or which are not in Debian. Tests without their program are skipped with a
# message.
unpack_python ruff 0.17.8 || echo "ruff is not there and could not be installed." &
unpack_python mypy 2.5.0 || echo "mypy is not there and could not be installed." &
unpack_python kubernetes-validate 1.37.0 || echo "kubernetes-validate is not there and could not be installed." &
unpack etcd etcd-server || echo "etcd is not there and could not be unpacked."
unpack promtool prometheus || echo "promtool is not there and could not be unpacked."
unpack nfcapd nfdump || echo "nfcapd is not there and could not be unpacked."
unpack nfacctd pmacct || echo "nfacctd is not there and could not be unpacked."
unpack gobgpd gobgpd || echo "gobgpd is not there and could not be unpacked."
unpack bird bird2 || echo "bird is not there and could not be unpacked."
unpack bgpd frr || echo "bgpd is not there and could not be unpacked."
wait

shared=$(cd "${WEIR_SHARED:-../shared}" 2>/dev/null && pwd)
if [ -n "$shared" ] && [ -d "$shared/data/captures" ]; then
    export WEIR_SHARED=$shared
    echo "Shared captures: found."
else
    echo "Shared captures: absent from WEIR_SHARED and ../shared; the tests that compare with them are skipped."
fi
export PATH="$PATH:$weir_cache/ruff/bin:$weir_cache/mypy/bin"
SWIFT_SCRATCH=$scratch exec python3 Tests/run.py "$@"
