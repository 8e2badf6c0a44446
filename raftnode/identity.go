package raftnode

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/raftnode/storage"
)

const identityFile = "identity.json"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// identity says whose data directory this is.
type identity struct {
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id,omitempty"`
	// Forming is set if the node was about to form the cluster ClusterID. If it has no log, the
	// cluster was not formed.
	Forming bool `json:"forming,omitempty"`
	// Discard is set if the log and the snapshots hold a state that differs from the other
	// members': Open removes them.
	Discard bool `json:"discard,omitempty"`
	// Joining is set if the node started with this directory empty and has not caught up yet: see
	// Node.Joining.
	Joining bool `json:"joining,omitempty"`
	// SetBack is set if it is Joining because this directory was set back, not because it was
	// empty.
	SetBack bool `json:"set_back,omitempty"`
	// Format is the version of the state's format that is in use. A release that cannot read it
	// refuses to start.
	Format int `json:"format,omitempty"`
	// Sum is the checksum of all other fields: a cluster's id with a flipped bit would be the id of
	// another cluster. The first release wrote none.
	Sum string `json:"sum"`
}

// sum returns the right value of Sum.
func (i identity) sum() string {
	i.Sum = ""
	data, _ := json.Marshal(i) // strings, booleans and a number: it cannot fail
	return checksum(data)
}

func checksum(data []byte) string { return fmt.Sprintf("%08x", crc32.Checksum(data, castagnoli)) }

// claimIdentity records id in a new data directory, or checks that an existing one belongs to it.
// joining is recorded in a new directory only.
func claimIdentity(dir, id string, joining bool) (identity, error) {
	path := filepath.Join(dir, identityFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		var own identity
		err := own.replace(dir, identity{NodeID: id, Joining: joining})
		return own, err
	}
	if err != nil {
		return identity{}, fmt.Errorf("%w: read %s: %w", ErrDataDir, path, err)
	}
	var found identity
	if err := json.Unmarshal(data, &found); err != nil || found.NodeID == "" {
		return identity{}, fmt.Errorf("%w: %s does not name a node; restore it or start with an empty directory",
			ErrDataDir, path)
	}
	if found.NodeID != id {
		return identity{}, fmt.Errorf("%w: %s belongs to node %q, this is %q; use another directory, or that id",
			ErrForeignDataDir, dir, found.NodeID, id)
	}
	return found, found.verify(dir, data)
}

// verify checks an identity against the file that it was decoded from.
func (i identity) verify(dir string, file []byte) error {
	if i.Sum == i.sum() {
		return nil
	}
	strict := json.NewDecoder(bytes.NewReader(file))
	strict.DisallowUnknownFields()
	unknownField := strict.Decode(new(identity))
	if unknownField == nil && !bytes.Contains(file, []byte(`"sum"`)) && i.Format == 0 {
		return nil // of the first release
	}
	if unknownField != nil && i.Sum == fileSum(file, i.Sum) {
		return storage.Newerf(dir, "%s: %v", identityFile, unknownField)
	}
	return storage.Corruptf(dir, "%s is corrupt", identityFile)
}

// fileSum is identity.sum for a file with any fields, whose field "sum" has the value stored.
func fileSum(file []byte, stored string) string {
	var compact bytes.Buffer
	_ = json.Compact(&compact, file) // it has been decoded
	return checksum(bytes.Replace(compact.Bytes(), []byte(`"sum":"`+stored+`"`), []byte(`"sum":""`), 1))
}

// checkFormat refuses a directory whose state this release cannot read.
func (i *identity) checkFormat(dir string, newest int) error {
	if newest > 0 && i.Format > newest {
		return fmt.Errorf("%w: the cluster of %s uses format %d of the state, "+
			"and this release reads formats up to %d: install the release that the other masters run",
			ErrOldRelease, dir, i.Format, newest)
	}
	return nil
}

// setFormat records a newer format.
func (i *identity) setFormat(dir string, format int) error {
	if format <= i.Format {
		return nil
	}
	next := *i
	next.Format = format
	return i.replace(dir, next)
}

// setCluster records the cluster in an identity that has none, and refuses a different one.
func (i *identity) setCluster(dir, clusterID string) error {
	if clusterID == "" || clusterID == i.ClusterID {
		return nil
	}
	if i.ClusterID != "" {
		return fmt.Errorf("%w: %s belongs to cluster %q, this is %q", ErrForeignDataDir, dir, i.ClusterID, clusterID)
	}
	next := *i
	next.ClusterID = clusterID
	return i.replace(dir, next)
}

// startForming records the cluster that the node is about to form.
func (i *identity) startForming(dir, clusterID string) error {
	if i.ClusterID != "" && i.ClusterID != clusterID {
		return fmt.Errorf("%w: this node belongs to cluster %q and cannot form %q",
			ErrForeignDataDir, i.ClusterID, clusterID)
	}
	next := *i
	next.ClusterID, next.Forming = clusterID, true
	return i.replace(dir, next)
}

// cancelForming removes a cluster that was not formed after all.
func (i *identity) cancelForming(dir string) error {
	if !i.Forming {
		return nil
	}
	next := *i
	next.ClusterID, next.Forming = "", false
	return i.replace(dir, next)
}

// replace records next. Without a directory (a simulation) there is nothing to record.
func (i *identity) replace(dir string, next identity) error {
	if dir != "" {
		next.Sum = next.sum()
		if err := writeIdentity(dir, next); err != nil {
			return err
		}
	}
	*i = next
	return nil
}

// setJoining records whether the node has to catch up before it votes, and whether that is because
// it was set back.
func (i *identity) setJoining(dir string, joining, setBack bool) error {
	if i.Joining == joining && i.SetBack == setBack {
		return nil
	}
	next := *i
	next.Joining, next.SetBack = joining, setBack
	return i.replace(dir, next)
}

// writeIdentity replaces the file so that a crash leaves the old or the new one, never a part.
func writeIdentity(dir string, id identity) error {
	data, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(dir, identityFile), append(data, '\n'), 0o600); err != nil {
		return fmt.Errorf("%w: %s is not writable: %w", ErrDataDir, dir, err)
	}
	return nil
}

// ClusterIDOf returns the cluster of a data directory, also while its node runs; "" if that is not known.
func ClusterIDOf(dir string) string {
	var found identity
	data, err := os.ReadFile(filepath.Join(dir, identityFile))
	if err != nil || json.Unmarshal(data, &found) != nil || found.Sum != found.sum() {
		return ""
	}
	return found.ClusterID
}
