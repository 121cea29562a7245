#!/bin/sh
# Starts the server. Arguments are properties (-Dname=value) or options of `weir serve`; relative paths are relative to this directory.
set -eu
cd "$(dirname "$(readlink -f "$0")")"

# A demo or a replay may be set in any file, variable or argument, so Weir decides. The start reports invalid settings.
transient=$(bin/weir serve --config share/defaults.conf,conf.d --dump "$@" 2>/dev/null | while read -r name _ value; do
    case $name=$value in
    demo=no) ;;
    demo=* | replay=*) printf share/transient.conf, ;;
    esac
done)
exec bin/weir serve --config "share/defaults.conf,${transient}conf.d" "$@"
