package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/disk/diskguard"
	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// diskLimit returns the bytes to which an application has limited itself; 0 for no limit. Spark passes
// executors few properties, so it is an environment variable there.
func diskLimit(c driverspec.Command, isDriver bool) (int64, error) {
	const key = "spark.executorEnv." + diskguard.LimitVariable
	text := c.Environment[diskguard.LimitVariable]
	if isDriver {
		text = c.Get(key)
	}
	if text == "" {
		return 0, nil
	}
	bytes, err := config.ParseSize(text, config.MiB)
	if err != nil || bytes <= 0 {
		return 0, fmt.Errorf("invalid %s %q: use a positive amount such as 20g", key, text)
	}
	return bytes, nil
}

func checkDiskLimit(p *preparation) error {
	_, err := diskLimit(p.command, p.driver != nil)
	return err
}

// withSpace returns the directories that are not nearly full, or all if every one is. full may be nil.
func withSpace(dirs []string, full func(dir string) bool) []string {
	if full != nil {
		if usable := slices.DeleteFunc(slices.Clone(dirs), full); len(usable) > 0 {
			return usable
		}
	}
	return dirs
}

// inRootsWithSpace is withSpace for paths of the form <local dir>/<root>/<name>.
func inRootsWithSpace(dirs []string, full func(localDir string) bool) []string {
	return withSpace(dirs, func(dir string) bool { return full != nil && full(filepath.Dir(filepath.Dir(dir))) })
}

// killGrace returns the time between SIGTERM and SIGKILL for a process that has to end with ctx. A
// process that is filling the disk gets none.
func (c *Config) killGrace(ctx context.Context) time.Duration {
	if diskspace.IsStop(context.Cause(ctx).Error()) {
		return 0
	}
	return c.KillGrace
}

// DiskConsumers returns the applications with executors or scratch directories here, and those whose last
// executor has exited since a time.
func (e *Executors) DiskConsumers(since time.Time) []diskguard.Consumer {
	apps := map[string]*diskguard.Consumer{}
	for _, id := range e.scratch.owners() {
		dirs, _ := e.scratch.of(id)
		apps[id] = &diskguard.Consumer{App: id, ScratchDirs: slices.Clone(dirs)}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for key, ent := range e.entries {
		c, info := apps[key.AppID], &ent.info
		// A launch that has failed may have named a directory that is not its own.
		if info.Report.Final() && (info.Report.ExitCode == nil || c == nil && info.Report.At.Before(since)) ||
			!workdir.ValidName(key.AppID) {
			continue
		}
		if c == nil {
			c = &diskguard.Consumer{App: key.AppID, Completed: true}
			apps[key.AppID] = c
		}
		c.WorkDirs = append(c.WorkDirs, filepath.Join(e.cfg.WorkDir, key.AppID, strconv.Itoa(key.ID)))
		if !info.Report.Final() {
			c.Running, c.Completed = true, false
			c.ScratchDirs = append(c.ScratchDirs, e.cfg.Temporary.paths(key.String())...)
			c.Temporary = cmp.Or(c.Temporary, e.cfg.Temporary.useOf(key.String()).Dir)
			c.Limit, _ = diskLimit(driverspec.Command(info.Spec.Command), false) // see checkDiskLimit
		}
		if info.PID != 0 {
			c.PIDs = append(c.PIDs, info.PID)
		}
	}
	all := make([]diskguard.Consumer, 0, len(apps))
	for _, c := range apps {
		all = append(all, *c)
	}
	return all
}

// DiskConsumers returns the runs that have not ended, or have ended since a time.
func (d *Drivers) DiskConsumers(since time.Time) (all []diskguard.Consumer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, ent := range d.entries {
		info := &ent.info
		if info.Report.Final() && info.Report.At.Before(since) || !workdir.ValidName(id) {
			continue
		}
		c := diskguard.Consumer{Run: id, WorkDirs: []string{filepath.Join(d.cfg.WorkDir, id)},
			Running: !info.Report.Final(), Completed: info.Report.Final()}
		if c.Running {
			c.ScratchDirs = slices.Concat(ent.scratchDirs, d.cfg.Temporary.paths(id))
			c.Temporary = d.cfg.Temporary.useOf(id).Dir
			c.Limit, _ = diskLimit(driverspec.Command(info.Spec.Command), true) // see checkDiskLimit
		}
		if info.PID != 0 {
			c.PIDs = []int{info.PID}
		}
		all = append(all, c)
	}
	return all
}

// KillAndWait kills the processes whose keys match, and waits for their final reports or the end of ctx.
func (r *registry[Key, Spec, Report]) KillAndWait(ctx context.Context, matches func(Key) bool, reason string) {
	var stopped []chan struct{}
	r.mu.Lock()
	for key, e := range r.entries {
		if matches(key) && r.stopEntry(e, errors.New(reason)) {
			stopped = append(stopped, e.done)
		}
	}
	r.mu.Unlock()
	for _, done := range stopped {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// setScratchDirs notes the scratch directories that only this process uses.
func (r *registry[Key, Spec, Report]) setScratchDirs(e *entry[Spec, Report], dirs []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.scratchDirs = dirs
}
