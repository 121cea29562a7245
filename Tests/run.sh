#!/usr/bin/env bash
# Runs the tests, from a fresh clone on Debian 12 with a Swift toolchain; installs what they need.
#
#     bash Tests/run.sh                     the core tests: lint, the Swift tests, and a process test of each main feature
#     bash Tests/run.sh --extended          the process tests with real peers and browsers; sweeps and benches
#     bash Tests/run.sh --exhaustive        what CI leaves out: a debug build, more seeds and variants, fuzzing
#     bash Tests/run.sh --quick             the tests affected by uncommitted changes, with fewer seeds
#     bash Tests/run.sh --only lint         one part: lint, swift, process or fuzz
#     bash Tests/run.sh --filter Decoder    the Swift tests whose name matches, as with swift test --filter
#     bash Tests/run.sh -k "bgp or tls"     the process tests that match, as with pytest -k; --program PATH skips the build
#     bash Tests/run.sh --strict            a skip fails unless Tests/Tools/allowed-skips.toml or --allow-skips FILE lists it
#
# Prints one line per step, the log of each failure, the slowest tests and the totals. See Tests/README.md.
set -uo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$top" || exit 1
source deploy/packages.sh

case "${1:-}" in
-h | --help)
    sed -n '2,13s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit
    ;;
esac
require_swift || exit 1

needs_peers=false
for argument in "$@"; do
    case "$argument" in
    --extended | --exhaustive | -k* | process | --only=process) needs_peers=true ;;
    esac
done

packages=("${packages_build[@]}" "${packages_pages[@]}" "${packages_test[@]}")
if $needs_peers; then
    packages+=("${packages_extended[@]}")
fi
# Two runs may start at once, and `apt-get update` fails instead of waiting for another one.
mkdir -p "$weir_cache"
{ flock 9 && install_missing "${packages[@]}" 9>&-; } 9>"$weir_cache/packages.lock" || exit 1
# Programs whose packages would start services, or which are not in Debian. Tests without their program are skipped with a
# message.
unpack_python ruff 0.17.8 || echo "ruff is missing and could not be installed." &
unpack_python mypy 2.5.0 || echo "mypy is missing and could not be installed." &
unpack_python deno 2.9.8 || echo "deno is missing and could not be installed." &
unpack etcd etcd-server || echo "etcd is missing and could not be unpacked."
unpack promtool prometheus || echo "promtool is missing and could not be unpacked."
if $needs_peers; then
    unpack_python kubernetes-validate 1.37.0 || echo "kubernetes-validate is missing and could not be installed." &
    unpack_python openapi-spec-validator 0.9.0 || echo "openapi-spec-validator is missing and could not be installed." &
    unpack_python openapi-python-client 0.29.1 || echo "openapi-python-client is missing and could not be installed." &
    unpack_libraries analysis duckdb==2.0.1 pandas==3.1.2 chdb==4.6.0 || echo "DuckDB, pandas and chDB could not be installed." &
    unpack_conda helm kubernetes-helm=4 || echo "helm is missing and micromamba could not install it: put Helm on the PATH to test the chart." &
    unpack_conda weed seaweedfs=4.18 || echo "SeaweedFS is missing and micromamba could not install it: put weed on the PATH to test the bucket." &
    unpack prometheus prometheus || echo "prometheus is missing and could not be unpacked."
    unpack nfcapd nfdump || echo "nfcapd is missing and could not be unpacked."
    unpack nfacctd pmacct || echo "nfacctd is missing and could not be unpacked."
    unpack sfcapd nfdump-sflow || echo "sfcapd is missing and could not be unpacked."
    unpack snmpd snmpd || echo "snmpd is missing and could not be unpacked."
    unpack snmpsimd snmpsim || echo "snmpsimd is missing and could not be unpacked."
    unpack slurmctld-wlm slurmctld slurmd slurm-client slurm-wlm-basic-plugins libhwloc15 || echo "Slurm is missing and could not be unpacked."
    unpack nginx nginx || echo "nginx is missing and could not be unpacked."
    unpack gobgpd gobgpd || echo "gobgpd is missing and could not be unpacked."
    unpack rsyslogd rsyslog rsyslog-gnutls || echo "rsyslogd is missing and could not be unpacked."
    unpack prometheus-alertmanager prometheus-alertmanager || echo "Alertmanager is missing and could not be unpacked."
    unpack bird bird2 || echo "bird is missing and could not be unpacked."
    unpack bgpd frr || echo "bgpd is missing and could not be unpacked."
    unpack ovsdb-tool openvswitch-common || echo "ovsdb-tool is missing and could not be unpacked."
    unpack ovs-vswitchd openvswitch-switch || echo "ovs-vswitchd is missing and could not be unpacked."
fi
wait

shared=$(cd "${WEIR_SHARED:-../shared}" 2>/dev/null && pwd)
if [ -n "$shared" ] && [ -d "$shared/data/captures" ]; then
    export WEIR_SHARED=$shared
    echo "Shared captures: found."
else
    echo "Shared captures: absent from WEIR_SHARED and ../shared; the tests that compare with them are skipped."
fi
export PATH="$PATH:$weir_cache/ruff/bin:$weir_cache/mypy/bin:$weir_cache/deno/bin"
PYTHONPATH=Tests/process SWIFT_SCRATCH=$scratch exec python3 Tests/Tools/run.py "$@"
