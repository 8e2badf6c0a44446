package doctor

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/canary"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/task"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/command"
)

// canaryPoll is the interval at which the small job is looked at.
const canaryPoll = 100 * time.Millisecond

// canaryRun submits the smallest job that needs a driver and an executor, and times its steps.
type canaryRun struct {
	*doctor
	version string // of Spark; "": the newest
	limit   time.Duration
	label   string                      // that its worker must have; may be empty
	abort   func(context.Context) error // returns why waiting is useless; may be nil
	// shuffleCores is the number of cores between which the job shuffles; 0 for one executor and no shuffle.
	shuffleCores int
	// catalog is the team catalog in which the job saves a table instead, as the user member; may be empty.
	catalog, member string

	out    canaryJSON
	driver *clusterpb.DriverView
	app    *clusterpb.ShowAppReply // nil until it has registered
}

// run returns the steps of the job, and the finding.
func (r *canaryRun) run(ctx context.Context) (*canaryJSON, diagnose.Finding) {
	s := r.status
	r.out.Steps = []stepJSON{}
	found := diagnose.Finding{Check: "canary", Level: diagnose.Problem}
	if r.version == "" && r.withoutSpark() {
		return nil, r.runCommand(ctx)
	}
	leader := slices.IndexFunc(s.Masters, func(m overview.Master) bool { return m.ID == s.Leader })
	if leader < 0 || s.Masters[leader].Web == "" {
		found.Text, found.Advice = "the leader's web UI address is unknown", "try again"
		return nil, found
	}
	web := dialAddress(s.Masters[leader].Web)
	if i := slices.IndexFunc(r.forwarded, func(m *diagnose.Machine) bool { return m.Fails(web) }); i >= 0 {
		found.Level, found.Advice = diagnose.Warning, "submit your own application to test Spark"
		found.Text = fmt.Sprintf("not run: %s cannot download the job's jar from %s", r.forwarded[i].Name(), web)
		return nil, found
	}
	if err := r.submit(ctx, s.Masters[leader].Web); err != nil {
		found.Text, found.Advice = "the test job was rejected: "+output.ErrorText(err), "see the master log"
		return nil, found
	}
	r.say("running test job %s; this usually takes a few seconds (timeout %s)", r.out.Driver, r.limit)
	bounded, cancel := context.WithTimeout(ctx, r.limit)
	defer cancel()
	err := r.follow(bounded)
	r.out.State, r.out.Release = r.driver.GetState(), r.driver.GetRelease()
	switch {
	case err != nil:
		r.kill(ctx)
		found.Text = fmt.Sprintf("the test job was killed after %s: %s", r.limit, r.hangsAt(err))
		found.Advice = "clusterctl explain " + cmp.Or(r.out.App, r.out.Driver)
		if r.waitsForRoom(ctx) {
			found.Level, found.Advice = diagnose.Warning,
				"the cluster is busy: try again later, or raise --canary-timeout"
		}
	case r.driver.GetState() != "FINISHED":
		found.Text = fmt.Sprintf("the test job ended in state %s%s", r.driver.GetState(),
			output.Because(output.FirstLine(r.driver.GetException())))
		found.Advice = "clusterctl logs --stderr " + r.out.Driver
	case r.shuffleCores > 0:
		found.Level = diagnose.OK
		found.Text = fmt.Sprintf("a shuffle across %s ran in %.1f s with %s", units.Plural(r.workerCount(), "worker"),
			r.out.Steps[len(r.out.Steps)-1].Seconds, r.driver.GetRelease())
	default:
		found.Level = diagnose.OK
		found.Text = fmt.Sprintf("a driver with one executor ran in %.1f s with %s",
			r.out.Steps[len(r.out.Steps)-1].Seconds, r.driver.GetRelease())
	}
	return &r.out, found
}

