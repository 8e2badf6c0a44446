package sparkconf

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// storageFile exists on a cluster with users. It has the storage directory, if that is known to have catalogs.
const storageFile = "storage-dir"

// InstallCatalogs adds what a client-mode driver needs for a team catalog to the directory that Install has
// selected. If storageDir is "", an earlier value remains: the cluster may have no worker at the moment.
func InstallCatalogs(v Variables, s *clusterpb.SparkSettings, storageDir string) error {
	if onWindows { // a team catalog needs the shared storage, under the path that workers use
		return nil
	}
	dir := v[confVariable]
	err := installClasses(dir, jars.Catalog)
	if path := filepath.Join(dir, storageFile); err == nil && s.GetUser() != "" {
		earlier, _ := os.ReadFile(path)
		err = atomicfile.Write(path, []byte(cmp.Or(storageDir, string(earlier))), 0o600)
	}
	if err == nil && s.GetUser() != "" {
		err = installChmod(filepath.Join(dir, "bin"))
	}
	if err != nil {
		return fmt.Errorf("store the settings for team catalogs: %w", err)
	}
	return nil
}

// InstallStoredCatalogs adds the settings of the catalogs that the masters store, which refer to the user's own
// environment variables in place of secrets. No catalog is the default, since it would need those variables.
func InstallStoredCatalogs(v Variables, catalogs []*clusterpb.TeamCatalog) error {
	var effective []*clusterpb.TeamCatalog
	for _, c := range catalogs {
		effective = append(effective, &clusterpb.TeamCatalog{Name: c.GetName(), Group: c.GetGroup(),
			Properties: teamcatalog.Effective(c.GetProperties())})
	}
	content := config.FormatProperties(teamcatalog.File(effective, ""))
	if err := atomicfile.Write(filepath.Join(v[confVariable], "catalogs.properties"), content, 0o600); err != nil {
		return fmt.Errorf("store the settings for team catalogs: %w", err)
	}
	return nil
}

// installChmod lets executors write to the directories that the driver creates in a group's directory.
func installChmod(bin string) error {
	if err := os.MkdirAll(bin, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(bin, "chmod"), storage.ChmodWrapper(), 0o700)
}
