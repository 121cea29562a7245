#!/usr/bin/env bash
# Builds the optimised program and prints its path on standard output; everything else goes to standard error. Swift's libraries
# are linked into the program: it runs on machines without Swift, and runs faster, because reference counting and access checks
# are then calls within the program.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$top/deploy/packages.sh"

require_swift
install_missing "${packages_build[@]}"
program="$scratch/release/release/weir"
build() { bash "$top/deploy/compile.sh" release -c release --product weir 2>&1; }

# Holds the log back until something is compiled or fails, so that scripts hear nothing of a program that is up to date.
if_there_is_news() {
    local line held=
    while IFS= read -r line; do
        held+=$line$'\n'
        [[ $line != *Compiling* && $line != *error* ]] || break
    done
    [[ $held == *"complete!"* ]] || { printf %s "$held" && cat; }
}

# The package manager's own counter seems to be near its end all the time, because it discovers its steps on the way.
with_progress() {
    local line compiled=0 folders modules
    folders=$(grep -oE '"\w+(/\w+)+"' "$top/Package.swift" | tr -d '"')
    modules=$(find "$top/Sources" -name '*.swift' -printf '%P\n' | grep -oF "$folders" | sed 's|.*/||' | sort -u)
    while IFS= read -r line; do
        if [[ $line =~ ^\[[0-9/]+\]\ Compiling\ ([A-Za-z0-9]+)\  ]] && grep -qx "${BASH_REMATCH[1]}" <<<"$modules"; then
            echo "[$((++compiled)) of $(wc -l <<<"$modules") modules, $((SECONDS / 60)) min] ${BASH_REMATCH[1]}"
        elif [[ ! $line =~ ^\[[0-9/]+\] ]]; then
            printf '%s\n' "$line"
        fi
    done
}

if [ ! -x "$program" ]; then
    echo "Building weir and its dependencies. The first build takes 7 to 20 minutes on two cores."
    build | with_progress

elif [ -t 2 ]; then
    build
else
    build | if_there_is_news
fi >&2
echo "$program"
