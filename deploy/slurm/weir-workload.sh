#!/bin/bash
# Reports a Slurm job's nodes to Weir, as both PrologSlurmctld and EpilogSlurmctld: see deploy/docs/workloads.md.
# A failing prolog would requeue the job, so the work is done in a child process with a time limit, and errors go only
# to syslog. A job lasts in Weir until its end is reported, so reports are queued on disk until they are delivered.

# Slurm sets no search path.
export PATH=${PATH:-/usr/local/bin:/usr/bin:/bin} LC_ALL=C

# The first protects the disk if Weir is gone for good. The second limits the delay of a job after an outage.
queued_max=10000
resent_max=20

fail() {
    echo "$*" >&2
    exit 1
}

# Prints a JSON string. Users choose their jobs' names, which may contain any bytes.
quoted() {
    local text
    text=$(printf %s "${1:0:256}" | tr '\000-\037\177' ' ' | iconv -c -f UTF-8 -t UTF-8 2>/dev/null | sed 's/\xc2[\x80-\x9f]/ /g; s/[\\"]/\\&/g')
    printf '"%s"' "$text"
}

configure() {
    local here config=/etc/slurm/weir.conf
    here=$(dirname "$0")
    [ ! -e "$here/weir.conf" ] || config=$here/weir.conf
    # slurmctld does not pass its SLURM_CONF on.
    [ ! -e "$here/slurm.conf" ] || SLURM_CONF=${SLURM_CONF:-$here/slurm.conf}
    # shellcheck source=/dev/null
    . "${WEIR_SLURM_CONFIG:-$config}"
    export SLURM_CONF
    : "${WEIR_URL:?}"
    cluster=${SLURM_CLUSTER_NAME:-slurm}
    umask 077
    open_state && return
    echo "cannot use the state directory '$state', so reports are not queued: set WEIR_STATE_DIR" >&2
    state=${scratch:?}
}

# Prints the StateSaveLocation of a configuration on standard input.
save_location() {
    sed -En 's/^\s*StateSaveLocation\s*=\s*"?([^"#[:space:]]+).*/\1/Ip' | tail -n 1
}

# Other users cannot write to Slurm's own state directory, and backup controllers share it.
open_state() {
    local parent
    state=$WEIR_STATE_DIR
    if [ -z "$state" ]; then
        parent=$(save_location 2>/dev/null <"${SLURM_CONF:-/etc/slurm/slurm.conf}")
        # This is a request to slurmctld, which is needed only if an included file has the setting.
        [ -n "$parent" ] || parent=$(timeout 1 scontrol show config | save_location)
        [ -n "$parent" ] || return
        state=$parent/weir-workload
    fi
    mkdir -p "$state" && [[ -O $state && -w $state && ! -L $state ]]
}

# Caches the NodeHostname of each NodeName for a minute, so that a job array does not flood slurmctld with requests.
refresh_hostnames() {
    flock --wait 1 9 || return 0
    [ -z "$(find "$state/hostnames" -mmin -1 2>/dev/null)" ] || return 0
    # Unlike sinfo, cat fails if the disk is full.
    if timeout 1 sinfo --all --noheader --Node --format '%N %n' | cat >"$state/hostnames.new"; then
        mv "$state/hostnames.new" "$state/hostnames"
    else
        echo "cannot store the output of sinfo, so the host names may be outdated" >&2
    fi
} 9>"$state/hostnames.lock"

