package config

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

// storedFile is a daemon's copy of the cluster's settings, with which it starts before it has reached a leader.
const storedFile = "cluster-settings.json"

// ReadStored returns the copy of the cluster's settings in a directory; nil if there is none.
func ReadStored(dir string) (stored map[string]string, err error) {
	if dir == "" {
		return nil, nil
	}
	path := filepath.Join(dir, storedFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return stored, nil
}

// SaveStored updates the copy of the cluster's settings in a directory.
func SaveStored(dir string, stored map[string]string) error {
	if saved, err := ReadStored(dir); err == nil && maps.Equal(saved, stored) {
		return nil
	}
	text, err := json.MarshalIndent(stored, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, storedFile), append(text, '\n'), 0o600)
}

// digestOf returns a short text that is equal for equal settings; "" if there are none.
func digestOf(values map[string]string) string {
	if len(values) == 0 {
		return ""
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%q", values))) // sorted by key
}

// WorkerDigest returns the digest of the stored settings that a worker reads at its start.
func WorkerDigest(stored map[string]string) string { return digestOf(selected(stored, isForWorkers)) }

func isForMasters(s Scope) bool { return s.Masters }
func isForWorkers(s Scope) bool { return s.Workers }

// Layers records which values of a daemon are not those of its host. Agents of other versions read it: do not rename
// the fields.
type Layers struct {
	// Stored are the cluster's settings with which the daemon has started, including those that it has not applied.
	Stored map[string]string
	// FromCluster has the names of the values that come from Stored, and Defaults those from initial-defaults.conf,
	// over which Stored takes precedence.
	FromCluster []string
	Defaults    map[string]string
}

// SetByHost reports whether a property has a value that takes precedence over the cluster's.
func (c *Conf) SetByHost(name string) bool {
	keys := slices.Concat([]string{name}, allSettings().masters[name].keys, allSettings().workers[name].keys)
	return slices.ContainsFunc(keys, func(key string) bool {
		_, isSet := c.values[key]
		_, isDefault := c.layers.Defaults[key]
		return isSet && !isDefault && !slices.Contains(c.layers.FromCluster, key)
	})
}

// Stored returns the cluster's settings with which the daemon has started.
func (c *Conf) Stored() map[string]string { return c.layers.Stored }

// FromCluster returns the value of a property if that is the cluster's, and otherwise "".
func (c *Conf) FromCluster(name string) string {
	if !slices.Contains(c.layers.FromCluster, name) {
		return ""
	}
	return c.values[name]
}

// withStored returns a copy of a host's own settings, with stored settings between its values and the defaults.
func (c *Conf) withStored(stored map[string]string) *Conf {
	next := &Conf{values: maps.Clone(c.values), system: c.system, env: c.env, read: &readSettings{}, keyring: c.keyring,
		layers: Layers{Stored: stored, Defaults: c.layers.Defaults}}
	for name, value := range stored {
		if !c.SetByHost(name) {
			next.values[name], next.layers.FromCluster = value, append(next.layers.FromCluster, name)
		}
	}
	return next
}

// loadStored reads a daemon's settings with those that the cluster has stored in dir. No stored value may keep a daemon
// from starting, so those that this host rejects are left out, and reported by Ignored.
func loadStored[T any](host *Conf, dir string, reads func(Scope) bool, load func(*Conf) (T, error)) (T, error) {
	var rejected []Ignored
	stored, err := ReadStored(dir)
	_, unreachable := os.Lstat(filepath.Join(dir, storedFile)) // the daemon itself reports an unusable directory
	if err != nil && unreachable == nil {
		rejected = append(rejected, Ignored{storedFile, err.Error()})
	}
	stored = selected(stored, reads)
	for applied := maps.Clone(stored); ; {
		conf := host.withStored(applied)
		conf.layers.Stored, conf.rejected = stored, rejected
		daemon, err := load(conf)
		if err == nil || len(conf.layers.FromCluster) == 0 {
			return daemon, err
		}
		invalid := conf.invalidStored(err)
		for _, name := range slices.Sorted(maps.Keys(invalid)) {
			delete(applied, name)
			rejected = append(rejected, Ignored{name, "the cluster's value is not applied: " + invalid[name].Error()})
		}
	}
}

// invalidStored returns the stored settings that have caused an error, each with its part of the error. If there are
// none, the host's own settings are invalid or refer to stored ones, and only a start without any of them can tell.
func (c *Conf) invalidStored(err error) map[string]error {
	invalid := map[string]error{}
	for _, e := range SettingErrors(err) {
		names := e.conflicts
		if slices.Contains(c.layers.FromCluster, e.Name) {
			names = []string{e.Name}
		}
		for _, name := range names {
			if slices.Contains(c.layers.FromCluster, name) && invalid[name] == nil {
				invalid[name] = e
			}
		}
	}
	if len(invalid) == 0 {
		for _, name := range c.layers.FromCluster {
			invalid[name] = err
		}
	}
	return invalid
}

// maxStoredBytes limits the total size of the names and values of the stored settings.
const maxStoredBytes = 64 << 10

// CheckAllStored returns an error unless a new master and a new worker would accept stored settings. It joins one
// SettingError for each invalid setting, sorted by name, and an error if the settings are too large. It skips those
// that do not pass CheckStored.
func CheckAllStored(stored map[string]string) error {
	env := Env{"SPARK_LOCAL_HOSTNAME": catalogHost}
	master := &reader{conf: NewConf(selected(stored, isForMasters), env)}
	master.master(MasterFlags{Host: new(catalogHost)}, env)
	worker := &reader{conf: NewConf(selected(stored, isForWorkers), env)}
	worker.worker(WorkerFlags{Host: new(catalogHost)}, env)

	invalid := SettingErrors(errors.Join(master.err(), worker.err()))
	slices.SortStableFunc(invalid, func(a, b *SettingError) int { return strings.Compare(a.Name, b.Name) })
	errs := []error{checkStoredSize(stored)}
	for _, e := range slices.CompactFunc(invalid, func(a, b *SettingError) bool { return a.Name == b.Name }) {
		errs = append(errs, e)
	}
	return errors.Join(errs...)
}

func checkStoredSize(stored map[string]string) error {
	size := 0
	for name, value := range stored {
		size += len(name) + len(value)
	}
	if size > maxStoredBytes {
		return fmt.Errorf("settings too large: they have %d bytes, and the limit is %d", size, maxStoredBytes)
	}
	return nil
}
