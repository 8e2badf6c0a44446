package schedules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/requests"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server serves clusterpb.Schedules.
type Server struct {
	clusterpb.UnimplementedSchedulesServer
	*requests.Cluster
	// Prepare checks a request as a submission would, and returns its driver.
	Prepare func(ctx context.Context, r *driverspec.Request, uploads *fsm.Uploads) (*fsm.SubmitDriver, error)
	// CheckSize returns an error if a submission exceeds a limit on its size.
	CheckSize func(fsm.Submission) error
	// CopyUploads gives the caller of the context a copy of another user's uploads. The error is a gRPC status.
	CopyUploads func(context.Context, *fsm.Uploads) error
	// Now returns the time by which runs start; nil means this master's clock.
	Now func() time.Time
}

func (a Server) now() int64 {
	if a.Now == nil {
		return time.Now().UnixMilli()
	}
	return a.Now().UnixMilli()
}

var _ clusterpb.SchedulesServer = Server{}

// scheduleRefusals has the statuses for the reason codes of fsm.
var scheduleRefusals = map[string]error{
	fsm.ScheduleNotFound: status.Error(codes.NotFound, "schedule not found: see clusterctl schedule list"),
	fsm.ScheduleExists: status.Error(codes.AlreadyExists,
		"schedule exists with another definition: use another name, or --replace (replace=true over HTTP)"),
	fsm.ScheduleChanged: status.Error(codes.FailedPrecondition, "schedule "+view.ChangedMeanwhile+": try again"),
	fsm.ScheduleLimit: status.Errorf(codes.FailedPrecondition,
		"too many schedules: the limits are %d for each user and %d for the cluster", fsm.MaxSchedulesPerUser,
		fsm.MaxSchedules),
	fsm.ScheduleOwnerRemoved: status.Error(codes.FailedPrecondition,
		"schedule belongs to a removed user: an administrator can transfer or remove it"),
	fsm.ScheduleBusy: status.Error(codes.FailedPrecondition, "schedule has runs that have not completed: pause it, "+
		"and wait for them or kill their drivers"),
	fsm.ScheduleStillRunning: status.Error(codes.FailedPrecondition, "a removed schedule of this name is still "+
		"running: wait for its driver, or kill it; see clusterctl driver list"),
	fsm.ScheduleRunLimit: status.Errorf(codes.FailedPrecondition,
		"too many requested runs: the limit is %d; wait until some have completed", fsm.MaxWaitingRuns),
	fsm.WebhookNotFound: status.Error(codes.NotFound, "webhook not found: see clusterctl webhook list"),
	fsm.WebhookInUse: status.Error(codes.FailedPrecondition,
		"webhook in use: remove it from the schedules that notify it; see clusterctl schedule list"),
	fsm.WebhookLimit: status.Errorf(codes.FailedPrecondition, "too many webhooks: the limit is %d", fsm.MaxWebhooks),
}

// change has a command about schedules committed. The error is a gRPC status.
func (a Server) change(ctx context.Context, c fsm.Command, result any) error {
	if _, err := a.Read(ctx, false); err != nil {
		return err
	}
	return a.refusal(a.Propose(ctx, c, result))
}

func (a Server) refusal(err error) error {
	if err == nil {
		return nil
	}
	if known := scheduleRefusals[requests.RefusalText(err)]; known != nil {
		return known
	}
	return a.Status(err)
}

func (a Server) find(ctx context.Context, s *fsm.State, name string) (*fsm.Schedule, error) {
	sc, ok := a.ViewsOf(ctx, s).FindSchedule(view.ScheduleKeyOf(name, requests.CallerName(ctx)))
	if !ok {
		return nil, status.Errorf(codes.NotFound, "schedule %.100q not found: see clusterctl schedule list, and "+
			"write OWNER/NAME for another user's schedule", name)
	}
	return sc, nil
}

