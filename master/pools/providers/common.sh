#!/bin/sh
# Functions for the providers in this directory. The master runs this file and one provider as one script.
set -eu
input=$(cat)

# get KEY [DEFAULT] prints a value of the input. printf is built in, so no value is on a command line.
get() {
  value=$(printf '%s\n' "$input" | sed -n "s/^$1=//p")
  printf '%s' "${value:-${2:-}}"
}

# quote TEXT prints a text as one word of a shell.
quote() { printf "'%s'" "$(printf '%s' "$1" | sed "s/'/'\\\\''/g")"; }

# json TEXT prints a text as a JSON string.
json() {
  printf '"%s"' "$(printf '%s\n' "$1" | sed -e 's/[\\"]/\\&/g' -e '$!s/$/\\n/' | tr -d '\n')"
}

# host_memory_mb prints the memory to request for a worker: its heaps, and a quarter more for the rest.
host_memory_mb() { echo $(($(get memoryMb) * 5 / 4 + 256)); }

# prepare_script prints commands that source the option "setup", and create the worker's directory $dir. Scratch
# files go there too, unless the site has chosen another place.
prepare_script() {
  setup=$(get option.setup)
  [ -z "$setup" ] || printf '. %s\n' "$(quote "$setup")"
  caches=$(get option.cacheDir)
  [ -z "$caches" ] || printf 'export FIRESTEEL_WORKER_CACHE_DIR=%s\n' "$(quote "$caches")"
  printf 'base=%s\n' "$(quote "$(get option.dir /var/tmp)")"
  cat <<'END'
dir=$(mktemp -d "$base/firesteel.XXXXXX") && chmod 711 "$dir" && mkdir -m 755 "$dir/scratch" || exit 1
[ "${TMPDIR:-/tmp}" != /tmp ] || export TMPDIR="$dir/scratch"
END
}

# worker_command NAME [FLAGS] prints commands that replace their shell with a worker in $dir. The shell expands
# FLAGS, and the pool's own flags take precedence over them.
worker_command() {
  home=$(get option.sparkHome)
  printf 'export FIRESTEEL_TOKEN=%s\n' "$(quote "$(get token)")"
  printf 'exec %s worker %s --ephemeral --id %s --cores %s --memory %sm --labels %s %s' \
    "$(quote "$(get option.clusterd clusterd)")" "${2:-}" "$1" "$(get cores)" "$(get memoryMb)" \
    "$(quote "$(get labels)")" "${home:+--spark-home $(quote "$home")}"
  # shellcheck disable=SC2016 # the worker's host expands these
  printf ' --data-dir "$dir/data" --work-dir "$dir/work" %s\n' "$(quote "$(get masterUrl)")"
}

# run_script NAME [WATCH] prints commands that run a worker in $dir, delete that afterwards, and leave the worker's
# exit code in $status. SIGPWR drains the worker, and SIGTERM stops it. WATCH is a command that runs beside the
# worker, whose process ID is in $worker.
run_script() {
  cat <<'END'
[ -d "${HOME:-}" ] || { export HOME="$dir/home" && mkdir -m 700 "$HOME"; }
END
  printf 'watch() { %s; }\n(\n%s\n) &\n' "${2:-:}" "$(worker_command "$1")"
  cat <<'END'
worker=$!
trap "kill -30 $worker" 30
trap "kill $worker" TERM
watch &
watcher=$!
while wait $worker; status=$?; kill -0 $worker 2>/dev/null; do :; done
trap '' TERM # the pool may stop the job while it cleans up
kill $watcher 2>/dev/null
rm -rf "$dir"
END
}
