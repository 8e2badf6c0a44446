package launch

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/worker/python/jobdir"
)

// startNotice returns what a driver's log says about its directory before the launch.
func (p *preparation) startNotice(d jobDir, source jobdir.Source, e jobdir.Entered) string {
	kind := "fresh"
	switch {
	case d.OfNotebooks:
		kind = "shared with notebooks; their tables are read-only to Python"
	case d.Lasting && e.Created:
		kind = "lasting, first use"
	case d.Lasting:
		kind = "lasting"
	case d.continued:
		kind = "fresh, continued from an earlier run"
	}
	lines := []string{fmt.Sprintf("Job directory: %s (%s)", d.Path, kind),
		"It also has hidden entries of Firesteel, such as " + storage.JobState + ".",
		"A UDF creates files with relative paths in its executor's work directory instead, which cleanup deletes.",
		p.homeNotice(d)}
	hasProject := p.command.Get(appconf.PythonProjectKey) != ""
	if !hasProject { // only a project has the times of its files
		e.Undated = nil
	}
	if d.Unshared && hasProject {
		lines = append(lines, "The cluster has no shared storage, so executors on other hosts have temporary copies "+
			"of the project. Cleanup deletes what tasks write there.")
	}
	isLocal := d.Unshared || d.Storage == ""
	if isLocal && !d.continued && !d.Lasting && len(p.driver.spec.EarlierRuns) > 0 {
		lines = append(lines, "This run does not see files that earlier runs or attempts have written on other "+
			"workers, because the cluster has no shared storage.")
	}
	for _, list := range []struct {
		text  string
		names []string
	}{
		{"Not taken from the project, because they were changed or deleted in the job directory", e.Diverged},
		{"Not taken from the project, because a job has written to their table or database", e.InTables},
		{"No longer in the project, but retained because a job has written to them or to their table", e.NotDeleted},
		{"Modules that were changed in the job directory are retained as", e.Renamed},
		{"Symbolic links of the project that are copies in the job directory", source.CopiedLinks()},
		{"Modification time not available, so these files have the time of their installation", e.Undated},
		{"Modification time differs from the project's (see docs/reference/python.md)", e.Redated},
		{"New or changed, but older than an earlier job here, so a job that compares times may skip them", e.Backdated},
		{"Unchanged, but modification time corrected after an upgrade, so a job that compares times may process " +
			"them again", e.Corrected},
	} {
		if len(list.names) > 0 {
			lines = append(lines, list.text+": "+firstNames(list.names))
		}
	}
	return strings.Join(lines, "\n")
}

func firstNames(names []string) string {
	const shown = 10
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}

// logOutput appends the place of a completed driver's files to its stderr log.
func (p *preparation) logOutput(d jobDir) error {
	var err error
	line := func(level, format string, args ...any) {
		err = errors.Join(err, p.appendLog(level, fmt.Sprintf(format, args...)))
	}
	if p.driver.spec.Scheduled && !d.Lasting {
		line("WARN", "The next run of this schedule will not see the files that this run has written. To share "+
			"them, update the schedule with --unset %s; see docs/user-guide/job-files.md.", appconf.JobDirKey)
	}
	host := p.commandConfig().Identity.Host
	source := shell.Quote("storage:" + d.inStorage())
	dest := "."
	if d.Lasting { // its name is often that of the project or its package, which the copy would overwrite
		dest = p.driver.spec.RunID + "/"
	}
	switch {
	case d.OfNotebooks: // a copy of all of it would include the tables
		line("INFO", "The job's files are retained in %s. To list them, run: clusterctl storage ls %s", d.Path, source)
	case d.Storage == "":
		line("WARN", "Output not retained: cleanup will delete the job's files in %s on %s, because the worker has "+
			"no storage directory that the job can use. See docs/user-guide/storage.md.", d.Path, host)
	case d.Unshared:
		line("WARN", "The job's files are retained in %s, but only on the disk of %s. To download them, run: "+
			"clusterctl storage cp -r --worker %[2]s %s %s", d.Path, host, source, dest)
	default:
		line("INFO", "The job's files are retained in %s. To download them, run: clusterctl storage cp -r %s %s",
			d.Path, source, dest)
	}
	return err
}

// appendLog appends a line in Spark's format to the stderr log of a completed driver.
func (p *preparation) appendLog(level, text string) error {
	return p.runAs.DoAsTask(func() error {
		const flags = os.O_WRONLY | os.O_APPEND | os.O_CREATE | syscall.O_NOFOLLOW
		log, _, err := openRegular(filepath.Join(p.dir, "stderr"), flags)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(log, "%s %s Firesteel: %s\n", time.Now().Format("06/01/02 15:04:05"), level, text)
		return errors.Join(err, log.Close())
	})
}