// control returns a schedule for which the caller passes a check.
func (a Server) control(ctx context.Context, name string, check func(context.Context, *fsm.Schedule) error) (
	*fsm.Schedule, error) {
	s, err := a.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	sc, err := a.find(ctx, s, name)
	if err != nil {
		return nil, err
	}
	return sc, a.refusal(check(ctx, sc))
}

// ListSchedules implements clusterpb.SchedulesServer.
func (a Server) ListSchedules(ctx context.Context, r *clusterpb.ListSchedulesRequest) (
	*clusterpb.ListSchedulesReply, error) {
	views, err := a.Views(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return views.ListSchedules(), nil
}

// ShowSchedule implements clusterpb.SchedulesServer.
func (a Server) ShowSchedule(ctx context.Context, r *clusterpb.ShowScheduleRequest) (
	*clusterpb.ShowScheduleReply, error) {
	s, err := a.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	sc, err := a.find(ctx, s, r.GetName())
	if err != nil {
		return nil, err
	}
	return &clusterpb.ShowScheduleReply{Index: s.Index(), Schedule: a.ViewsOf(ctx, s).Schedule(sc)}, nil
}

// PutSchedules implements clusterpb.SchedulesServer.
func (a Server) PutSchedules(ctx context.Context, r *clusterpb.PutSchedulesRequest) (
	*clusterpb.PutSchedulesReply, error) {
	s, err := a.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	if len(r.GetSchedules()) > fsm.MaxSchedulesPerUser {
		return nil, scheduleRefusals[fsm.ScheduleLimit]
	}
	command := &fsm.PutSchedules{Owner: requests.CallerName(ctx), Replace: r.GetReplace()}
	for _, d := range r.GetSchedules() {
		if slices.ContainsFunc(command.Schedules, func(in fsm.NewSchedule) bool { return in.Name == d.GetName() }) {
			return nil, status.Errorf(codes.InvalidArgument, "duplicate schedule %q", d.GetName())
		}
		var stored *fsm.ScheduleSpec
		old, exists := s.Schedule(fsm.ScheduleKey{Owner: command.Owner, Name: d.GetName()})
		if exists {
			stored = old.Spec
		}
		in, err := a.admitInPlaceOf(ctx, s, d, old)
		if err == nil && exists && len(old.Runs) > 0 {
			err = checkSameDirectories(s.Format(), old, in, r.GetReplacesFile() != "")
		}
		if err == nil && r.GetStrict() {
			err = schedulefile.CheckUnambiguous(in.Spec, stored)
		}
		if errors.Is(err, driverspec.ErrUnavailable) {
			return nil, status.Error(codes.Unavailable, err.Error())
		} else if err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "schedule %.70q: %s", d.GetName(), driverspec.Explain(err))
		}
		if exists {
			in.Outstanding = outstanding(old, a.now())
		}
		if read := r.GetReplacesFile(); read != "" {
			if !exists || read != schedulefile.Format([]*fsm.Schedule{old}) {
				return nil, scheduleRefusals[fsm.ScheduleChanged]
			}
			in.Replaces = stored
		}
		command.Schedules = append(command.Schedules, in)
	}
	command.At = a.now()
	if err := s.CheckSchedules(command); err != nil {
		return nil, a.refusal(err)
	}
	reply := a.preview(ctx, s, command)
	if r.GetDryRun() || len(command.Schedules) == 0 {
		return reply, nil
	}
	replay.Expect(ctx, reply)
	return reply, a.refusal(a.Propose(ctx, command, nil))
}

