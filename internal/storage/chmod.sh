#!/bin/sh
# Hadoop's local file system runs "chmod 0644 PATH" for each file and directory that it creates or overwrites
# (RawLocalFileSystem.setPermission). That takes write access from the group, even if there is a default ACL, and
# fails for another member's file, such as the _SUCCESS marker of a table. The mode comes from
# fs.permissions.umask-mode, which cannot depend on the path.
#
# So in a group's directory, this script gives the group the owner's permissions, and leaves the files of other
# members as they are. Every other call reaches chmod unchanged.

# in_group_directory PATH succeeds below the directory that has the registry of groups, see package account.
in_group_directory() {
  directory=${1%/*}
  while [ -n "$directory" ] && [ ! -d "$directory/.gids" ]; do
    directory=${directory%/*}
  done
  [ -n "$directory" ]
}

case "$#:$1:$2" in
  2:0[0-7][0-7][0-7]:/*)
    if in_group_directory "$2" && read -r caller <"/proc/$PPID/comm" && [ "$caller" = java ]; then
      if [ -e "$2" ] && [ ! -O "$2" ]; then exit 0; fi
      owner=${1#0}
      owner=${owner%??}
      set -- "0$owner${owner}0" "$2"
    fi
    ;;
esac
exec @CHMOD@ "$@"
