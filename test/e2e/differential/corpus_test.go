//go:build realspark

package differential

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// The size of the oracle's worker. The sites have 4 cores in all, since they also run drivers.
const workerCores, workerGPUs = 3, 1

// riskyPairs run in addition to the cases of coversProgram.
var riskyPairs = []string{"two-workers/client/word_count", "two-workers/client/launcher_options",
	"one-worker/cluster/graceful_stop"}

// coversProgram reports whether a case is among those of an ordinary run. A program runs on one site:
// with two workers, unless it needs a single host. Client mode leaves the driver to Spark, so a program
// runs in that mode only if it has the directive "may-fail: client".
func coversProgram(p program, m mode, oneWorker bool) bool {
	isOwnSite := p.has("hosts") == oneWorker
	isRiskyMode := m != clientMode || p.mayFailIn(clientMode)
	return isOwnSite && isRiskyMode
}

// TestCorpus runs ordinary programs on the reference deployment, and compares their output, files and
// exit status with those on stock Spark.
func TestCorpus(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	releases, err := spark.Default()
	check(t, err)
	corpus, stock, unused := readCorpus(t), newOracle(t, releases), slices.Clone(riskyPairs)
	part := testtool.Part(t, corpus)
	everyCase := testtool.Exhaustive() || os.Getenv("FIRESTEEL_FULL") != ""
	for _, name := range []string{"two-workers", "one-worker"} {
		config := reference.Config{Releases: releases, Cores: 2, GPUs: workerGPUs}
		if name == "one-worker" {
			config.OneWorker, config.Cores = true, 4
		}
		selected := map[mode][]program{}
		for _, m := range modes {
			for _, p := range corpus {
				if !p.runsIn(m) || p.has("hosts") && !config.OneWorker {
					continue
				}
				id := name + "/" + string(m) + "/" + p.name
				unused = slices.DeleteFunc(unused, func(s string) bool { return s == id })
				inPart := slices.ContainsFunc(part, func(other program) bool { return other.name == p.name })
				isWanted := everyCase || coversProgram(p, m, config.OneWorker) || slices.Contains(riskyPairs, id)
				if inPart && isWanted {
					selected[m] = append(selected[m], p)
				}
			}
		}
		t.Run(name, func(t *testing.T) {
			s := &site{Deployment: reference.Start(t, config), releases: releases}
			s.EnableClientArchives(s.Ana.Account)
			for _, m := range modes {
				for _, p := range selected[m] {
					t.Run(string(m)+"/"+p.name, func(t *testing.T) { s.compare(t, p, m, stock.result(t, p, m)) })
				}
			}
		})
	}
	if len(unused) > 0 {
		t.Errorf("not in the corpus, but among its risky pairs: %q", unused)
	}
}

// site is a reference deployment on which ana runs the corpus.
type site struct {
	*reference.Deployment
	releases []spark.Release
}

// A program with the directive may-fail can fail with one of these errors, which name their cause.
var (
	// barrierRejected is explained under "Barrier stages" in docs/user-guide/connect.md.
	barrierRejected = regexp.MustCompile(`Barrier execution mode does not support dynamic resource allocation`)
	// deniedPath is about a path that belongs to the driver, whose account the oracle's executors have.
	// See "Files in client mode" in docs/user-guide/storage.md.
	deniedPath = regexp.MustCompile(`permission denied for executors: [^;]*"/(home/ana|tmp/|mnt/shared/scratch/)[^;]*`)
	appID      = regexp.MustCompile(`app-\d+-\d+`)
)

var withoutArchive = regexp.MustCompile(`without a class data archive.*`)

func (s *site) compare(t *testing.T, p program, m mode, stock observations) {
	ours, stderr := s.prepare(t, p, m).observe(t)
	if m == clusterMode || m == jobMode {
		ours[exitStatus] = driverStatus(p, ours[exitStatus], stderr)
	}
	if reason := withoutArchive.FindString(stderr); m == clientMode && reason != "" {
		t.Errorf("the driver has started %s", reason)
	}
	differences := compare(p.name, stock, ours)
	if len(differences) == 0 {
		return
	}
	excused := p.mayFailIn(m) && ours[exitStatus] != "0"
	if cause := barrierRejected.FindString(stderr); excused && m == connectMode && cause != "" {
		t.Log("fails with a named cause:", cause)
		return
	}
	if app := appID.FindString(stderr); excused && m == clientMode && app != "" {
		if cause := deniedPath.FindString(s.Ana.Output("clusterctl app show " + app)); cause != "" {
			t.Logf("fails with a named cause (in the driver's log too: %t): %s", deniedPath.MatchString(stderr), cause)
			return
		}
	}
	t.Errorf("stock Spark => Firesteel:\n%s\nstandard error:\n%s", strings.Join(differences, "\n"), lastLines(stderr))
}

func (s *site) prepare(t *testing.T, p program, m mode) programRun {
	r := programRun{program: p, network: s.Network, user: s.Ana.Account, release: p.release(m, s.releases),
		out: filepath.Join("firesteel/groups", reference.Group, p.name+"-"+string(m))}
	for _, w := range s.Workers {
		r.hosts = append(r.hosts, s.Host(w.ID))
	}
	switch m {
	case clientMode:
		// Her login account is not in the group, so she uses a scratch directory that is open to all.
		scratch := filepath.Join(s.SharedOutside(), "scratch")
		check(t, os.MkdirAll(scratch, 0o777))
		check(t, os.Chmod(scratch, 0o777|os.ModeSticky))
		r.out, r.stop = filepath.Join("scratch", filepath.Base(r.out)), signalPython
		r.prepare, r.command = `eval "$(clusterctl env)"`, "exec spark-submit"+p.submission()
	case clusterMode:
		r.command = "exec clusterctl driver submit --upload-local --follow --kill-on-interrupt --spark-version " +
			r.release.Version
		if p.has("supervise") {
			r.command += " --supervise"
		}
		r.command += p.submission()
		r.stop = `clusterctl driver kill "$(clusterctl driver list | grep -om1 '^driver-[-0-9]*')"`
	case jobMode:
		r.command = "exec clusterctl driver submit --connect --upload-local --follow --kill-on-interrupt" +
			laptopPython(t) + p.submission()
	case connectMode:
		var parameters string
		for i, property := range p.conf() {
			parameters += fmt.Sprintf(";conf%d=%s", i+1, strings.Replace(property, "=", ":", 1))
		}
		r.prepare = `eval "$(clusterctl env --connect)"; SPARK_REMOTE+=` + reference.Quote(parameters)
		r.command = "exec python3" + p.invocation()
	}
	return r
}

var driverExitCode = regexp.MustCompile(`FAILED.*exit code (\d+)`)

// driverStatus returns the exit status of a cluster-mode driver, given that of clusterctl.
func driverStatus(p program, status, stderr string) string {
	const failed, killed = "10", "11"
	switch code := driverExitCode.FindStringSubmatch(stderr); {
	case status == failed && code != nil:
		return code[1]
	case status == "0", status == killed && p.has("stop-after"): // a killed driver has no exit status
		return "0"
	}
	return "clusterctl: " + status
}

// lastLines returns the end of Spark's log, without INFO lines and Java's stack frames.
func lastLines(log string) string {
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(log)), func(line string) bool {
		return strings.Contains(line, " INFO ") || strings.HasPrefix(line, "\tat ")
	})
	return strings.Join(lines[max(0, len(lines)-20):], "")
}