// workerCount returns the number of workers that have had an executor of the job.
func (r *canaryRun) workerCount() int {
	workers := map[string]bool{}
	for _, e := range r.app.GetExecutors() {
		workers[e.GetWorkerId()] = true
	}
	return len(workers)
}

// withoutSpark reports whether the workers run native programs and nothing else.
func (r *canaryRun) withoutSpark() bool {
	for _, w := range r.workers {
		for _, release := range w.Releases {
			if !strings.HasPrefix(release, releases.DescribeLabel(releases.Tasks)) &&
				!strings.HasSuffix(release, releases.UnsupportedMark) {
				return false
			}
		}
	}
	return true
}

// runCommand runs "true" as clusterctl run would.
func (r *canaryRun) runCommand(ctx context.Context) diagnose.Finding {
	ctx, cancel := context.WithTimeout(ctx, r.limit)
	defer cancel()
	config, begin := r.cl.Config(), time.Now()
	masters := cluster.NewMasters(cluster.MastersConfig{Addresses: config.Addresses, Open: config.Open,
		Timeout: config.Timeout})
	defer masters.Close()
	c, err := task.Open(ctx, task.Config{Name: canary.Name, Source: masters, Executable: task.Clusterd,
		Cores: 1, MemoryMiB: 64, Executors: 1, Admission: cluster.Admission{Labels: strings.Fields(r.label)}})
	if err == nil {
		for _, failure := range task.Map(ctx, c, command.Function, []command.Command{{Args: []string{"true"}}}) {
			err = failure
		}
		err = cmp.Or(err, c.Close(err))
	}
	if err != nil {
		return diagnose.Finding{Check: "canary", Level: diagnose.Problem,
			Text:   "the test command failed: " + output.ErrorText(err),
			Advice: "clusterctl run -- true"}
	}
	text := fmt.Sprintf("a command ran in %.2f s", time.Since(begin).Seconds())
	if r.label == "" {
		text += "; no worker has Spark"
	}
	return diagnose.Finding{Check: "canary", Level: diagnose.OK, Text: text}
}

func (r *canaryRun) submit(ctx context.Context, webURL string) error {
	if r.catalog != "" {
		reply, err := clusterpb.NewCatalogsClient(r.cl.Once()).CheckCatalog(ctx,
			&clusterpb.CheckCatalogRequest{Name: r.catalog, SparkVersion: r.version})
		r.out.Driver, r.member = reply.GetDriverId(), reply.GetUser()
		return err
	}
	request := canary.Request(webURL, r.version)
	request.IdempotencyKey = "doctor-" + rand.Text()
	if r.label != "" {
		request.Properties[appconf.LabelsKey] = r.label
	}
	if r.shuffleCores > 0 {
		request.Args = []string{"shuffle"}
		delete(request.Properties, appconf.ExecutorCoresKey) // one executor on each worker
		// The first executor runs no task until the last one has registered, and must not be drained as idle.
		request.Properties["spark.executorEnv."+pools.KeepWorkersVariable] = "true"
		maps.Copy(request.Properties, map[string]string{
			appconf.CoresMaxKey:                                 strconv.Itoa(r.shuffleCores),
			"spark.default.parallelism":                         strconv.Itoa(r.shuffleCores),
			"spark.scheduler.minRegisteredResourcesRatio":       "1",
			"spark.scheduler.maxRegisteredResourcesWaitingTime": fmt.Sprintf("%dms", r.limit.Milliseconds()),
			"spark.locality.wait":                               "0", "spark.stage.maxConsecutiveAttempts": "1",
		})
	}
	reply, err := r.cl.Admin().SubmitDriver(ctx, request)
	r.out.Driver = reply.GetDriverId()
	return err
}

// canarySilence is the time after which users are told what the job waits for.
const canarySilence = 5 * time.Second

