# shellcheck shell=sh disable=SC2154
# Runs Python in the environment of a Spark Connect session, with the script's arguments. Without arguments, it only
# waits for the environment. The script that SessionPython.java writes sets these variables, and sources this file:
#
#   fs_name          identifies the environment
#   fs_request       the session's settings, in JSON
#   fs_python        the interpreter, unless the worker chooses another
#   fs_project       the directory of the session's project among its files; may be empty
#   fs_project_path  the directories of that project from which Python imports, separated by colons
#   fs_server_files  the directory of the session's files on the server
#   fs_server_path   the search path of the Python modules among those files; may be empty or unset
#
# The server may run on a worker of another version, so keep these names. Standard input and output belong to Spark.
fs_dir=$FIRESTEEL_SESSION_PYTHON

# fs_ask sends the request to the worker, see session_python.go.
fs_ask() (
  PATH=/usr/bin:/bin:$PATH
  cd "$fs_dir/requests" && attempt=$(mktemp -d attempt.XXXXXXXX) || exit
  ln -sf "$attempt/log" "$fs_name.log"
  printf %s "$fs_request" >"$attempt/new" && mv "$attempt/new" "$attempt/request" || exit
  # Opening the pipe waits for a reader. An agent that starts later finds the request by itself.
  echo | timeout 120 tee bell >/dev/null
  if [ $? -eq 124 ]; then
    echo "Python environment not prepared: the worker does not respond; stop the server with clusterctl connect stop" >&2
    exit 1
  fi
  while [ -e "$attempt/request" ]; do
    sleep 0.03
  done
  if [ ! -e "$attempt/env" ]; then
    cat "$attempt/error" >&2
    exit 1
  fi
  mv "$attempt/pins" "$fs_name.pins" && mv "$attempt/env" "$fs_name.env"
)

[ -e "$fs_dir/requests/$fs_name.env" ] || fs_ask </dev/null || exit 1
[ $# -gt 0 ] || exit 0

fs_packages=""
# shellcheck source=/dev/null
. "$fs_dir/requests/$fs_name.env"

fs_modules=""
# Spark adds the session's modules to every Python process except those of streaming queries on the server.
case "$*" in *.connect.streaming.worker.*) fs_modules=${fs_server_path:+:$fs_server_path} ;; esac
if [ -n "$fs_project" ]; then
  # Spark starts the processes of streaming queries on the server outside of the session's directory.
  export FIRESTEEL_PROJECT="$PWD/$fs_project"
  [ -d "$FIRESTEEL_PROJECT" ] || FIRESTEEL_PROJECT=$fs_server_files/$fs_project
  # The session of a job has a path in its job directory, see announceJobDir in job_dir_entry.go.
  if [ -f "$FIRESTEEL_PROJECT.marker" ] && read -r fs_marker <"$FIRESTEEL_PROJECT.marker"; then
    export FIRESTEEL_PROJECT_ARCHIVE="$fs_project"
    if [ -e "$fs_marker" ]; then
      FIRESTEEL_PROJECT=${fs_marker%/*/*}
      # A generated account has its home in the executor's work directory, see joinHome in job_dir_home.go.
      if [ "$HOME" = "${fs_dir%/*}" ] && [ -d "$FIRESTEEL_PROJECT/.home" ]; then
        export XDG_CACHE_HOME="${XDG_CACHE_HOME:-$HOME/.cache}"
        HOME=$FIRESTEEL_PROJECT/.home
      fi
    else
      echo "Job directory not shared with this host. Cleanup deletes what tasks write in $FIRESTEEL_PROJECT." >&2
    fi
  fi
  set -f
  IFS=:
  for fs_entry in $fs_project_path; do
    fs_modules=$fs_modules:$FIRESTEEL_PROJECT/$fs_entry
  done
fi
# The session's modules and packages come after Spark's own, and before the worker's PYTHONPATH.
export PYTHONPATH="${PYTHONPATH%%"$fs_dir"*}$fs_dir$fs_modules${fs_packages:+:$fs_packages}${PYTHONPATH#*"$fs_dir"}"
exec "$fs_python" "$@"
