#!/bin/sh
# A provider whose instances are processes on another host. A shared directory has the file NAME.start for each
# instance, and NAME.stop once a master has stopped it.
#
#   pool.sh start NAME | list | stop NAME    on a master, with the shared directory in the option dir
#   pool.sh serve SHARED_DIR DATA_DIR        on the host of the instances
set -eu
get() { printf '%s\n' "$input" | sed -n "s/^$1=//p"; }

run_instance() { # run_instance NAME
  input=$(cat "$1.start")
  HOME="$data/$1" FIRESTEEL_TOKEN=$(get token) clusterd worker --ephemeral --id "$1" --webui-port 0 \
    --cores "$(get cores)" --memory "$(get memoryMb)m" --labels "$(get labels)" --data-dir "$data/$1/data" \
    --work-dir "$data/$1/work" "$(get masterUrl)" &
  while [ ! -e "$1.stop" ] && kill -0 $! 2>/dev/null; do sleep 0.5; done
  kill $! 2>/dev/null || true
  wait
  rm -f "$1.start" "$1.stop"
}

if [ "$1" = serve ]; then
  cd "$2"
  data=$3
  while sleep 0.5; do
    for file in *.start; do
      name=${file%.start}
      if [ -e "$file" ] && [ ! -e "$data/$name" ]; then
        mkdir "$data/$name"
        run_instance "$name" &
      fi
    done
  done
  exit
fi

input=$(cat)
cd "$(get option.dir)"
umask 022
case $1 in
  start) printf '%s\n' "$input" >"$2.$$" && mv "$2.$$" "$2.start" ;;
  list) for file in *.start; do [ ! -e "$file" ] || echo "${file%.start} running"; done ;;
  stop) touch "$2.stop" ;;
esac
