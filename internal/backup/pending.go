package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/rpc/authority"
)

// Files of a restore that the cluster has not carried out yet, in the data directory.
const (
	pendingDir = "restore"
	planFile   = pendingDir + "/plan.json"
	stateFile  = pendingDir + "/state.snap"

	pendingVersion = 1
)

// Pending is a restore that Prepare has left in a data directory.
type Pending struct {
	Version   int               `json:"version"`
	ClusterID string            `json:"clusterId"`      // of the backup
	Masters   []string          `json:"masters"`        // gossip addresses
	Keys      *authority.Bundle `json:"keys,omitempty"` // nil without authentication

	dataDir string
}

// ReadPending returns the pending restore of a data directory; nil if there is none.
func ReadPending(dataDir string) (*Pending, error) {
	path, p := filepath.Join(dataDir, planFile), &Pending{dataDir: dataDir}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, p)
	}
	if p.Version > pendingVersion {
		return nil, fmt.Errorf("%s was written by a newer release: start that release", path)
	}
	if err != nil {
		return nil, fmt.Errorf("read the pending restore %s: %w; run clusterd restore again", path, err)
	}
	return p, nil
}

// Seeds returns the gossip addresses that a master joins; none if it is the only one.
func (p *Pending) Seeds() []string {
	if len(p.Masters) == 1 {
		return nil
	}
	return p.Masters
}

// IssueCredentials gives the master a certificate from the restored CA, unless it has one or the
// cluster has no authentication.
func (p *Pending) IssueCredentials(masterID string) error {
	dir := filepath.Join(p.dataDir, CredentialsDir)
	if _, err := authority.Load(dir); p.Keys == nil || !errors.Is(err, authority.ErrNone) {
		return nil // the caller loads the credentials, and reports what is wrong with them
	}
	bundle := *p.Keys
	bundle.Masters, bundle.Seeds = len(p.Masters), p.Seeds()
	issuer, err := bundle.Authority()
	if err != nil {
		return err
	}
	credentials, err := issuer.CredentialsWith(bundle, authority.Master, masterID)
	if err != nil {
		return err
	}
	return credentials.Store(dir)
}

// Obsolete reports whether a cluster with this state must not restore the backup: it has restored one
// already, or it is the cluster that the backup is from.
func (p *Pending) Obsolete(s *fsm.State) bool {
	return s.RestoredFrom() != "" || s.ClusterID() == p.ClusterID
}

// State reads the state to restore.
func (p *Pending) State() (*fsm.State, error) {
	in, err := os.Open(filepath.Join(p.dataDir, stateFile))
	if err != nil {
		return nil, err
	}
	defer in.Close()
	f, err := snapfile.Read(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", in.Name(), err)
	}
	return f.State, nil
}

// Remove deletes the pending restore.
func (p *Pending) Remove() error { return os.RemoveAll(filepath.Join(p.dataDir, pendingDir)) }
