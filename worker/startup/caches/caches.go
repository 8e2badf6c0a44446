// Package caches opens the caches of a worker: class data archives, Python environments and Maven packages.
package caches

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/fetch/ivycache"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/python/pyenv"
)

// classDataDelay lets the application that first needs an archive start before the build does.
const classDataDelay = 15 * time.Second

// Deps are what Caches need of their worker.
type Deps struct {
	Log   *slog.Logger
	Spark *config.Worker
	Homes []classdata.Home
	// Start starts a build, which must yield the CPU to executors and drivers.
	Start func(*exec.Cmd) (helper.Process, error)
	// RunningDirs returns a predicate for the directories of running applications and drivers.
	RunningDirs func() func(name string) bool
	// Go runs a function in the background. Its context ends when the worker stops.
	Go func(func(context.Context))
}

// Caches are the caches of a worker.
type Caches struct {
	ClassData *classdata.Cache
	Python    *pyenv.Cache
	Packages  *ivycache.Cache
}

// Open returns the caches, and maintains them in the background.
func Open(deps Deps) Caches {
	spark := deps.Spark
	dir, scope := cmp.Or(spark.CacheDir, filepath.Dir(workdir.Programs(spark.WorkDir))), ""
	if spark.CacheDir != "" {
		host, _ := os.Hostname() // the work directory alone is almost always unique
		sum := sha256.Sum256([]byte(host + ":" + spark.WorkDir))
		scope = hex.EncodeToString(sum[:8])
	}
	c := Caches{
		ClassData: classdata.New(classdata.Config{
			Enabled: spark.ClassData.Enabled, Dir: cmp.Or(spark.ClassData.Dir, filepath.Join(dir, "class-data")),
			MaxBytes: spark.ClassData.MaxBytes, Delay: classDataDelay, Log: deps.Log, Homes: deps.Homes,
			Run: func(ctx context.Context, cmd *exec.Cmd) error { return helper.Run(ctx, deps.Start, cmd, nil) },
		}),
		Python: pyenv.New(pyenv.Config{PythonEnvironments: spark.Python, Dir: filepath.Join(dir, "python"),
			Running: deps.RunningDirs, Scope: scope, Log: deps.Log}),
		Packages: &ivycache.Cache{Dir: filepath.Join(dir, "packages"), MaxBytes: spark.PackagesMaxBytes, Log: deps.Log},
	}
	deps.Go(c.Packages.Run)
	deps.Go(c.ClassData.Run)
	deps.Go(c.Python.Run)
	return c
}
