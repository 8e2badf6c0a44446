#!/bin/sh
# Turns new mount and UTS namespaces into a test host, and holds them until its standard input is closed.
#
#   boot.sh NAME [SOURCE TARGET]...
#
# The working directory has the host's own directories. Each SOURCE of this machine is mounted at its TARGET.
set -eu
umask 022
echo "$1" >/proc/sys/kernel/hostname
shift
while [ $# -gt 0 ]; do
  mkdir -p ".$2"
  mount --no-canonicalize --bind "$1" ".$2"
  shift 2
done
for dir in etc home mnt opt root run tmp usr/local/bin var/lib var/tmp; do
  mkdir -p "$dir"
  mount --no-canonicalize --rbind "$dir" "/$dir"
done
mkdir -p /run/systemd/system
chmod 1777 /tmp /var/tmp
mount -t tmpfs tmpfs /dev/shm
mount --make-rshared / # as systemd does
echo ready
cat