// admitInPlaceOf is admit for a definition that replaces that of a schedule, or nil. Only a definition that selects a
// catalog, or stops doing so, changes which catalog the runs get.
func (a Server) admitInPlaceOf(ctx context.Context, s *fsm.State, d *clusterpb.ScheduleDefinition,
	old *fsm.Schedule) (fsm.NewSchedule, error) {
	if old != nil && old.Catalog != nil {
		ctx = jobconf.WithFixed(ctx, jobconf.FixedForRun(old, old.Catalog))
	}
	in, err := a.admit(ctx, s, d)
	if err != nil {
		return in, err
	}
	if jobconf.GetsDefault(in.Spec.Properties) {
		in.Catalog = &fsm.FixedCatalog{Name: in.Admission.Catalog}
	}
	if old != nil && old.Key.Owner == "" {
		// Without authentication anyone can update a schedule, but its lasting directory is that of this name.
		in.Admission.Principal = old.Admission.Principal
	}
	if old != nil && in.Spec.Properties[storage.CatalogProperty] == old.Admission.Catalog {
		// Its runs keep failing if that catalog has been removed.
		in.Admission.Catalog = cmp.Or(in.Admission.Catalog, old.Admission.Catalog)
	}
	return in, a.checkOmittedSiteDefaults(s, old, in)
}

// checkOmittedSiteDefaults rejects a definition that would move the tables of a schedule, which may be nil, by
// omitting config.KeySparkDefaults. An upgrade can have added that property, so the owner's file lacks it.
func (a Server) checkOmittedSiteDefaults(s *fsm.State, old *fsm.Schedule, in fsm.NewSchedule) error {
	if _, isSet := in.Spec.Properties[config.KeySparkDefaults]; isSet || old == nil {
		return nil
	}
	former, wasSet := old.Spec.Properties[config.KeySparkDefaults]
	if !wasSet {
		return nil
	}
	site := jobconf.SiteOf(s, a.Settings)
	next := &fsm.Schedule{Key: old.Key, Spec: in.Spec, Admission: in.Admission, Catalog: in.Catalog}
	before := jobconf.Resolve(s, site, jobconf.OfSchedule(old))
	after := jobconf.Resolve(s, site, jobconf.OfSchedule(next))
	if maps.Equal(before.Tables(), after.Tables()) {
		return nil
	}
	return fmt.Errorf("its runs would use other tables without %s=%s: add the properties that clusterctl schedule "+
		"export prints, or set that property explicitly", config.KeySparkDefaults, former)
}

// admit checks a definition as the submission of a run would be checked now.
func (a Server) admit(ctx context.Context, s *fsm.State, d *clusterpb.ScheduleDefinition) (
	in fsm.NewSchedule, err error) {
	spec, _, err := schedulefile.Spec(d)
	if err != nil {
		return in, err
	}
	submission.HideCredentials(spec.Properties, spec.Environment)
	for _, name := range spec.Notify {
		if _, known := s.Webhook(name); !known {
			return in, fmt.Errorf("webhook %.70q not found: see clusterctl webhook list; an administrator can add one "+
				"with clusterctl webhook set", name)
		}
	}
	if !driverspec.IsURL(spec.AppResource) {
		return in, fmt.Errorf("invalid application %.100q: use a URL, such as that of an upload", spec.AppResource)
	}
	request, err := schedulefile.Request(spec, schedulefile.In(spec.TimeZone, time.Now().UnixMilli()))
	if err != nil {
		return in, err
	}
	driver, err := a.Prepare(ctx, driverspec.FromProto(request), nil)
	if err != nil {
		return in, err
	}
	if groups := driver.Driver.Admission.Groups; spec.Group != "" && !slices.Contains(groups, spec.Group) {
		return in, fmt.Errorf("invalid group %.70q: you are not a member; see clusterctl whoami", spec.Group)
	}
	return fsm.NewSchedule{Name: d.GetName(), Spec: spec, Admission: driver.Driver.Admission,
		Uploads: driver.Driver.Uploads}, a.CheckSize(driver)
}

