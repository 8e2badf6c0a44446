package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	usualListedFiles  = 10_000
	usualCopiedFiles  = 200
	usualCopiedBytes  = 32 << 20
	usualProjectFiles = 1999
	smallFileBytes    = 2 << 10
	// slowRuns replaces growthRuns for operations that take seconds.
	slowRuns = 3
)

// withStorage calls f with a cluster that has one worker and a storage directory, and with the worker's agent.
func (b *Bench) withStorage(ctx context.Context, f func(u *user, dir string, agent int) error) error {
	dir, err := os.MkdirTemp(b.Dir, "storage")
	if err != nil {
		return err
	}
	config := cluster.Config{Workers: 1, Homes: []spark.Release{b.Release},
		Properties: map[string]string{storage.Setting: dir}}
	err = b.withUser(ctx, config, func(u *user) error {
		agent, err := u.Workers[0].AgentPID(ctx)
		if err != nil {
			return err
		}
		return f(u, dir, agent)
	})
	return errors.Join(err, os.RemoveAll(dir))
}

// storageGrowthRow counts the CPU time of the masters and the worker.
func storageGrowthRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withStorage(ctx, func(u *user, dir string, agent int) error {
		daemons := append(u.masterPIDs(), agent)
		var listings []cost
		for _, files := range []int{usualListedFiles, growthFactor * usualListedFiles} {
			listed := filepath.Join(dir, storage.Users, "bench", fmt.Sprint("listed", files))
			if err := writeFiles(listed, files, 0, files); err != nil {
				return err
			}
			one, err := costOf(growthRuns, daemons, func() error { return u.run(ctx, "storage", "ls", listed) })
			if err != nil {
				return err
			}
			listings = append(listings, one)
		}
		lines = append(lines, costLine("storage ls of 10,000 and 100,000 files", listings, linearGrowth, growthRuns))
		many, err := u.measureCopies(ctx, "200 and 2,000 files", daemons, func(dir string, factor int) error {
			return writeFiles(dir, factor*usualCopiedFiles, smallFileBytes, 100)
		})
		if err != nil {
			return err
		}
		large, err := u.measureCopies(ctx, "32 and 320 MiB", daemons, func(dir string, factor int) error {
			return writeFiles(dir, 1, factor*usualCopiedBytes, 1)
		})
		lines = append(append(lines, many...), large...)
		return err
	})
	return lines, err
}

// measureCopies copies a directory into the storage and back, at both sizes.
func (u *user) measureCopies(
	ctx context.Context, sizes string, daemons []int, create func(dir string, factor int) error,
) ([]Line, error) {
	var uploads, downloads []cost
	for _, factor := range []int{1, growthFactor} {
		local, err := os.MkdirTemp(u.Run.Dir, "copied")
		if err != nil {
			return nil, err
		}
		if err := create(local, factor); err != nil {
			return nil, err
		}
		remote := "storage:users/bench/" + filepath.Base(local)
		timeCopy := func(from, to string) (cost, error) {
			return costOf(slowRuns, daemons, func() error { return u.run(ctx, "storage", "cp", "-r", from+"/.", to) })
		}
		up, upErr := timeCopy(local, remote)
		down, downErr := timeCopy(remote, local)
		if err := errors.Join(upErr, downErr, os.RemoveAll(local)); err != nil {
			return nil, err
		}
		uploads = append(uploads, up)
		downloads = append(downloads, down)
	}
	return []Line{costLine("storage cp of "+sizes+" into the storage", uploads, linearGrowth, slowRuns),
		costLine("storage cp of "+sizes+" out of it", downloads, linearGrowth, slowRuns)}, nil
}

// projectGrowthRow repeats a script that starts no SparkContext, so that the worker's own part is measured.
func projectGrowthRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withStorage(ctx, func(u *user, _ string, agent int) error {
		var fresh, lasting []cost
		for _, files := range []int{usualProjectFiles, growthFactor * usualProjectFiles} {
			name := fmt.Sprint("project", files)
			project := filepath.Join(u.Run.Dir, name)
			script := filepath.Join(project, "main.py")
			err := writeFiles(project, files-1, smallFileBytes, 500)
			if err := errors.Join(err, os.WriteFile(script, []byte("print('done')\n"), 0o644)); err != nil {
				return err
			}
			submit := func(jobDir ...string) func() error {
				args := append(append([]string{"submit", "--wait", "--project", project}, jobDir...), script)
				return func() error { return errors.Join(u.run(ctx, args...), u.WaitQuiet(ctx)) }
			}
			if err := submit("--job-dir", name)(); err != nil {
				return err
			}
			inLasting, lastingErr := costOf(slowRuns, []int{agent}, submit("--job-dir", name))
			inFresh, freshErr := costOf(slowRuns, []int{agent}, submit())
			if err := errors.Join(lastingErr, freshErr); err != nil {
				return err
			}
			lasting = append(lasting, inLasting)
			fresh = append(fresh, inFresh)
		}
		lines = []Line{costLine("a repeated project with --job-dir", lasting, linearGrowth, slowRuns),
			costLine("a repeated project in a fresh directory", fresh, linearGrowth, slowRuns)}
		return nil
	})
	return lines, err
}
