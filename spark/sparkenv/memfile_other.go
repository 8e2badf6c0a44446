//go:build !linux

package sparkenv

import (
	"errors"
	"os"
)

// Only the daemons run spark-env.sh, and they require Linux.

func memoryFile([]byte) (*os.File, error) { return nil, errors.ErrUnsupported }

func inheritable([]byte) (int, error) { return 0, errors.ErrUnsupported }

func closeDescriptor(int) {}
