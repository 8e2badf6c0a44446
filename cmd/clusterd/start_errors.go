package main

import (
	"errors"
	"slices"

	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/lib/transient"
	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/firesteel/firesteel/rpc"
)

// configError is a failure to start that an operator must correct.
type configError struct{ error }

func (e configError) Unwrap() error { return e.error }

// notConfiguration lists failures of the host or its disk, in addition to those of package transient.
var notConfiguration = []error{
	rpc.ErrPortInUse, datadir.ErrInUse, storage.ErrCorrupt, storage.ErrDisk, storage.ErrNoSpace, storage.ErrStalled,
}

// startError classifies an error that prevents a master or worker from starting. Every error whose cause
// is not known to be temporary is a configError, so that a new check needs no entry here.
func startError(err error, dataDir string) error {
	if transient.Is(err) || slices.ContainsFunc(notConfiguration, func(e error) bool { return errors.Is(err, e) }) {
		return err
	}
	return configError{explainAccess(err, dataDir)}
}