func (a Server) preview(ctx context.Context, s *fsm.State, c *fsm.PutSchedules) *clusterpb.PutSchedulesReply {
	reply, next := &clusterpb.PutSchedulesReply{}, s.Assume(c)
	for _, in := range c.Schedules {
		key, action := fsm.ScheduleKey{Owner: c.Owner, Name: in.Name}, "created"
		sc, _ := next.Schedule(key)
		var differences []string
		if old, exists := s.Schedule(key); exists && old.Spec.Equal(in.Spec) {
			action = "unchanged"
		} else if exists {
			action, differences = "changed", schedulefile.Differences(old.Spec, in.Spec)
			site := jobconf.SiteOf(s, a.Settings)
			before, after := dependents.NextCatalog(s, site, old).Name, dependents.NextCatalog(next, site, sc).Name
			if before != after {
				differences = append(differences, "catalog: "+cmp.Or(before, "(none)")+" -> "+cmp.Or(after, "(none)"))
			}
		}
		v := a.ViewsOf(ctx, next).Schedule(sc)
		v.Runs, v.Args, v.Warnings = nil, nil, nil
		warnings := schedulefile.Warnings(in.Spec)
		if name := strings.TrimSpace(in.Spec.Properties[storage.CatalogProperty]); name != "" {
			if _, stored := s.Catalog(name); !stored {
				warnings = append(warnings, fmt.Sprintf("team catalog %.70q is not in clusterctl catalog list: its "+
					"runs need a directory catalog of that name", name))
			}
		}
		reply.Changes = append(reply.Changes, &clusterpb.ScheduleChange{Action: action, Schedule: v,
			Warnings: warnings, Differences: differences})
	}
	return reply
}

// ExportSchedules implements clusterpb.SchedulesServer.
func (a Server) ExportSchedules(ctx context.Context, r *clusterpb.ExportSchedulesRequest) (
	*clusterpb.ExportSchedulesReply, error) {
	s, err := a.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	var selected []*fsm.Schedule
	for _, name := range slices.Compact(slices.Sorted(slices.Values(r.GetNames()))) {
		sc, err := a.control(ctx, name, access.CheckControlSchedule)
		if err != nil {
			return nil, err
		}
		selected = append(selected, sc)
	}
	for sc := range s.Schedules() {
		if len(r.GetNames()) == 0 && sc.Key.Owner == requests.CallerName(ctx) && !s.OwnerRemoved(sc) {
			selected = append(selected, sc)
		}
	}
	return &clusterpb.ExportSchedulesReply{File: schedulefile.Format(selected)}, nil
}

// PauseSchedule implements clusterpb.SchedulesServer.
func (a Server) PauseSchedule(ctx context.Context, r *clusterpb.PauseScheduleRequest) (
	*clusterpb.PauseScheduleReply, error) {
	sc, err := a.control(ctx, r.GetName(), access.CheckOperateSchedule)
	if err != nil {
		return nil, err
	}
	if r.GetResume() && a.State().OwnerRemoved(sc) {
		return nil, scheduleRefusals[fsm.ScheduleOwnerRemoved]
	}
	reply := &clusterpb.PauseScheduleReply{}
	if r.GetResume() && !sc.Paused {
		reply.Dismissed = int32(len(sc.MissingDue))
	}
	return reply, a.change(ctx, &fsm.PauseSchedule{Key: sc.Key, Paused: !r.GetResume(), At: a.now(),
		Outstanding: outstanding(sc, a.now())}, nil)
}

// outstanding returns the due time of a schedule that has passed and has not started, or 0.
func outstanding(sc *fsm.Schedule, at int64) int64 {
	times, err := schedulefile.Times(sc.Spec)
	if err != nil {
		return 0
	}
	if due := times.Next(time.UnixMilli(schedulefile.Through(sc, times))); !due.IsZero() && due.UnixMilli() < at {
		return due.UnixMilli()
	}
	return 0
}

