// Package eventlog has what masters, workers and clients agree on about Spark's event logs: when the
// cluster's defaults apply to a driver, and what a log is called on disk and in the masters' file store.
package eventlog

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"path"
	"strings"
)

// Spark's properties.
const (
	Prefix       = "spark.eventLog."
	EnabledKey   = Prefix + "enabled"
	DirKey       = Prefix + "dir"
	OverwriteKey = Prefix + "overwrite"
)

const (
	// WorkerDir is the directory, inside that of a driver's run, whose event logs the worker uploads.
	WorkerDir = "firesteel-event-logs"
	// OwnerLabel is the label of a stored log that has the owner of its driver. It is missing if the worker
	// found the log after a restart.
	OwnerLabel = "owner"
)

// DefaultsApply reports whether an application with these properties leaves event logging to the cluster:
// it neither disables it nor names a directory.
func DefaultsApply(properties map[string]string) bool {
	enabled, set := properties[EnabledKey]
	_, hasDir := properties[DirKey]
	return !hasDir && (!set || strings.EqualFold(strings.TrimSpace(enabled), "true"))
}

// Shared returns the properties that make an application log to the cluster's shared directory; nil if
// dir is empty. If application IDs repeat, Spark would refuse to start a second application with an ID.
func Shared(dir string, idsRepeat bool) map[string]string {
	if dir == "" {
		return nil
	}
	properties := map[string]string{EnabledKey: "true", DirKey: dir}
	if idsRepeat {
		properties[OverwriteKey] = "true"
	}
	return properties
}

// RunOf returns the ID of the driver's run if the URI of an event log directory is a WorkerDir.
func RunOf(dir string) (runID string, ok bool) {
	u, err := url.Parse(dir)
	if err != nil || u.Scheme != "file" || path.Base(u.Path) != WorkerDir {
		return "", false
	}
	return path.Base(path.Dir(path.Clean(u.Path))), true
}

// BaseName returns the name that Spark gives the log of an application, without prefix and extensions.
func BaseName(appID string) string {
	return strings.ToLower(strings.Map(func(r rune) rune {
		switch {
		case strings.ContainsRune(" :/", r):
			return '-'
		case strings.ContainsRune(`.${}'"`, r):
			return '_'
		}
		return r
	}, appID))
}

// StoredName returns the name of a log in the masters' file store. It includes the run, so a driver cannot
// replace the log of another driver's application.
func StoredName(runID, baseName string) string {
	const longest = 256
	name := runID + "/" + baseName
	if len(name) > longest {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	}
	return name
}
