package historyserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/master/web/proxy"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
)

const (
	// arrival is how long after an application's end a missing log is expected to appear: the driver closes
	// it after it has unregistered, and then it is uploaded.
	arrival      = 45 * time.Second
	pollInterval = 500 * time.Millisecond
	// endNotice is how long the state may take to show that a server which closed a connection has exited.
	endNotice = 3 * time.Second
	// maxClockSkewMS is by how much the masters that add a user and accept the user's work may disagree.
	maxClockSkewMS = 60_000
)

const sharedDirAdvice = "To keep the event logs of all applications, set spark.firesteel.eventLog.dir on the " +
	"masters to a directory that all hosts share (file, HDFS or S3)."

// specFor returns the plain server for an application.
func (h *History) specFor(a *fsm.App) servers.Spec {
	_, release := releases.SplitLabel(a.Release)
	return servers.Spec{
		Kind: fsm.HistoryServer, By: admission.Submitter{User: a.Owner}, System: true, Name: release,
		Version: release, Idle: h.deps.Settings.IdleTimeout,
		Properties: map[string]string{
			appconf.DriverMemoryKey:           strconv.Itoa(h.deps.Settings.MemoryMiB) + "m",
			appconf.DriverExtraJavaOptionsKey: "-XX:+ExitOnOutOfMemoryError",
			eventlog.EnabledKey:               "false",
		},
	}
}

// load returns a server that has loaded the attempt's application.
func (h *History) load(ctx context.Context, t *attempt) (servers.Server, error) {
	a := t.app
	if err := h.check(a); err != nil {
		return servers.Server{}, err
	}
	specs, load := h.specsFor(a), h.fromDirectory
	if runID, stored := eventlog.RunOf(a.EventLogDir); stored {
		if s, ok := h.deps.Servers.Find(specs[0].Key()); ok && s.Ready && h.call(ctx, s, nil, "has", keyOf(a)) == nil {
			return s, nil
		}
		file, err := h.findStored(ctx, a, runID)
		if err != nil {
			return servers.Server{}, err
		}
		load = func(ctx context.Context, s servers.Server, a *fsm.App) error { return h.fromStore(ctx, s, a, file) }
	}
	for retried := false; ; retried = true {
		s, skipped, err := h.start(ctx, t, specs)
		if err != nil {
			return s, withoutLog(err)
		}
		t.step.Store(stepRead)
		if err = load(ctx, s, a); err == nil || errors.As(err, new(proxy.NoEventLog)) {
			return s, err
		}
		if r, ok := errors.AsType[rejection](err); ok {
			return s, fmt.Errorf("the History Server could not read the event log in %s: %w%s%s", sourceOf(a), err,
				remedyFor(r), skipped)
		}
		end := h.endOf(ctx, s)
		switch {
		case end == nil:
			return s, fmt.Errorf("the event log was not loaded into the History Server %s: %w", s.ID, err)
		case end.Withdrawn.OfIdleServer() && retried:
			return s, withoutLog(end)
		case end.State != fsm.DriverFinished && !end.Withdrawn.OfIdleServer() || retried: // else it was idle
			return s, fmt.Errorf("%w. If it ran out of memory (exit code 3), raise spark.firesteel.history.memory",
				withoutLog(end))
		}
	}
}

// start returns the first of the servers that starts. skipped is a sentence about an earlier one that has failed.
// A server that has found no capacity is not skipped.
func (h *History) start(ctx context.Context, t *attempt, specs []servers.Spec) (
	s servers.Server, skipped string, err error,
) {
	for i := range specs {
		t.spec.Store(&specs[i])
		t.step.Store(stepStart)
		s, err = h.deps.Servers.Ensure(ctx, specs[i])
		end, ended := errors.AsType[*servers.EndedError](err)
		if fsm.RefusalCode(err) != fsm.CodeInvalid && (!ended || end.State == fsm.DriverKilled) {
			break
		}
		skipped = fmt.Sprintf(". A server with the application's own settings did not start: %v", withoutLog(err))
	}
	return s, skipped, err
}

// check returns why an application cannot be shown, as far as its record tells.
func (h *History) check(a *fsm.App) error {
	u, managed := h.deps.State().User(a.Owner)
	switch {
	case a.Workload() == fsm.WorkloadTasks:
		return proxy.NoEventLog("Only Spark applications have a Spark UI.")
	case a.EventLogDir == "" && a.DriverID != "":
		return proxy.NoEventLog("Its driver ran with spark.eventLog.enabled=false, or on a worker that keeps no " +
			"event logs (spark.firesteel.worker.eventLog.maxSize=0, or a stock Spark Worker). " + h.advice())
	case a.EventLogDir == "":
		return proxy.NoEventLog("Its driver ran in client mode without spark.eventLog.enabled=true. " + h.advice())
	case a.SecretGeneration > 0 && (!managed || u.Created > a.Submitted+maxClockSkewMS),
		managed && !u.Owns(a.SecretGeneration, a.Submitted):
		return fmt.Errorf("its owner %s was removed, and a History Server runs only under the owner's account",
			a.Owner)
	}
	return nil
}

