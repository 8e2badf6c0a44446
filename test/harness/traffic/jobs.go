package traffic

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/harness/check"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Jobs are real Spark jobs that run until they are stopped. A job whose driver is killed is
// replaced.
type Jobs struct {
	Target
	run *proc.Run

	mu      sync.Mutex
	running []*spark.Job
	killed  []*spark.Job
	started int
}

// StartJobs starts one job of each release.
func StartJobs(t Target, run *proc.Run, all ...spark.Release) (*Jobs, error) {
	j := &Jobs{Target: t, run: run}
	if j.StartJob == nil {
		j.StartJob = j.startHere
	}
	for _, r := range all {
		if err := j.start(r); err != nil {
			return j, err
		}
	}
	return j, nil
}

// conf makes a job tolerate faults for as long as a run may take, and notice a lost executor while
// it lasts.
func (j *Jobs) conf() map[string]string {
	return map[string]string{
		"spark.cores.max":                             "2",
		"spark.executor.cores":                        "1",
		"spark.task.maxFailures":                      "1000",
		"spark.stage.maxConsecutiveAttempts":          "1000",
		"spark.executor.memory":                       "512m",
		"spark.network.timeout":                       "60s",
		"spark.network.timeoutInterval":               "10s",
		"spark.executor.heartbeatInterval":            "5s",
		"spark.shuffle.io.maxRetries":                 "1",
		"spark.shuffle.io.retryWait":                  "1s",
		"spark.rpc.askTimeout":                        "20s",
		"spark.shuffle.io.connectionTimeout":          "10s",
		"spark.files.fetchTimeout":                    "10s",
		"spark.scheduler.minRegisteredResourcesRatio": "0",
	}
}

func (j *Jobs) startHere(c spark.JobConfig) (*spark.Job, error) {
	c.Conf["spark.driver.host"], c.Conf["spark.driver.bindAddress"] = j.Host, j.Host
	return spark.Start(j.run, c)
}

func (j *Jobs) start(r spark.Release) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.started++
	job, err := j.StartJob(spark.JobConfig{
		Release: r, Program: "rounds", Args: []string{"until"}, Name: fmt.Sprintf("job-%d-%s", j.started, r.Version),
		Master: j.Cluster.URL(), Conf: j.conf(),
	})
	if err != nil {
		return err
	}
	j.Recorder.Register(job.Name)
	j.running = append(j.running, job)
	return nil
}

// Running returns how many jobs run.
func (j *Jobs) Running() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.running)
}

// WaitRound waits until every job has completed a round.
func (j *Jobs) WaitRound(ctx context.Context) error {
	for _, job := range j.running {
		if _, err := job.WaitFor(ctx, spark.Round); err != nil {
			return err
		}
	}
	return nil
}

// KillDriver kills the driver of one job by SIGKILL, starts another job of its release, and returns
// the name of the first. It reports false if no job runs.
func (j *Jobs) KillDriver(pick int) (name string, ok bool, err error) {
	j.mu.Lock()
	if len(j.running) == 0 {
		j.mu.Unlock()
		return "", false, nil
	}
	i := pick % len(j.running)
	job := j.running[i]
	j.running = slices.Delete(slices.Clone(j.running), i, i+1)
	j.killed = append(j.killed, job)
	j.mu.Unlock()
	j.Recorder.Disconnect(job.Name)
	if err := job.KillHard(); err != nil {
		return job.Name, true, err
	}
	return job.Name, true, j.start(job.Release)
}

// Finish tells the jobs to end, waits for their results, and returns how many rounds they
// completed.
func (j *Jobs) Finish(ctx context.Context) (rounds int, err error) {
	for _, job := range j.running {
		j.Recorder.Unregister(job.Name)
		j.Recorder.Disconnect(job.Name)
		job.Tell("stop")
	}
	var errs []error
	for _, job := range j.running {
		line, err := job.WaitResult(ctx)
		errs = append(errs, err)
		if m := roundsLine.FindStringSubmatch(line.Text); m != nil {
			rounds += number(m[1])
		}
	}
	return rounds, errors.Join(errs...)
}

// Close removes what the jobs need on this machine, and ends those that run.
func (j *Jobs) Close() error {
	var errs []error
	for _, job := range slices.Concat(j.running, j.killed) {
		errs = append(errs, job.Close())
	}
	return errors.Join(errs...)
}

// The lines of logs that RecordLogs reads.
var (
	roundsLine  = regexp.MustCompile(`rounds=(\d+)`)
	startedLine = regexp.MustCompile(`msg="executor started" app=(\S+) executor=(\d+)`)
	updatedLine = regexp.MustCompile(`Executor updated: (\S+)/(\d+) is now ([A-Z]+)`)
	addedLine   = regexp.MustCompile(`Executor added: (\S+)/(\d+) on (\S+) \(`)
)

// number parses digits.
func number(s string) int { n, _ := strconv.Atoi(s); return n }

// logDelay is how long after a line is written it may be read, on a busy machine.
const logDelay = 20 * time.Second

// RecordLogs records what the logs of the real workers and drivers say, and returns how many
// executors were started.
func (j *Jobs) RecordLogs() (launched int) {
	r := j.Recorder
	written := func(read time.Time) check.Interval {
		to := r.At(read)
		return check.Interval{From: max(0, to-check.Time(logDelay)), To: to}
	}
	for _, job := range slices.Concat(j.running, j.killed) {
		for _, l := range job.Find(spark.Connected) {
			r.AnsweredAt(job.Name, l.Match[1], r.At(l.At))
		}
		for _, l := range job.Find(addedLine) {
			r.ExecutorAdded(l.Match[1], number(l.Match[2]), l.Match[3], written(l.At))
		}
		for _, l := range job.Find(updatedLine) {
			if l.Match[3] == "RUNNING" {
				r.ExecutorRunning(l.Match[1], number(l.Match[2]), written(l.At))
			}
		}
	}
	for _, w := range j.Cluster.Workers {
		for _, p := range j.run.Started(w.Name) {
			for _, l := range p.Find(startedLine) {
				if !r.HasHistory(l.Match[1]) { // the end of its executors would have no recorded reason
					continue
				}
				r.ExecutorLaunched(l.Match[1], number(l.Match[2]), w.ID, written(l.At))
				launched++
			}
		}
	}
	return launched
}
