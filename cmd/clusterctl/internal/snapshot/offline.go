package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/authority"
)

// offlineMachine is a machine that takes no snapshots.
type offlineMachine struct{ *fsm.Salvage }

// Snapshot implements raftnode.Machine.
func (offlineMachine) Snapshot() (raftnode.MachineSnapshot, error) { return nil, errors.ErrUnsupported }

// MarkLegacy implements raftnode.LegacyMarker.
func (offlineMachine) MarkLegacy(command []byte, firstRelease bool) bool {
	return fsm.MarkLegacy(command, firstRelease)
}

type Salvaged struct {
	*Summary
	LeftOut []string `json:"leftOut"`
}

func (s *Salvaged) Table(t *output.Table) {
	s.Summary.Table(t)
	if len(s.LeftOut) == 0 {
		t.Line("Skipped   nothing")
	}
	for _, text := range s.LeftOut {
		t.Line("Skipped   %s", text)
	}
}

// SaveOffline writes a backup of the data directory of a stopped master, without the log entries in skip.
func SaveOffline(ctx context.Context, dir, path string, skip []uint64, keys bool) (*Salvaged, error) {
	at := time.Now().UnixMilli()
	salvage := fsm.NewSalvage(at)
	read, err := raftnode.ReplayDir(ctx, dir, skip, offlineMachine{salvage})
	if bad, ok := errors.AsType[*raftnode.EntryError](err); ok {
		return nil, fmt.Errorf("%w; try another master's data directory, or skip the entry with --without-entry %d "+
			"(repeat the flag for several entries)", err, bad.Index)
	}
	if err != nil {
		return nil, err
	}
	state, err := salvage.State()
	if err != nil {
		return nil, cmp.Or(tooOld(err), fmt.Errorf("cannot read the state; use the same version of clusterctl as "+
			"the masters: %w", err))
	}
	leftOut := append(append([]string{}, read.LeftOut...), salvage.Skipped...) // never null in JSON
	if state.ClusterID() == "" && len(leftOut) > 0 {
		return nil, fmt.Errorf("no state can be read from %s; skipped: %s", dir, strings.Join(leftOut, "; "))
	}
	if state.ClusterID() == "" {
		return nil, fmt.Errorf("nothing to save: %s has not joined a cluster", dir)
	}
	var credentials *authority.Credentials
	if keys {
		credentials, err = authority.Load(filepath.Join(dir, backup.CredentialsDir))
		if err != nil && !errors.Is(err, authority.ErrNone) { // a cluster without authentication has no keys
			return nil, err
		}
	}
	f, err := writeSnapshot(path, snapfile.Meta{
		ClusterID: state.ClusterID(), Index: state.Index(), Term: state.Term(), SavedMS: at, SavedBy: read.NodeID,
	}, state, backup.Files(dir, state, credentials))
	if err != nil {
		return nil, err
	}
	return &Salvaged{Summary: f, LeftOut: leftOut}, nil
}
