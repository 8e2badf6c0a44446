package launch

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// eventLogDefaults are the properties of a log that the worker uploads. Small rolled files let it bound a
// log by removing whole files, see package eventlogs.
var eventLogDefaults = [][2]string{
	{eventlog.EnabledKey, "true"},
	{eventlog.OverwriteKey, "true"}, // a restarted driver can get the same application ID
	{eventlog.Prefix + "compress", "true"},
	{eventlog.Prefix + "rolling.enabled", "true"},
	{eventlog.Prefix + "rolling.maxFileSize", "16m"},
}

// sparkEventLogDir is Spark's default of spark.eventLog.dir.
const sparkEventLogDir = "/tmp/spark-events"

// logEvents makes a driver write its event log into its own directory, and creates the subdirectory for it.
// A driver that has chosen a directory, or disables the log, keeps that.
func logEvents(p *preparation) error {
	c := &p.command
	// A driver that submits another one with its own settings passes on the directory of its run.
	_, inherited := eventlog.RunOf(c.Get(eventlog.DirKey))
	if inherited {
		c.Delete(eventlog.DirKey)
	}
	given := c.Properties()
	_, asked := given[eventlog.EnabledKey]
	if !eventlog.DefaultsApply(given) ||
		!inherited && (!p.driver.cfg.EventLogs || asked && usableLogDir(p.ctx, sparkEventLogDir, p.driver.log)) {
		return nil
	}
	logs := filepath.Join(p.dir, eventlog.WorkerDir)
	if err := os.MkdirAll(logs, 0o700); err != nil {
		return fmt.Errorf("create the driver's event log directory: %w", err)
	}
	for _, property := range slices.Backward(eventLogDefaults) {
		c.SetDefault(property[0], property[1])
	}
	c.SetDefault(eventlog.DirKey, (&url.URL{Scheme: "file", Path: logs}).String())
	return nil
}

// usableLogDir reports whether a directory exists, and no other account has planted it to read the logs.
func usableLogDir(ctx context.Context, dir string, log *slog.Logger) bool {
	usable, err := mountcall.GetAsCaller(ctx, dir, storageTimeout, func() (bool, error) {
		err := trusted.Check(dir)
		return err == nil && isDir(dir), err
	})
	if err != nil {
		log.Warn("default event log directory not used", "error", err)
	}
	return usable
}
