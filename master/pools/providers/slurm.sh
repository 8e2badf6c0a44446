#!/bin/sh
# The provider "slurm": each worker is a batch job of the master's account, named as its instance.

# These would hide jobs from squeue.
unset SQUEUE_ACCOUNT SQUEUE_LICENSES SQUEUE_NAMES SQUEUE_PARTITION SQUEUE_QOS SQUEUE_STATES

# own_jobs OPTION... lists the account's jobs. Without --all, squeue omits hidden partitions.
own_jobs() { squeue --me --all --noheader "$@"; }

# jobs_named NAME prints the IDs of the jobs with a name.
jobs_named() { own_jobs --name="$1" --format=%i; }

# batch_script NAME prints the job. The default log is deleted if the worker has stopped as planned: by itself, by
# SIGTERM (143), or because its certificate has ended (78). The logs of failed workers are deleted after a week.
batch_script() {
  printf '%s\n' '#!/bin/sh' "umask $(umask)"
  cat <<'END'
printenv PATH >/dev/null || export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
END
  prepare_script
  if [ -n "$(get option.log)" ]; then
    run_script "$1"
  else
    cat <<END
find "\$base/" -maxdepth 1 -name '$(get pool)-[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]-????????.log' \\
  -user "\$(id -u)" -mtime +6 -exec rm -f {} + 2>/dev/null
$(run_script "$1")
case \$status in 0 | 78 | 143) rm -f "\$base/$1.log" ;; esac
END
  fi
  # shellcheck disable=SC2016 # the job expands it
  echo 'exit $status'
}

# submit SCRIPT OPTION... submits a job without the master's environment. With --export=NONE, slurmd logs in as the
# account to get one, which fails without a login shell. --export-file replaces the environment and needs no login.
submit() {
  script=$1
  shift
  case $(getent passwd "$(id -u)") in
    */nologin | */false)
      printf 'LANG=C.UTF-8\0' | { printf '%s\n' "$script" | sbatch --export=ALL --export-file=3 "$@"; } 3<&0
      ;;
    *) printf '%s\n' "$script" | sbatch --export=NONE "$@" ;;
  esac
}

start() {
  name=$1
  existing=$(jobs_named "$name")
  [ -z "$existing" ] || return 0 # sbatch accepts duplicate names
  # Signal 30 is SIGPWR, which drains the worker.
  set -- --job-name="$name" --nodes=1 --ntasks=1 --cpus-per-task="$(get cores)" --no-requeue \
    --mem="$(get option.hostMemory "$(host_memory_mb)M")" --signal=B:30@120 --chdir="$(get option.dir /var/tmp)" \
    --output="$(get option.log "$name.log")"
  [ "$(get gpus)" = 0 ] || set -- "$@" --gres="gpu:$(get gpus)"
  for option in partition account qos constraint reservation time; do
    given=$(get "option.$option")
    [ -z "$given" ] || set -- "$@" "--$option=$given"
  done
  script=$(batch_script "$name")
  [ -n "$(get option.log)" ] || umask 077 # Slurm creates the log with the umask of sbatch
  submit "$script" "$@" >/dev/null
}

# A pending job has failed if no other job's end and no repaired node would let it start. PartitionNodeLimit is not
# such a reason: squeue(1) also gives it for nodes that are down. A job with too long a time limit begins with
# PartitionConfig.
list() {
  all=$(own_jobs --format='%T %r|%j')
  permanent='BadConstraints|Invalid(Account|QOS)|(Account|QOS)NotAllowed|MaxMemPerLimit'
  permanent=$permanent'|ReservationDeleted|(Assoc|QOS)Max.*Per(Job|Node).*|QOSMin.*|.*failed.requeued.held'
  printf '%s\n' "$all" | awk -F'|' -v prefix="$(get pool)-" -v permanent="^($permanent)\$" '
    NF == 2 && index($2, prefix) == 1 && $2 !~ /[ \t]/ {
      state = reason = $1
      sub(/ .*/, "", state)
      sub(/^[^ ]* /, "", reason)
      if (state != "PENDING") print $2, "running"
      else if (reason ~ /^Partition(TimeLimit|Config)$/)
        print $2, "failed", reason ": the option time, or the size of the worker, exceeds a limit of the partition"
      else if (reason ~ permanent) print $2, "failed", reason ": Slurm cannot run a job with the options of this pool"
      else print $2, "queued", (reason == "None" ? "" : reason)
    }'
}

stop() {
  for id in $(jobs_named "$1" || echo failed); do
    [ "$id" != failed ] || return 1
    scancel "$id"
  done
}

"$@"
