#!/bin/bash
# The java of both sides. For a driver of the class Record it records how it was started; everything
# else runs in the real JVM.
home=$(dirname "$0")/..
case "$*" in
*DriverWrapper*" Record"*)
  {
    printf '%s\0' "$0" "$PWD" "$(umask)" "$(ulimit -Hn)" "$(ulimit -St)" "$(nice)" "$#" "$@"
    env -0
  } >"$home/../records/${PWD##*/}"
  ;;
*) exec "$home/real" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "$@" ;;
esac