// RunSchedule implements clusterpb.SchedulesServer.
func (a Server) RunSchedule(ctx context.Context, r *clusterpb.RunScheduleRequest) (
	*clusterpb.RunScheduleReply, error) {
	sc, err := a.control(ctx, r.GetName(), access.CheckOperateSchedule)
	if err != nil {
		return nil, err
	}
	at := a.now()
	date := strings.TrimSpace(r.GetDate())
	times, err := requestedTimes(sc.Spec, date, at)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	catalog := a.currentCatalog(a.State(), sc)
	var command fsm.Command = &fsm.RequestRun{Key: sc.Key, Due: times[0].UnixMilli(), At: at, Catalog: catalog,
		Backfill: !meansNow(date)}
	if len(times) > 1 {
		all := &fsm.RequestRuns{Key: sc.Key, At: at, Catalog: catalog, Backfill: true}
		for _, due := range times {
			all.Due = append(all.Due, due.UnixMilli())
		}
		command = all
	}
	var done fsm.RunRequested
	if err := a.change(ctx, command, &done); err != nil {
		return nil, err
	}
	if done.Due != 0 {
		times[0] = time.UnixMilli(done.Due).In(times[0].Location())
	}
	return &clusterpb.RunScheduleReply{Number: done.Number, Due: times[0].Format(time.RFC3339),
		Count: int32(len(times)), LastDue: times[len(times)-1].Format(time.RFC3339)}, nil
}

// currentCatalog returns the catalog of a run that starts now, or nil if the owner's default has yet to be decided.
func (a Server) currentCatalog(s *fsm.State, sc *fsm.Schedule) *fsm.FixedCatalog {
	if fixed := jobconf.CatalogOfSchedule(sc); fixed != nil {
		return fixed
	}
	next := jobconf.Resolve(s, jobconf.SiteOf(s, a.Settings), jobconf.OfSchedule(sc)).Catalog
	if next.Undecided || s.OwnerRemoved(sc) {
		return nil
	}
	if _, listed := s.Catalog(next.Name); !listed { // as in an admission
		return &fsm.FixedCatalog{}
	}
	return &fsm.FixedCatalog{Name: next.Name}
}

func meansNow(date string) bool { return date == "" || date == "now" }

// requestedTimes returns the times that manual runs are for: at least one, in order.
func requestedTimes(spec *fsm.ScheduleSpec, date string, at int64) ([]time.Time, error) {
	current := schedulefile.In(spec.TimeZone, at).Truncate(time.Second)
	if meansNow(date) {
		return []time.Time{current}, nil
	}
	times, err := schedulefile.Times(spec)
	if err != nil {
		return nil, err
	}
	date = strings.NewReplacer("today", current.Format(time.DateOnly),
		"yesterday", current.AddDate(0, 0, -1).Format(time.DateOnly)).Replace(date)
	all := make([]time.Time, 1)
	if from, to, isRange := strings.Cut(date, ".."); !isRange {
		all[0], err = times.At(date)
	} else if all, err = times.Between(from, to, fsm.MaxWaitingRuns); err != nil {
		err = fmt.Errorf("invalid range of dates %.40q: %w", date, err)
	}
	if err == nil && all[len(all)-1].After(current) {
		err = fmt.Errorf("invalid date %q: %s is in the future; to run now, omit the date", date,
			all[len(all)-1].Format(time.RFC3339))
	}
	return all, err
}

// RemoveSchedule implements clusterpb.SchedulesServer.
func (a Server) RemoveSchedule(ctx context.Context, r *clusterpb.RemoveScheduleRequest) (
	*clusterpb.RemoveScheduleReply, error) {
	sc, err := a.control(ctx, r.GetName(), access.CheckControlSchedule)
	if err != nil {
		return nil, err
	}
	replay.Expect(ctx, a.removed(sc))
	if err := a.change(ctx, &fsm.RemoveSchedule{Key: sc.Key}, nil); err != nil {
		return nil, err
	}
	return a.removed(sc), nil
}

// removed returns the reply to the removal of a schedule, which lists its live drivers.
func (a Server) removed(sc *fsm.Schedule) *clusterpb.RemoveScheduleReply {
	reply := &clusterpb.RemoveScheduleReply{}
	for d := range a.State().Drivers() {
		if d.Scheduled != nil && d.Scheduled.Key == sc.Key {
			reply.Drivers = append(reply.Drivers, d.ID)
		}
	}
	return reply
}
