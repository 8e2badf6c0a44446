package bench

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// Goals as ratios to stock Spark.
const (
	startAppGoal      = 0.6
	startExecutorGoal = 0.55
	startLongGoal     = 1.02 // not slower, within the noise of a few runs
)

// startLibrariesGoal is a ratio to a Spark home without library sets.
const startLibrariesGoal = 1.1

const (
	smallRows = "10000"
	longRows  = "400000000"
)

// Neither application is the workers' training application.
var (
	//go:embed starts_app.py
	startsPython []byte
	//go:embed StartsApp.java
	startsJava []byte
)

var (
	archiveBuilt = regexp.MustCompile(`class data archive (ready|not built)`)
	queryTime    = regexp.MustCompile(`QUERY_MS (\d+)`)
)

func startRows() []Row {
	return []Row{
		{
			Name:  "start-app",
			Title: "small applications in cluster and client mode: submission -> exit, executor launch -> registration",
			Goal:  fmt.Sprintf("<= %vx and <= %vx of stock Spark", startAppGoal, startExecutorGoal),
			Limit: 20 * time.Minute, Run: startAppRow,
		},
		{
			Name: "start-long", Title: "a long query in cluster mode, with a class data archive",
			Goal: "not slower than stock Spark", Limit: 20 * time.Minute, Run: startLongRow,
		},
		{
			Name: "start-libraries", Title: "the small PySpark application with the S3, Delta Lake and PostgreSQL sets",
			Goal:  fmt.Sprintf("<= %vx of a Spark home without sets", startLibrariesGoal),
			Limit: 30 * time.Minute, Run: startLibrariesRow,
		},
	}
}

// startSide is a cluster that runs the applications.
type startSide struct {
	name, rest, url string
	run             *proc.Run
	stock           bool
}

// startTimes are the measurements of one application on one side.
type startTimes struct{ total, executor, query Samples }

// startBench has a Firesteel cluster whose archive is built, and a stock one unless it is left out.
type startBench struct {
	*Bench
	cluster     *cluster.Cluster
	sides       []startSide // Firesteel first
	script, jar string
	javaOptions string
}

func startAppRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withStartBench(ctx, func(s *startBench) error {
		var executors [2]Samples
		for _, app := range []struct {
			name       string
			submission func(startSide) client.Submission
		}{{"PySpark", s.python}, {"Java", s.java(smallRows)}} {
			t, err := s.measure(ctx, app.submission, b.Jobs)
			if err != nil {
				return err
			}
			lines = append(lines, s.compare(app.name+", submission -> exit", t[0].total, t[1].total, startAppGoal)...)
			executors = [2]Samples{append(executors[0], t[0].executor...), append(executors[1], t[1].executor...)}
		}
		lines = append(lines, s.compare("executor launch -> registration", executors[0], executors[1],
			startExecutorGoal)...)
		t, err := s.measureClientMode(ctx, b.Jobs)
		if err == nil {
			lines = append(lines, s.compare("PySpark in client mode, spark-submit -> exit", t[0], t[1],
				startAppGoal)...)
		}
		return err
	})
	return lines, err
}

// measureClientMode runs the PySpark application with spark-submit on the sides in turn, on Firesteel after
// clusterctl env.
func (s *startBench) measureClientMode(ctx context.Context, rounds int) (times [2]Samples, err error) {
	prepared, err := s.clusterctlEnv(ctx, s.cluster)
	if err != nil {
		return times, err
	}
	for range rounds {
		for i, side := range s.sides {
			env := prepared
			if i > 0 {
				if env, err = spark.Environment(side.run.Dir); err != nil {
					return times, err
				}
				env = append(env, s.Release.Env()...)
			}
			began := time.Now()
			p, err := side.run.Start(proc.Config{Name: "client-mode", Env: env,
				Path: filepath.Join(s.Release.Home, "bin", "spark-submit"),
				Args: []string{"--master", side.url, "--conf", "spark.cores.max=2", "--conf",
					"spark.driver.host=127.0.0.1", "--conf", "spark.sql.warehouse.dir=" + side.run.Dir, s.script}})
			if err != nil {
				return times, err
			}
			if code, err := p.Wait(ctx); err != nil || code != 0 {
				return times, errors.Join(fmt.Errorf("%s: exit code %d:\n%s", side.name, code, p.Tail(20)), err)
			}
			if lines := p.Find(withoutArchive); len(lines) > 0 {
				return times, errors.New(lines[0].Text)
			}
			times[i] = append(times[i], time.Since(began))
			s.Say("    %s, client mode: %s ms", side.name, millis(time.Since(began)))
		}
	}
	return times, nil
}

func startLongRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withStartBench(ctx, func(s *startBench) error {
		t, err := s.measure(ctx, s.java(longRows), b.Jobs)
		lines = s.compare("long query, without the start of the driver", t[0].query, t[1].query, startLongGoal)
		return err
	})
	return lines, err
}

// startLibrariesRow alternates between two Firesteel clusters. It needs scripts/setup --storage.
func startLibrariesRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	plain, extended := *b, *b
	plain.Original, extended.Original = false, false
	if failures := scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
		extended.Release = libraryhome.With(t, b.Release, "s3", "delta", "postgresql")
	}); len(failures) > 0 {
		return nil, errors.Join(failures...)
	}
	err = plain.withStartBench(ctx, func(without *startBench) error {
		return extended.withStartBench(ctx, func(s *startBench) error {
			s.sides = append(s.sides, without.sides...)
			s.sides[0].name, s.sides[1].name = "with the sets", "without sets"
			t, err := s.measure(ctx, s.python, b.Jobs)
			if err == nil {
				lines = []Line{t[0].total.Line(s.sides[0].name, Bounds{}), t[1].total.Line(s.sides[1].name, Bounds{}),
					Most("ratio of medians", "ratio", "x", ms(t[0].total.Median())/ms(t[1].total.Median()),
						startLibrariesGoal, b.Jobs)}
			}
			return err
		})
	})
	return lines, err
}

// cachedClassData returns the properties of workers whose class data archives are built once for all runs.
func cachedClassData() (map[string]string, error) {
	cache, err := spark.CacheDir()
	return map[string]string{
		"spark.firesteel.worker.classData.enabled": "true",
		"spark.firesteel.worker.classData.dir":     filepath.Join(cache, "class-data"),
	}, err
}

func (b *Bench) withStartBench(ctx context.Context, f func(*startBench) error) error {
	properties, err := cachedClassData()
	if err != nil {
		return err
	}
	cfg := cluster.Config{Workers: 1, Cores: 3, Homes: []spark.Release{b.Release}, Properties: properties}
	return b.withCluster(ctx, cfg, func(c *cluster.Cluster) error {
		s := &startBench{Bench: b, cluster: c,
			sides: []startSide{{name: ours, rest: c.Masters[0].REST(), url: c.URL(), run: c.Run}}}
		if err := s.writeApplications(ctx, c.Run.Dir); err != nil {
			return err
		}
		if err := s.awaitArchive(ctx, c); err != nil {
			return err
		}
		if !b.Original {
			return f(s)
		}
		return b.withOriginal(ctx, original.Config{Workers: 1, Cores: 3, REST: true}, func(o *original.Cluster) error {
			stock := startSide{name: b.Release.String(), rest: o.Master.REST(), url: o.URL(), run: o.Run, stock: true}
			s.sides = append(s.sides, stock)
			if _, err := s.run(ctx, stock, s.java(smallRows)(stock), &startTimes{}); err != nil { // warm-up
				return err
			}
			return f(s)
		})
	})
}

func (s *startBench) writeApplications(ctx context.Context, dir string) error {
	s.script, s.jar = filepath.Join(dir, "starts_app.py"), filepath.Join(dir, "starts-app.jar")
	source, classes := filepath.Join(dir, "StartsApp.java"), filepath.Join(dir, "classes")
	if s.Release.Major() == 3 { // its stock Master gives a driver none of the options that Java 17 needs
		home, err := releases.InspectHome(s.Release.Home)
		if err != nil {
			return err
		}
		s.javaOptions = strings.Join(home.ModuleOptions, " ")
	}
	if err := errors.Join(os.WriteFile(s.script, startsPython, 0o644),
		os.WriteFile(source, startsJava, 0o644)); err != nil {
		return err
	}
	if err := spark.Compile(ctx, s.Release, classes, source); err != nil {
		return err
	}
	return spark.Pack(classes, s.jar)
}

// awaitArchive runs an application as a warm-up, and waits for the build that it may have caused.
func (s *startBench) awaitArchive(ctx context.Context, c *cluster.Cluster) error {
	log, err := s.run(ctx, s.sides[0], s.java(smallRows)(s.sides[0]), &startTimes{})
	if err != nil || usesArchive(log) {
		return err
	}
	return s.awaitWorkerArchive(ctx, c)
}

func (b *Bench) awaitWorkerArchive(ctx context.Context, c *cluster.Cluster) error {
	b.Say("    waiting for the worker to build its class data archive")
	line, err := c.Workers[0].Process().WaitFor(ctx, archiveBuilt)
	if err == nil && line.Match[1] != "ready" {
		err = errors.New(line.Text)
	}
	return err
}

