package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/rpc/authority"
)

// Names in a master's data directory. A backup has all but the last under the same names.
const (
	JobsDir        = "jobs"
	UsageFile      = "usage.history"
	QueueFile      = "queues.history"
	CredentialsDir = "security"
)

// keysFile is the attachment with the cluster's CA and keys, an authority.Bundle as JSON.
const keysFile = "keys.json"

// HasKeys reports whether a backup includes the cluster's keys.
func HasKeys(f *snapfile.File) bool { return slices.Contains(f.Attached, keysFile) }

// NeedsKeys reports whether a backup is of a cluster with authentication. Only those have tokens.
func NeedsKeys(f *snapfile.File) bool { return len(slices.Collect(f.State.Tokens())) > 0 }

// Files returns the attachments of a backup of a data directory. Credentials are nil to leave the keys
// out. The master may be running: files that it removes meanwhile are skipped. seeds are the present
// gossip addresses of the masters, at which a restore looks for survivors.
func Files(dataDir string, state *fsm.State, credentials *authority.Credentials, seeds ...string) snapfile.Attachments {
	return func(add snapfile.Visit) error {
		if credentials != nil {
			bundle := credentials.Bundle()
			bundle.Seeds = slices.Concat(bundle.Seeds, seeds)
			keys, err := json.Marshal(bundle)
			if err == nil {
				err = add(keysFile, keys)
			}
			if err != nil {
				return err
			}
		}
		dir := os.DirFS(dataDir)
		omitted := omittedFiles(dir, state)
		visit := func(name string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() && omitted(name) {
				return fs.SkipDir
			}
			if err == nil && entry.Type().IsRegular() {
				var data []byte
				if data, err = fs.ReadFile(dir, name); err == nil {
					return add(name, data)
				}
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("read %s in %s: %w", name, dataDir, err)
			}
			return nil
		}
		for _, name := range []string{UsageFile, QueueFile} {
			if err := fs.WalkDir(dir, name, visit); err != nil {
				return err
			}
		}
		return fs.WalkDir(dir, JobsDir, visit)
	}
}

// isDataFile reports whether an attachment belongs into the data directory under its name.
func isDataFile(name string) bool {
	return name == UsageFile || name == QueueFile || strings.HasPrefix(name, JobsDir+"/")
}
