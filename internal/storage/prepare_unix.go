//go:build unix

package storage

import "syscall"

const onlyDirectory, noFollow = syscall.O_DIRECTORY, syscall.O_NOFOLLOW

func statfs(dir string) { _ = syscall.Statfs(dir, new(syscall.Statfs_t)) }
