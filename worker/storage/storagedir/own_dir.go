package storagedir

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// MakeOwnDir creates a user's directory. Every account can create names beside it, so it must not be another's.
func MakeOwnDir(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	probe, err := os.CreateTemp(dir, ".owner") // a file server may map the account to another one
	if err != nil {
		return err
	}
	var own, found syscall.Stat_t
	err = errors.Join(syscall.Fstat(int(probe.Fd()), &own), syscall.Lstat(dir, &found), probe.Close(),
		os.Remove(probe.Name()))
	if err == nil && found.Uid != own.Uid {
		return fmt.Errorf("%s belongs to another account", dir)
	}
	return err
}
