package backup

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/rpc/authority"
)

// previousPrefix begins the names of directories with the former contents of a data directory.
const previousPrefix = "before-restore-"

// Options say how a data directory is prepared.
type Options struct {
	DataDir string
	Masters []string // gossip addresses of all masters of the new cluster
	// KeysDir has the credentials of a master, for a backup without keys. Default: those in DataDir.
	KeysDir string
	// Setup replaces authority.Bundle.Setup, unless it is empty.
	Setup string
}

// Prepared is the result of Prepare.
type Prepared struct {
	*File
	Previous string // directory with the former contents of the data directory; empty if it had none
}

// Prepare fills a data directory from a backup. It deletes nothing, and changes nothing if the backup
// cannot be used or a master is running there. Files belong to the owner of the directory.
func Prepare(in io.Reader, o Options) (Prepared, error) {
	if err := atomicfile.MkdirAll(o.DataDir, 0o700); err != nil {
		return Prepared{}, err
	}
	lock, err := datadir.Lock(o.DataDir)
	if err != nil {
		return Prepared{}, err
	}
	defer lock.Close()
	if err := checkMasterDir(o.DataDir); err != nil {
		return Prepared{}, err
	}
	staging, err := os.MkdirTemp(o.DataDir, ".restore-")
	if err != nil {
		return Prepared{}, err
	}
	defer os.RemoveAll(staging)
	f, err := unpack(in, staging, o)
	if err != nil {
		return Prepared{}, err
	}
	if err := finishFiles(staging, o.DataDir); err != nil {
		return Prepared{}, err
	}
	previous, err := swap(o.DataDir, staging)
	return Prepared{f, previous}, err
}

// Inspect returns the backup and the keys that Prepare would restore, and changes nothing. The keys are nil for a
// cluster without authentication.
func Inspect(in io.Reader, o Options) (*File, *authority.Bundle, error) {
	return read(in, o, func(string, []byte) error { return nil })
}

// read is Inspect, and gives the backup's data files to a function.
func read(in io.Reader, o Options, save func(name string, data []byte) error) (*File, *authority.Bundle, error) {
	var keys *authority.Bundle
	f, err := readWith(in, func(name string, data []byte) error {
		switch {
		case name == keysFile:
			return json.Unmarshal(data, &keys)
		case isDataFile(name):
			return save(name, data)
		}
		return fmt.Errorf("the backup is from a newer release: it contains %.200q; restore it with that release", name)
	})
	if err != nil {
		return nil, nil, err
	}
	if keys, err = chooseKeys(f.File, keys, o); err != nil {
		return nil, nil, err
	}
	return f, keys, checkSameCluster(o.DataDir, keys)
}

// unpack writes the contents of the new data directory into dir.
func unpack(in io.Reader, dir string, o Options) (*File, error) {
	f, keys, err := read(in, o, func(name string, data []byte) error { return writeFile(dir, name, data) })
	if err != nil {
		return nil, err
	}
	if keys != nil && o.Setup != "" {
		keys.Setup = o.Setup
	}
	plan, err := json.Marshal(Pending{Version: pendingVersion, ClusterID: f.ClusterID, Masters: o.Masters, Keys: keys})
	if err != nil {
		return nil, err
	}
	var state bytes.Buffer
	if err := snapfile.Write(&state, f.Meta, f.State); err != nil {
		return nil, err
	}
	return f, errors.Join(writeFile(dir, stateFile, state.Bytes()), writeFile(dir, planFile, plan),
		config.SaveStored(dir, f.State.Settings().Values))
}

// chooseKeys returns the keys of the restored cluster; nil for a cluster without authentication.
func chooseKeys(f *snapfile.File, attached *authority.Bundle, o Options) (*authority.Bundle, error) {
	keys := attached
	if o.KeysDir != "" || keys == nil && NeedsKeys(f) {
		credentials, err := authority.Load(cmp.Or(o.KeysDir, filepath.Join(o.DataDir, CredentialsDir)))
		if errors.Is(err, authority.ErrNone) {
			// An earlier restore has moved the master's own keys away.
			if p, _ := ReadPending(o.DataDir); o.KeysDir == "" && p != nil && p.Keys != nil &&
				p.ClusterID == f.ClusterID {
				return p.Keys, nil
			}
			return nil, fmt.Errorf("keys not found: the cluster uses authentication, and %w; use a backup of "+
				"clusterctl snapshot save --keys, or give --keys-dir with a copy of a master's %s directory, "+
				"which a restore moves into %sTIME", err, CredentialsDir, previousPrefix)
		}
		if err != nil {
			return nil, err
		}
		keys = new(credentials.Bundle())
	}
	if keys == nil {
		return nil, nil
	}
	_, err := keys.Authority()
	return keys, err
}

func writeFile(dir, name string, data []byte) error {
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o600)
}

// finishFiles syncs everything below dir, and gives it to the owner of dataDir.
func finishFiles(dir, dataDir string) error {
	info, err := os.Stat(dataDir)
	if err != nil {
		return err
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && os.Geteuid() == 0 {
			err = chownLike(path, info)
		}
		return cmp.Or(err, atomicfile.SyncDir(path))
	})
}

// swap moves the contents of dataDir into a new directory below it, which it returns, and those of
// staging into dataDir. The data directory itself may be a mount point, so it is not renamed.
func swap(dataDir, staging string) (previous string, err error) {
	old, err := os.ReadDir(dataDir)
	if err != nil {
		return "", err
	}
	old = slices.DeleteFunc(old, func(e fs.DirEntry) bool {
		return e.Name() == filepath.Base(staging) || StaysInPlace(e.Name())
	})
	if len(old) > 0 {
		previous, err = os.MkdirTemp(dataDir, previousPrefix+time.Now().UTC().Format("20060102T150405-"))
		if err != nil {
			return "", err
		}
		if err := errors.Join(finishFiles(previous, dataDir), move(old, dataDir, previous)); err != nil {
			return previous, err
		}
	}
	staged, err := os.ReadDir(staging)
	if err != nil {
		return previous, err
	}
	return previous, move(staged, staging, dataDir)
}

func move(entries []fs.DirEntry, from, to string) error {
	for _, e := range entries {
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return errors.Join(atomicfile.SyncDir(to), atomicfile.SyncDir(from))
}