func usesArchive(driverLog string) bool { return strings.Contains(driverLog, "-XX:SharedArchiveFile") }

func (s *startBench) submission(side startSide, resource, class string, args ...string) client.Submission {
	return client.Submission{Version: s.Release.Version, Resource: "file://" + resource, MainClass: class, Args: args,
		Properties: map[string]string{
			"spark.master": side.url, "spark.cores.max": "2", "spark.driver.extraJavaOptions": s.javaOptions,
		}}
}

// python names the master and the script itself, because a stock Master would run it in local mode.
func (s *startBench) python(side startSide) client.Submission {
	return s.submission(side, s.script, "org.apache.spark.deploy.SparkSubmit", "--master", side.url, "--deploy-mode",
		"client", s.script)
}

func (s *startBench) java(rows string) func(startSide) client.Submission {
	return func(side startSide) client.Submission { return s.submission(side, s.jar, "StartsApp", rows) }
}

// measure runs an application on the sides in turn, so that other load on the machine affects both.
func (s *startBench) measure(ctx context.Context, app func(startSide) client.Submission,
	rounds int) (times [2]startTimes, err error) {
	for range rounds {
		for i, side := range s.sides {
			log, err := s.run(ctx, side, app(side), &times[i])
			if err != nil {
				return times, err
			}
			if usesArchive(log) == side.stock {
				return times, fmt.Errorf("%s: only Firesteel's drivers must have an archive:\n%.2000s", side.name, log)
			}
			s.Say("    %s: %s ms", side.name, millis(times[i].total[len(times[i].total)-1]))
		}
	}
	return times, nil
}

// run runs one application, adds its measurements, and returns its driver's log.
func (s *startBench) run(ctx context.Context, side startSide, d client.Submission, into *startTimes) (string, error) {
	began := time.Now()
	id, err := client.Submit(ctx, side.rest, d, "")
	if err != nil {
		return "", err
	}
	end, err := awaitDriverEnd(ctx, side.rest, id)
	took := time.Since(began)
	if err != nil {
		return "", err
	}
	files, _ := filepath.Glob(filepath.Join(side.run.Dir, "work", "*", id, "stderr")) // the pattern is valid
	if end.DriverState != "FINISHED" || len(files) != 1 {
		return "", fmt.Errorf("%s: driver %s is %s, with the logs %v", side.name, id, end.DriverState, files)
	}
	raw, err := os.ReadFile(files[0])
	log := string(raw)
	added, errAdded := loggedAt(log, spark.ExecutorAdded)
	registered, errRegistered := loggedAt(log, spark.ExecutorRegistered)
	if err := errors.Join(err, errAdded, errRegistered); err != nil {
		return "", fmt.Errorf("%s: %w", files[0], err)
	}
	into.total, into.executor = append(into.total, took), append(into.executor, registered.Sub(added))
	if m := queryTime.FindStringSubmatch(log); m != nil {
		query, _ := time.ParseDuration(m[1] + "ms") // digits
		into.query = append(into.query, query)
	}
	return log, nil
}

// awaitDriverEnd polls seldom and on one connection, so that the stock Master's JVM uses little CPU for it.
func awaitDriverEnd(ctx context.Context, rest, id string) (client.SubmissionResponse, error) {
	c := client.NewRESTClient(rest, false)
	defer c.Close()
	for {
		status, err := c.DriverStatus(ctx, id)
		if err != nil || client.InState("FINISHED", "FAILED", "KILLED", "ERROR")(status) == nil {
			return status, err
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return status, err
		}
	}
}

// loggedAt returns the time of the first line of a driver's log that matches.
func loggedAt(log string, re *regexp.Regexp) (time.Time, error) {
	const layout = "2006-01-02 15:04:05.000"
	for line := range strings.Lines(log) {
		if len(line) > len(layout) && re.MatchString(line) {
			return time.Parse(layout, line[:len(layout)])
		}
	}
	return time.Time{}, fmt.Errorf("no line matches %s", re)
}

// compare returns the lines of both sides, and the ratio of their medians.
func (s *startBench) compare(what string, firesteel, stock Samples, goal float64) []Line {
	lines := []Line{firesteel.Line(ours+", "+what, Bounds{})}
	if len(firesteel) == 0 || len(stock) == 0 {
		return lines
	}
	return append(lines, stock.Line(s.Release.String()+", "+what, Bounds{}),
		Most(what+", ratio of medians", "ratio", "x", ms(firesteel.Median())/ms(stock.Median()), goal, len(firesteel)))
}
