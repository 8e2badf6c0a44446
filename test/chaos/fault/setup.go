package fault

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/traffic"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// programs are the paths of the programs of one version, and of their source tree; "" is the current one.
type programs struct{ clusterd, clusterctl, source string }

func (s *scenario) programsOf(commit string) programs {
	return programs{clusterd: released.Program(s.t, commit, "./cmd/clusterd"),
		clusterctl: released.Program(s.t, commit, "./cmd/clusterctl"), source: released.Source(s.t, commit)}
}

// build returns the programs under test.
func (s *scenario) build(ctx context.Context) (p programs, err error) {
	if s.Commit != "" {
		return s.programsOf(s.Commit), nil
	}
	dir, err := os.MkdirTemp("", "firesteel-bin-")
	if err != nil {
		return p, err
	}
	s.t.Cleanup(func() { os.RemoveAll(dir) })
	if p.clusterctl, err = cluster.BuildControl(ctx, dir); err != nil {
		return p, err
	}
	switch {
	case s.Binary != "":
		p.clusterd, err = filepath.Abs(s.Binary)
	case s.Race:
		p.clusterd, err = cluster.BuildProgram(ctx, dir, "./cmd/clusterd", "-race")
	default:
		p.clusterd, err = cluster.Build(ctx, dir)
	}
	return p, err
}

// properties returns the settings that differ from the reference deployment. The checks need every
// driver's final state, leases must end within a fault, and simulated workers have no certificates.
// The private view, which the package of eb437bdf enables, would hide the run's directory.
func (s *scenario) properties() string {
	return fmt.Sprintf(`spark.deploy.retainedApplications %d
spark.deploy.retainedDrivers 10000
spark.firesteel.worker.driverLease %v
spark.worker.driverTerminateTimeout %v
spark.firesteel.authenticate.sparkWorkers %t
spark.firesteel.worker.privateView false
`, retainedApps, driverLease, driverTerminateTimeout, !s.ManagedUsers)
}

// earlyReplacement returns the setting without which a job waits for a silent worker for longer than the liveness
// check does. The releases up to 0.6.0 replace executors early by default, and most of them reject the setting.
func (s *scenario) earlyReplacement() string {
	if s.Commit != "" {
		return ""
	}
	return "spark.firesteel.worker.replaceAfter 3s\n"
}

// withoutSpares returns the setting that disables automatic spares, if the manual of p has it.
// Earlier versions reject that setting.
func (s *scenario) withoutSpares(p programs) string {
	const key = "spark.firesteel.connect.autoWarm.max"
	if p.source != "" {
		settings, err := os.ReadFile(filepath.Join(p.source, "docs", "reference", "settings.md"))
		if err != nil || !strings.Contains(string(settings), key) {
			return ""
		}
	}
	return key + " 0\n"
}

// queueFile has no preemption, so that only a fault or an application can end an executor.
const queueFile = `queues:
  - {name: etl, users: [ana], guaranteed: 20%, max: 100%, preemptible: false}
  - {name: default, max: 100%, preemptible: false}
`

func (s *scenario) start(ctx context.Context) (err error) {
	if s.Network == On {
		if err := netns.Available(); err != nil {
			return err
		}
	}
	s.say("building the programs")
	if s.tested, err = s.build(ctx); err != nil {
		return err
	}
	first := s.tested
	if s.Upgrade {
		first = s.programsOf(released.Latest())
	}
	s.site = gray.On(s.t, reference.Start(s.t, reference.Config{Releases: s.Releases, Cores: realWorkerCores,
		Clusterd: first.clusterd, Clusterctl: first.clusterctl, Source: first.source,
		Properties: s.properties() + s.withoutSpares(first) + s.earlyReplacement(), Loopback: s.Network == Off,
		TokensOnly: !s.ManagedUsers}))
	s.cluster, s.run, s.net = s.site.Cluster, s.site.Run, s.site.Net()
	s.t.Cleanup(s.finish) // before the deployment decides whether to keep its logs
	s.site.Admin.Write("queues.yaml", queueFile)
	s.site.Admin.Output("clusterctl queues apply queues.yaml")
	if s.faults = newSchedule(s.Seed, s.possible()); len(s.faults.weighted) == 0 {
		return errors.New("none of the given faults is possible here")
	}
	for _, k := range s.Config.Faults {
		if !slices.Contains(s.possible(), k) {
			s.say("not injected, because this host or configuration does not allow it: %s", k)
		}
	}
	if slices.Contains(s.possible(), WrongDate) {
		s.say("building a clusterd with a wrong date")
		s.site.PrepareWrongDate(s.tested.source)
	}
	s.say("the reference deployment is running in %s; seed %d, faults %v", s.run.Dir, s.Seed, s.possible())
	return nil
}

