package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/rpc/authority"
)

// checkMasterDir returns an error for a directory that has contents, and is not that of a master.
func checkMasterDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var master, worker bool
	var other string
	for _, e := range entries {
		switch name := e.Name(); {
		case name == "identity.json" || name == "raft.db" || name == CredentialsDir || name == pendingDir:
			master = true
		case name == "worker-id" || name == "masters.json":
			worker, other = true, name
		case !strings.HasPrefix(name, ".") && !StaysInPlace(name):
			other = name
		}
	}
	if worker || other != "" && !master {
		return fmt.Errorf("%s is not a master's data directory: it contains %s; check --data-dir", dir, other)
	}
	return nil
}

// RejoinPrefix begins the names of directories to which clusterd setup has moved an earlier identity.
const RejoinPrefix = "before-rejoin-"

// StaysInPlace reports whether an entry of a data directory stays there when the others are moved aside.
func StaysInPlace(name string) bool {
	return name == "lost+found" || strings.HasPrefix(name, previousPrefix) || strings.HasPrefix(name, RejoinPrefix)
}

// checkSameCluster returns an error if a data directory has the certificate of another cluster than the
// one with these keys, which are nil for a cluster without authentication.
func checkSameCluster(dir string, keys *authority.Bundle) error {
	own, err := authority.Load(filepath.Join(dir, CredentialsDir))
	if err != nil {
		return nil // there is none, or it is unusable: the restore replaces it
	}
	if keys != nil {
		if issuer, err := keys.Authority(); err != nil || issuer.Cluster() == own.Identity().Cluster {
			return err
		}
	}
	return fmt.Errorf("the backup and the certificate in %s belong to different clusters; if that is intended, empty "+
		"the directory first", dir)
}
