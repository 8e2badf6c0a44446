package sparkconf

import (
	"maps"
	"net/url"
	"os"
	"strings"

	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// DropUnmountedEventLog replaces the cluster's event log settings by a warning if they name a directory that
// this host does not have. Spark would not start with them.
func DropUnmountedEventLog(s *clusterpb.SparkSettings) {
	u, err := url.Parse(s.GetProperties()[eventlog.DirKey])
	if err != nil || u.Scheme != "file" {
		return
	}
	if info, err := os.Stat(u.Path); err == nil && info.IsDir() {
		return
	}
	maps.DeleteFunc(s.Properties, func(key, _ string) bool { return strings.HasPrefix(key, eventlog.Prefix) })
	s.Warnings = append(s.Warnings, "event log directory "+u.Path+" not found on this host: applications in client "+
		"mode will have no Spark UI after they complete")
}
