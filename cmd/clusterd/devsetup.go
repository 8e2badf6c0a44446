package main

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/disk/cleanup"
)

// devDir returns the directory for the cluster's data, a temporary one if dir is "", and a function
// that removes it if it is temporary and drivers have left no tables in it.
func devDir(dir string) (string, func(), error) {
	if dir != "" {
		abs, err := filepath.Abs(dir)
		if err == nil {
			err = trusted.CheckEntries(abs)
		}
		return abs, func() {}, err
	}
	dir, err := os.MkdirTemp("", "firesteel-dev-")
	if err != nil {
		return "", nil, fmt.Errorf("create a directory for the cluster: %w", err)
	}
	return dir, func() {
		drivers, _ := filepath.Glob(filepath.Join(dir, "worker-*", "work", "driver-*"))
		for _, driver := range drivers {
			if tables := cleanup.TablesIn(driver); len(tables) > 0 {
				slog.Warn("temporary directory retained, because it has saved tables", "dir", dir, "tables", tables)
				return
			}
		}
		if err := os.RemoveAll(dir); err != nil {
			slog.Warn("temporary directory not removed", "dir", dir, "error", err)
		}
	}, nil
}

// devStorage returns the directory for the tables and files of Spark Connect servers. It is never in a
// temporary cluster directory.
func devStorage(dataDir string, env config.Env) (string, error) {
	if dataDir != "" {
		return filepath.Abs(filepath.Join(dataDir, "storage"))
	}
	if base := storage.HostDir(env.Get, os.Geteuid()); base != "" {
		return filepath.Join(base, "dev"), nil
	}
	return filepath.Abs("firesteel-storage")
}
