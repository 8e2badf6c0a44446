#!/bin/sh
# The stand-in for sudo, apt, dpkg and systemctl, which is installed under each name. Except as sudo,
# it sends its command line to the test process on descriptor 3, and awaits the response on 4.
set -eu
name=${0##*/}
if [ "$(id -u)" != 0 ]; then
  echo "$name: permission denied: run it as root" >&2
  exit 1
fi
if [ "$name" = sudo ]; then
  user=root
  if [ "$1" = -u ]; then
    user=$2
    shift 2
  fi
  exec setpriv --reuid "$user" --regid "$user" --init-groups --reset-env env PATH="$PATH" "$@"
fi
echo "$name $*" >&3
read -r _ <&4
