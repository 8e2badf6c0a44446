// Package diskfault mounts a disk that fails on command: a FUSE file system over a directory that
// can hang, be slow, return errors, be full, or lose power, which undoes all that was not synced
// (as etcd's LazyFS does).
//
//	disk, err := diskfault.Mount(diskfault.Config{Backing: dir, Point: point})
//	disk.Set(diskfault.Faults{Hang: diskfault.HangWrites}) // writes hang, and the process is in state D
//	disk.Clear()                                           // they continue
//	disk.PowerLoss(seed)                                   // after the end of all processes that use it
//
// The file system is served by a process of its own, our own binary started again, so main and
// TestMain must call [ServeIfAsked] first. It ends when its standard input is closed, so nothing
// stays mounted or hangs when the process that mounted the disk is killed. It is slow, and for
// tests only.
//
// A power loss keeps only what POSIX guarantees, which is less than ext4 or XFS keep. A file gets the
// content, mode and time of its last sync, and a directory the names of its last sync. Syncing a
// file or a directory does not make its own name durable. With a seed other than 0, changes reach
// the disk out of order: each 512-byte sector that was not synced is kept or lost at random, and the
// last creation, rename or removal is kept although earlier ones are lost. FUSE does not pass on
// sync(2) and syncfs(2), so they have no effect. Linux and root only: see [Available].
package diskfault