# Prints the job's hosts as JSON strings, separated by commas. Agents report names, so an IP address is of no use.
job_hosts() {
    local nodes
    # This expands the list locally, without a request to slurmctld.
    nodes=$(scontrol show hostnames "${SLURM_JOB_NODELIST:?}") || fail "set PATH and SLURM_CONF in weir.conf"
    refresh_hostnames
    awk -v file="$state/hostnames" '
        BEGIN { while ((getline <file) > 0) if ($2 !~ /^[0-9.]*$|[:(]/) host[$1] = $2 }
        { printf "%s\"%s\"", (NR > 1 ? "," : ""), ($1 in host ? host[$1] : $1) }' <<<"$nodes"
}

# Prints the JSON members that both reports have, given the start if it is known.
job_members() {
    local hosts task=${SLURM_ARRAY_TASK_ID:+${SLURM_ARRAY_JOB_ID}_$SLURM_ARRAY_TASK_ID}
    hosts=$(job_hosts) || return
    printf '"name":%s,"start":%s,"hosts":[%s],"labels":{"job":%s,"user":%s,"account":%s,"partition":%s,"task":"%s"}' \
        "$(quoted "$cluster-$SLURM_JOB_ID")" "${1:-null}" "$hosts" "$(quoted "$SLURM_JOB_NAME")" "$(quoted "$SLURM_JOB_USER")" \
        "$(quoted "$SLURM_JOB_ACCOUNT")" "$(quoted "$SLURM_JOB_PARTITION")" "$task"
}

# post FILE [CURL_OPTION...] posts standard input. Fails if Weir accepts no reports at the moment.
# Otherwise it removes the file, unless Weir may accept this report later.
post() {
    local file=$1 status authorization=''
    # The token must not appear in the process list.
    [ -z "$WEIR_TOKEN_FILE" ] || authorization="Authorization: Bearer $(<"$WEIR_TOKEN_FILE")"
    status=$(curl --silent --show-error --fail --header @<(echo "$authorization") --header 'Content-Type: application/json' \
        --output /dev/null --write-out '%{http_code}' "${@:2}" --data-binary @- "$WEIR_URL/workloads/json")
    case $status in
    2*) rm -f "$file" ;;
    400 | 413)
        echo "discarded ${file##*/}, which Weir or a proxy rejects with status $status" >&2
        rm -f "$file"
        ;;
    401 | 403)
        echo "Weir requires a token with the role write: set WEIR_TOKEN_FILE in weir.conf" >&2
        return 1
        ;;
    # Other reports must go on, because the ends of jobs free the memory.
    507) echo "no room for ${file##*/} in Weir: raise --workloads-memory" >&2 ;;
    *) return 1 ;;
    esac
}

# Their order does not matter, because Weir does not reopen an assignment with the same start. Each attempt moves
# a report to the back of the queue, so that none can block the others.
resend() {
    local file body
    flock --nonblock 9 || return 0
    while read -r _ file; do
        # Another job may have delivered it meanwhile.
        body=$(cat "$file" 2>/dev/null) || continue
        touch --no-create "$file"
        post "$file" <<<"$body" || fail "queued reports remain in $state"
    done < <(find "$state" -maxdepth 1 -name '*.json' -printf '%T@ %p\n' 2>/dev/null | sort -n | sed -n "1,${resent_max}p")
} 9>"$state/resend.lock"

report() {
    local now start members body retries=0 has_room=true
    now=$(date +%s%3N)
    configure
    local job=$state/${SLURM_JOB_ID:?} queued=("$state"/*.json)
    [ "${#queued[@]}" -lt "$queued_max" ] || has_room=false
    # Slurm 22.05 does not provide the start.
    start=${SLURM_JOB_START_TIME:+${SLURM_JOB_START_TIME}000}
    if [ "${SLURM_SCRIPT_CONTEXT:?}" = epilog_slurmctld ]; then
        # The epilog repeats the prolog's report, which may not have arrived yet.
        members=$(cat "$job.running" 2>/dev/null || job_members "$start")
        body="[{$members,\"end\":$now}]"
        # If its start was queued, its end must be too.
        if rm "$job.running" 2>/dev/null; then has_room=true; fi
        # Delivered late, the report without an end would replace the next run of a requeued job.
        rm -f "$state"/*-"$SLURM_JOB_ID"-prolog_slurmctld.json
        retries=2
    else
        members=$(job_members "${start:-$now}")
        body="[{$members,\"shared\":true}]"
        # A full disk must not prevent the report.
        if $has_room; then echo "$members" >"$job.running" || rm -f "$job.running"; fi
    fi
    local file=$state/$now-$SLURM_JOB_ID-$SLURM_SCRIPT_CONTEXT.json
    if $has_room; then
        if echo "$body" >"$file.new"; then mv "$file.new" "$file"; else rm -f "$file.new"; fi
    else
        echo "the queue in $state is full" >&2
    fi
    post "$file" --retry "$retries" --retry-delay 1 --retry-connrefused <<<"$body" || fail "not delivered to $WEIR_URL"
    [ "${#queued[@]}" = 0 ] || resend
}

if [ "$1" = --report ]; then
    set -e -o pipefail
    shopt -s nullglob
    scratch=$2
    report
    exit
fi
# Replaces an unusable state directory. The report may be killed, so it cannot clean up itself.
scratch=$(mktemp -d)
if ! output=$(timeout --signal KILL 3 bash "$0" --report "$scratch" 2>&1 </dev/null); then
    timeout 1 logger --tag weir-workload -- "Failed to report job $SLURM_JOB_ID to Weir: ${output:-timed out}"
elif [ -n "$output" ]; then
    timeout 1 logger --tag weir-workload -- "Error while reporting job $SLURM_JOB_ID to Weir: $output"
fi 2>/dev/null
rm -rf "$scratch"
exit 0
