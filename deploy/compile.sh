#!/usr/bin/env bash
# `swift build` for this clone, into a subfolder of the builds. deploy/build.sh and the tests use it.
#
#     bash deploy/compile.sh SUBFOLDER [OPTION...]
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$top/deploy/packages.sh"

# The compiler follows pointers through hundreds of megabytes: with its heap in large pages it takes a twentieth less time.
export GLIBC_TUNABLES=${GLIBC_TUNABLES-glibc.malloc.hugetlb=1:glibc.malloc.top_pad=$((64 << 20))}
exec swift build --package-path "$top" --scratch-path "$scratch/$1" "${@:2}" </dev/null
