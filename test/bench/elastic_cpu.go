package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/prometheus/procfs"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// ordinaryJobs are the commands of the job "elastic" that fit into a heap of 1 GiB.
var ordinaryJobs = []string{"sort", "join", "cache", "parse_json", "stream"}

const (
	warmUpRounds = 2
	roundsPerJob = 4 // measured rounds for each of Options.Jobs
)

var javaVersion = regexp.MustCompile(`(?m)^JAVA_VERSION="(\d+)`)

// eachJDK calls f for each of Options.JDKs, with the oldest default Spark release that supports it.
func (b *Bench) eachJDK(f func(name string, s heapSetup) error) error {
	homes := strings.Split(b.JDKs, ",")
	releases, err := spark.Default()
	if err == nil && b.JDKs == "" {
		homes[0], err = spark.JavaHome()
	}
	if err != nil {
		return err
	}
	for _, home := range homes {
		text, err := os.ReadFile(filepath.Join(home, "release"))
		version := javaVersion.FindSubmatch(text)
		if version == nil {
			return errors.Join(fmt.Errorf("%w: %q is not the home directory of a JDK", ErrOptions, home), err)
		}
		s := heapSetup{release: releases[len(releases)-1], javaHome: home, memory: 4096, limit: 5120}
		if string(version[1]) == "17" {
			s.release = releases[0]
		}
		if err := f(fmt.Sprintf("JDK %s, %v", version[1], s.release), s); err != nil {
			return err
		}
	}
	return nil
}

// jvmCPU is the CPU time of a JVM in seconds.
type jvmCPU struct{ total, compiler, collector float64 }

// readJVMCPU needs a JVM whose compiler threads never exit.
func readJVMCPU(pid int) (jvmCPU, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return jvmCPU{}, err
	}
	stat, errStat := process.Stat()
	threads, errThreads := procfs.AllThreads(pid)
	cpu := jvmCPU{total: stat.CPUTime()}
	for _, thread := range threads {
		switch s, _ := thread.Stat(); { // empty if the thread has exited
		case strings.Contains(s.Comm, "Compiler"):
			cpu.compiler += s.CPUTime()
		case strings.HasPrefix(s.Comm, "GC Thread"), strings.HasPrefix(s.Comm, "G1 "), s.Comm == "VM Thread":
			cpu.collector += s.CPUTime()
		}
	}
	return cpu, errors.Join(errStat, errThreads)
}

// cpuMeter measures the executor of a driver. Its idle time between two jobs counts towards the second.
type cpuMeter struct {
	*heapDriver
	last      jvmCPU
	seconds   map[string][]float64 // of each round, by job and under allJobs; without the compiler
	collector float64
}

const allJobs = "all five jobs"

// measure runs a job, and records it unless the round is negative.
func (m *cpuMeter) measure(ctx context.Context, job string, round int) error {
	_, errJob := m.do(ctx, job)
	pid, errPID := m.executor()
	now, err := readJVMCPU(pid)
	if err = errors.Join(errJob, errPID, err); err != nil {
		return err
	}
	if round >= 0 {
		for _, key := range []string{job, allJobs} {
			if len(m.seconds[key]) == round {
				m.seconds[key] = append(m.seconds[key], 0)
			}
			m.seconds[key][round] += now.total - now.compiler - (m.last.total - m.last.compiler)
		}
		m.collector += now.collector - m.last.collector
	}
	m.last = now
	return nil
}

func elasticCPURow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.eachJDK(func(name string, s heapSetup) error {
		return b.withBothHeaps(ctx, s, func(clusters [2]*cluster.Cluster) error {
			meters, err := b.measureOrdinaryJobs(ctx, clusters, s.release)
			if err != nil {
				return err
			}
			elastic, fixed := meters[elasticHeap], meters[fixedHeap]
			for _, job := range append([]string{allJobs}, ordinaryJobs...) {
				ratio, margin := pairedRatio(elastic.seconds[job], fixed.seconds[job])
				l := Most(name+", "+job, "ratio", "x", ratio, elasticCPUGoal, len(fixed.seconds[job]))
				l.Figure += fmt.Sprintf(" (95%%: %.2f to %.2f)", ratio-margin, ratio+margin)
				l.Values["margin"] = margin
				lines = append(lines, l)
			}
			for kind, m := range meters {
				lines = append(lines, Most(fmt.Sprint(name, ", ", heapKind(kind), ", garbage collection"), "percent",
					"% of the CPU time", 100*m.collector/sumOf(m.seconds[allJobs]), 0, len(m.seconds[allJobs])))
			}
			return nil
		})
	})
	return lines, err
}

// measureOrdinaryJobs runs each job on both clusters in turns, so that other load on the machine affects both.
func (b *Bench) measureOrdinaryJobs(ctx context.Context, clusters [2]*cluster.Cluster,
	r spark.Release) (meters [2]*cpuMeter, err error) {
	const settings = "spark.cores.max=2 spark.executor.extraJavaOptions=-XX:-UseDynamicNumberOfCompilerThreads"
	for kind, c := range clusters {
		d, err := startHeapDriver(c, r, "ordinary")
		if err == nil {
			err = d.run(ctx, c, 1024, settings)
		}
		if err != nil {
			return meters, err
		}
		meters[kind] = &cpuMeter{heapDriver: d, seconds: map[string][]float64{}}
	}
	rounds := roundsPerJob * b.Jobs
	progress := b.progress(rounds)
	for round := -warmUpRounds; round < rounds; round++ {
		for _, job := range ordinaryJobs {
			for turn := range 2 {
				if err := meters[(round+turn)&1].measure(ctx, job, round); err != nil {
					return meters, err
				}
			}
		}
		progress(max(round+1, 0))
	}
	return meters, nil
}

// pairedRatio returns the ratio of the sums of two paired series, and the half width of its 95% confidence interval.
func pairedRatio(measured, base []float64) (ratio, margin float64) {
	ratio = sumOf(measured) / sumOf(base)
	var squares float64
	for i := range base {
		residual := measured[i] - ratio*base[i]
		squares += residual * residual
	}
	n := float64(len(base))
	student := 1.96 + 2.4/(n-1) + 3.8/((n-1)*(n-1)) // the t quantile, within 1% for at least 4 pairs
	return ratio, student * math.Sqrt(squares/(n-1)*n) / sumOf(base)
}

func sumOf(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum
}