// possible returns the given kinds of faults that can be injected here.
func (s *scenario) possible() []Kind {
	return slices.DeleteFunc(slices.Clone(s.Config.Faults), func(k Kind) bool {
		if !s.ManagedUsers && (k == CutFromWorkers || k == FirewallWorkers) {
			return true // beside the simulated workers, the real ones are a minority
		}
		_, err := os.Stat(kinds[k].device)
		return kinds[k].network && s.net == nil || kinds[k].jobs && !s.Jobs || kinds[k].device != "" && err != nil
	})
}

// simulatedTable returns the class table of Spark 3.5 for Scala 2.13. No pyspark 3.5 has that
// build, so simulated applications get no executors on real workers, and real jobs none on
// simulated ones.
func simulatedTable() (*releases.Table, error) {
	for _, t := range releases.Tables() {
		if t.Scala() == "2.13" {
			return t, nil
		}
	}
	return nil, errors.New("no class table of a Spark build that the real workers do not have")
}

func (s *scenario) startTraffic(ctx context.Context) (err error) {
	s.observer = startObserver(ctx, s.cluster)
	t := traffic.Target{Cluster: s.cluster, Host: s.site.TestIP(), Recorder: s.recorder, Problem: s.problem,
		Seed: s.Seed, Auth: s.site.SparkAuth(), RESTServers: s.site.RESTServers(s.site.Bob.Token), StartJob: s.startJob}
	if !s.ManagedUsers { // a driver that is submitted with the cluster's secret has no owner who could kill it
		t.RESTServers = s.site.RESTServers(s.site.Secrets.Admin)
	}
	s.configureSpark()
	var jobs []spark.Release
	if s.Jobs {
		jobs = s.Releases
	}
	if s.jobs, err = traffic.StartJobs(t, s.run, jobs...); err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	if err := errors.Join(s.startConnect(starting), s.jobs.WaitRound(starting)); err != nil {
		return err
	}
	if err := s.startSimulation(ctx, t); err != nil {
		return err
	}
	s.readers = traffic.StartReaders(ctx, t)
	if s.submissions, err = traffic.StartSubmissions(ctx, t, s.run.Dir, s.Releases[len(s.Releases)-1]); err != nil {
		return err
	}
	s.startProbes(ctx)
	s.say("%d simulated workers, %d real jobs, cluster-mode drivers, uploads and a pool", len(s.workers),
		s.jobs.Running())
	return nil
}

// configureSpark writes ana's cluster.sh, which sets up Spark even while the masters are down.
func (s *scenario) configureSpark() {
	if s.ManagedUsers {
		s.site.Ana.Output("clusterctl env >cluster.sh")
		return
	}
	defaults, err := os.ReadFile(filepath.Join(s.site.DataDir(s.site.Masters[0]), "security", "spark-defaults.conf"))
	scope.Must(s.t, err)
	s.site.Ana.Write("conf/spark-defaults.conf", string(defaults))
	s.site.Ana.Write("cluster.sh", "export SPARK_CONF_DIR=$HOME/conf\n")
}

// startJob starts a real job as ana, on the login host.
func (s *scenario) startJob(c spark.JobConfig) (*spark.Job, error) {
	return spark.StartRemote(s.run, c, s.site.TestIP(), func(command []string) (*proc.Process, error) {
		return s.site.Ana.Start(c.Release, "source cluster.sh; exec "+reference.Quote(command...))
	})
}

// startSimulation starts the simulated applications, and their workers.
func (s *scenario) startSimulation(ctx context.Context, t traffic.Target) (err error) {
	if s.ManagedUsers {
		s.drivers, err = traffic.StartDriversOnRealWorkers(ctx, t, s.Releases[len(s.Releases)-1], s.Rate)
		return err
	}
	table, err := simulatedTable()
	if err != nil {
		return err
	}
	for i := range simulatedWorkers {
		w, err := traffic.StartSimulatedWorker(ctx, t, table, i, simulatedCores)
		if err != nil {
			return err
		}
		s.workers = append(s.workers, w)
	}
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := s.awaitMembers(starting); err != nil {
		return err
	}
	s.drivers = traffic.StartDrivers(ctx, t, table, s.Rate)
	return nil
}

// awaitMembers waits until all masters and static workers are alive, and the pool has no worker.
func (s *scenario) awaitMembers(ctx context.Context) error {
	_, err := s.cluster.WaitCluster(ctx, len(s.cluster.Masters), len(s.cluster.Workers)+len(s.workers))
	return err
}
