#!/bin/sh
# task.sh DIR NAME PART: a task that keeps the journal that journal.go describes.
set -eu
dir=$1 name=$2 part=$3 place=$(uname -n)/$$
record() { echo "$1 $part $(date +%s%3N) $place" >>"$dir/$name"; }
record start
until [ -e "$dir/stop" ]; do
  record round
  sleep 1
done
record "done"