// advice returns what keeps the event log of the next application.
func (h *History) advice() string {
	if dir := h.deps.Settings.EventLogDir; dir != "" {
		return "Set spark.eventLog.enabled=true and spark.eventLog.dir=" + dir + ", as clusterctl env does."
	}
	return sharedDirAdvice + " Clients then use it through clusterctl env."
}

// findStored returns the log that the application's worker has uploaded.
func (h *History) findStored(ctx context.Context, a *fsm.App, runID string) (*clusterpb.StoredFile, error) {
	for {
		file, ok := h.deps.Store.EventLog(ctx, eventlog.StoredName(runID, eventlog.BaseName(a.ID)))
		if ok && h.belongsTo(a, file, runID) {
			return file, nil
		}
		if !mayArrive(ctx, a) {
			return nil, proxy.NoEventLog("The masters do not have it. Its worker was lost or has not uploaded it " +
				"yet, or it was evicted to stay within spark.firesteel.eventLog.maxSize. " + sharedDirAdvice)
		}
	}
}

// belongsTo reports whether a stored log is from a driver of the application's owner. An application can
// claim any directory, and with spark.master.useAppNameAsAppId.enabled any ID. The log's label is only a
// name, so it proves nothing if a removed user had that name too.
func (h *History) belongsTo(a *fsm.App, file *clusterpb.StoredFile, runID string) bool {
	s := h.deps.State()
	u, managed := s.UserRecord(a.Owner)
	if owner, known := file.GetLabels()[eventlog.OwnerLabel]; known && !(managed && u.Readded) {
		return owner == a.Owner && a.DriverID != ""
	}
	d, ok := s.Driver(runID)
	if !ok {
		d, ok = s.CompletedDriver(runID)
	}
	return ok && d.Owner == a.Owner && d.ID == a.DriverID
}

// mayArrive reports, after a pause, whether to look for a missing log again.
func mayArrive(ctx context.Context, a *fsm.App) bool {
	return time.Since(time.UnixMilli(a.Ended)) < arrival && delay.For(ctx, pollInterval)
}

func (h *History) fromStore(ctx context.Context, s servers.Server, a *fsm.App, file *clusterpb.StoredFile) error {
	send := func(w io.Writer) error { return h.deps.Store.ReadEventLog(ctx, file.GetName(), w) }
	return h.call(ctx, s, send, "put", keyOf(a), a.ID, eventlog.BaseName(a.ID), fmt.Sprint(file.GetSize()))
}

func (h *History) fromDirectory(ctx context.Context, s servers.Server, a *fsm.App) error {
	open := append([]string{"open", keyOf(a), a.ID, eventlog.BaseName(a.ID), a.EventLogDir}, h.logOwners(a)...)
	for {
		err := h.call(ctx, s, nil, open...)
		if err == nil {
			return nil
		}
		if (errors.Is(err, errMissing) || isRenamed(err)) && mayArrive(ctx, a) {
			continue
		}
		if errors.Is(err, errMissing) {
			return proxy.NoEventLog(fmt.Sprintf("The History Server (driver %s) did not find it in %s. It was "+
				"deleted, or that directory is not shared with the workers. %s", s.ID, sourceOf(a), h.advice()))
		}
		return err
	}
}

// logOwners returns the accounts, besides the server's, that may own an application's log. A client-mode
// driver writes as the account that it has reported; a false report harms only its own owner's server.
// On HDFS, a driver can also write as its owner's Kerberos principal.
func (h *History) logOwners(a *fsm.App) []string {
	owners := []string{a.User}
	if u, err := url.Parse(a.EventLogDir); err == nil && u.Scheme != "" && u.Scheme != "file" {
		owners = append(owners, a.Owner)
	}
	owners = slices.DeleteFunc(owners, func(name string) bool { return name == "" || name == "*" })
	return append(owners, config.SplitList(h.deps.Settings.TrustedOwners)...)
}

// endOf returns how a server has ended; nil if it is still running.
func (h *History) endOf(ctx context.Context, s servers.Server) (end *servers.EndedError) {
	ctx, cancel := context.WithTimeout(ctx, endNotice)
	defer cancel()
	errors.As(h.deps.Servers.Ended(ctx, s), &end)
	return end
}

// withoutLog removes the quotation of a server's log from an error. The log can mention other applications,
// which the reader of this one may not see.
func withoutLog(err error) error {
	var end *servers.EndedError
	if !errors.As(err, &end) {
		return err
	}
	bare := *end
	bare.LogTail = ""
	return &bare
}

// sourceOf describes where the log of an application is.
func sourceOf(a *fsm.App) string {
	if _, stored := eventlog.RunOf(a.EventLogDir); stored {
		return "the masters' file store"
	}
	if u, err := url.Parse(a.EventLogDir); err == nil {
		return u.Redacted()
	}
	return a.EventLogDir
}