// follow looks at the job until its driver has ended.
func (r *canaryRun) follow(ctx context.Context) error {
	last, said := time.Now(), ""
	for steps := 0; ; {
		if err := r.look(ctx); err != nil {
			return err
		}
		if r.driver.GetEndedMs() != 0 {
			return nil
		}
		if r.abort != nil {
			if err := r.abort(ctx); err != nil {
				return err
			}
		}
		if len(r.out.Steps) > steps {
			steps, last = len(r.out.Steps), time.Now()
		} else if why := r.hangsAt(nil); time.Since(last) > canarySilence && why != said {
			said = why
			r.say("waiting: %s", why)
		}
		if !delay.For(ctx, canaryPoll) {
			return ctx.Err()
		}
	}
}

func (r *canaryRun) look(ctx context.Context) error {
	reply, err := r.cl.Admin().ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: r.out.Driver})
	if err != nil {
		return err
	}
	r.driver = reply.GetDriver()
	r.step("driver started", r.driver.GetWorkerId(), r.driver.GetStartedMs())
	if apps := r.driver.GetApps(); r.out.App == "" && len(apps) > 0 {
		r.out.App = apps[0]
	}
	if r.out.App != "" {
		if r.app, err = r.cl.Admin().ShowApp(ctx, &clusterpb.ShowAppRequest{Id: r.out.App}); err != nil {
			return err
		}
		r.step("application registered", "", r.app.GetApp().GetSubmittedMs())
		for _, e := range r.app.GetExecutors() {
			r.step("executor started", e.GetWorkerId(), e.GetLaunchedMs())
		}
		r.step("application ended", "", r.app.GetApp().GetEndedMs())
	}
	r.step("driver ended", "", r.driver.GetEndedMs())
	return nil
}

// step notes the time of a step once it is known.
func (r *canaryRun) step(name, worker string, at int64) {
	if at == 0 || slices.ContainsFunc(r.out.Steps, func(s stepJSON) bool { return s.Step == name }) {
		return
	}
	s := stepJSON{Step: name, Where: worker, Seconds: float64(at-r.driver.GetSubmittedMs()) / 1000}
	r.out.Steps = append(r.out.Steps, s)
	r.say("after %.1f s: %s", s.Seconds, name)
}

// hangsAt says which step has not come, and why if that is known.
func (r *canaryRun) hangsAt(err error) string {
	switch {
	case r.driver == nil:
		return output.ErrorText(err)
	case r.driver.GetStartedMs() == 0:
		return "its driver is pending" + output.Because(r.driver.GetWaitsFor())
	case r.app == nil:
		return "its driver is running on " + r.driver.GetWorkerId() + " but has not registered an application"
	case len(r.app.GetWaiting()) > 0:
		return "its application has no executors" + output.Because(r.app.GetWaiting()[0].GetReason())
	}
	return "its application has not completed" + output.Because(r.app.GetApp().GetMessage())
}

// waitsForRoom reports whether only busy workers hold the job up.
func (r *canaryRun) waitsForRoom(ctx context.Context) bool {
	waiting := r.app.GetWaiting()
	if r.driver.GetStartedMs() == 0 {
		s, _ := r.cl.Admin().Status(ctx, &clusterpb.ClusterStatusRequest{})
		waiting = s.GetWaiting()
	}
	return slices.ContainsFunc(waiting, func(w *clusterpb.WaitingView) bool {
		of := cmp.Or(w.GetDriverId(), w.GetAppId())
		return w.GetCause() == "WAITS_FOR_ROOM" && (of == r.out.Driver || of == r.out.App)
	})
}

// canaryKillTimeout bounds the attempt to end the job, also when the command was interrupted.
const canaryKillTimeout = 5 * time.Second

func (r *canaryRun) kill(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), canaryKillTimeout)
	defer cancel()
	if _, err := r.cl.Admin().KillDriver(ctx, &clusterpb.KillDriverRequest{Id: r.out.Driver}); err != nil {
		r.say("failed to kill %s: %s", r.out.Driver, output.ErrorText(err))
	}
}
