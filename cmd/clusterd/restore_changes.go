package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/settings/pinning"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

// restoredChanges lists what the restore changes in the backup of an earlier release; "" if that is nothing. The
// changes depend on the configuration of the master that leads first, so the cluster has the authoritative list.
func restoredChanges(dataDir string, s *fsm.State) string {
	if s.Format() >= fsm.NewestFormat() {
		return ""
	}
	const afterwards = "After the restore, clusterctl masters finish-upgrade --dry-run lists what was written.\n"
	settings, err := settingsForRestore(dataDir)
	if err != nil {
		return fmt.Sprintf("The backup is from an earlier version, and its changes are not known yet: %v.\n%s", err,
			afterwards)
	}
	_, changes := pinning.Backup(s, &settings, pinning.Target{Format: fsm.NewestFormat()}, time.Now().UnixMilli())
	if len(changes) == 0 {
		return ""
	}
	return "The backup is from an earlier version. With this host's configuration, the restore has these effects:\n  " +
		strings.Join(view.UpgradeNotes(changes), "\n  ") + "\n" + afterwards
}

// settingsForRestore returns the settings that a master has in a prepared data directory, unless its flags change them.
func settingsForRestore(dataDir string) (config.Master, error) {
	if err := useSiteConfiguration(); err != nil {
		return config.Master{}, err
	}
	pending, err := backup.ReadPending(dataDir)
	if err != nil {
		return config.Master{}, err
	}
	flags := config.MasterFlags{Host: new("localhost"), HadNoDriverFiles: hadNoDriverFiles(pending.Keys)}
	if pending.Keys != nil {
		flags.Keyring = pending.Keys.SparkSecrets
	}
	return config.LoadMaster(flags, sparkenv.WithDirs(config.OSEnv(), ""))
}
