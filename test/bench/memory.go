package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

const (
	idleMasterMiB   = 60
	idleWorkerMiB   = 45
	loadedMasterMiB = 250

	loadedWorkers   = 1000
	loadedApps      = 100
	executorsOfEach = 100
)

// memory is the memory of a process in MiB.
type memory struct {
	RSS  float64 // resident
	PSS  float64 // resident, with its share of what it shares with others
	Peak float64 // the maximum of RSS

	Anonymous float64 // resident, without mapped files
}

// memoryOf reads /proc/<pid>/smaps_rollup and status.
func memoryOf(p *proc.Process) (memory, error) { return memoryOfPID(p.Name, p.PID()) }

func memoryOfPID(name string, pid int) (memory, error) {
	dir := "/proc/" + strconv.Itoa(pid) + "/"
	var m memory
	for _, f := range []struct {
		file, name string
		into       *float64
	}{{"status", "VmRSS", &m.RSS}, {"status", "VmHWM", &m.Peak}, {"smaps_rollup", "Pss", &m.PSS},
		{"status", "RssAnon", &m.Anonymous}} {
		text := procField(dir+f.file, f.name)
		kb, err := strconv.ParseFloat(strings.TrimSuffix(text, " kB"), 64)
		if err != nil {
			return m, fmt.Errorf("the memory of %s: %s of %s is %q", name, f.name, dir+f.file, text)
		}
		*f.into = kb / 1024
	}
	return m, nil
}

// largest returns the memory of the process with the largest RSS.
func largest(processes []*proc.Process) (memory, error) {
	var most memory
	for _, p := range processes {
		m, err := memoryOf(p)
		if err != nil {
			return most, err
		}
		if m.RSS > most.RSS {
			most = m
		}
	}
	if most.RSS == 0 {
		return most, errors.New("no process to measure")
	}
	return most, nil
}

func memoryLine(subject string, m memory, limit float64, n int) Line {
	l := Most(subject, "rss_MiB", "MiB", m.RSS, limit, n)
	l.Figure = fmt.Sprintf("%s MiB resident (PSS %s, peak %s)", number(m.RSS), number(m.PSS), number(m.Peak))
	l.Values["pss_MiB"], l.Values["peak_MiB"] = m.PSS, m.Peak
	return l
}

// memoryIdleRow measures idle clusters, both at the same time.
func memoryIdleRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withCluster(ctx, cluster.Config{Workers: 1, Homes: []spark.Release{b.Release}},
		func(c *cluster.Cluster) error {
			measure := func() (err error) { lines, err = oursIdle(ctx, c); return err }
			if !b.Original {
				if err := sleep(ctx, b.Settle); err != nil {
					return err
				}
				return measure()
			}
			return b.withOriginal(ctx, original.Config{Workers: 1}, func(o *original.Cluster) error {
				b.Say("    all idle for %v", b.Settle)
				if err := sleep(ctx, b.Settle); err != nil {
					return err
				}
				if err := measure(); err != nil {
					return err
				}
				beside, err := b.originalIdle(o)
				lines = append(lines, beside...)
				return err
			})
		})
	return lines, err
}

func oursIdle(ctx context.Context, c *cluster.Cluster) ([]Line, error) {
	var masters []*proc.Process
	for _, m := range c.Masters {
		masters = append(masters, m.Process())
	}
	master, err := largest(masters)
	if err != nil {
		return nil, err
	}
	pid, err := c.Workers[0].AgentPID(ctx)
	if err != nil {
		return nil, err
	}
	agent, err1 := memoryOfPID("the agent", pid)
	supervisor, err2 := memoryOf(c.Workers[0].Process())
	return []Line{
		memoryLine("Firesteel, idle master, the largest of three", master, idleMasterMiB, len(masters)),
		memoryLine("Firesteel, idle worker: agent", agent, idleWorkerMiB, 1),
		memoryLine("Firesteel, idle worker: supervisor", supervisor, 0, 1),
	}, errors.Join(err1, err2)
}

func (b *Bench) originalIdle(o *original.Cluster) ([]Line, error) {
	master, err1 := memoryOf(o.Master.Process())
	worker, err2 := memoryOf(o.Workers[0].Process())
	return []Line{
		memoryLine(b.Release.String()+", idle Master", master, 0, 1),
		memoryLine(b.Release.String()+", idle Worker", worker, 0, 1),
	}, errors.Join(err1, err2)
}

// memoryLoadedRow measures masters with 1,000 workers and 10,000 executors. Like Spark's own
// Workers, the simulated ones have a connection to every master, which needs more memory than a Go
// worker.
func memoryLoadedRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withCluster(ctx, cluster.Config{}, func(c *cluster.Cluster) error {
		var masters []string
		for _, m := range c.Masters {
			masters = append(masters, m.Spark())
		}
		return b.withLoad(ctx, masters, "2.13", c.State, func() (err error) {
			lines, err = oursLoaded(ctx, c)
			return err
		})
	})
	if !b.Original {
		return lines, err
	}
	err2 := b.withOriginal(ctx, original.Config{}, func(o *original.Cluster) error {
		read := func(ctx context.Context) (client.MasterState, error) { return client.ReadMaster(ctx, o.Web()) }
		return b.withLoad(ctx, []string{o.Master.Spark()}, b.scala(), read, func() error {
			m, err := memoryOf(o.Master.Process())
			lines = append(lines, memoryLine(loadedSubject(b.Release.String()+" (512 MiB of heap)"), m, 0, 1))
			return err
		})
	})
	return lines, errors.Join(err, err2)
}

func oursLoaded(ctx context.Context, c *cluster.Cluster) ([]Line, error) {
	leader, err := c.WaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	lead, err := memoryOf(leader.Master.Process())
	if err != nil {
		return nil, err
	}
	most, err := largest(c.Processes())
	return []Line{
		memoryLine(loadedSubject("Firesteel, leader"), lead, loadedMasterMiB, 1),
		memoryLine(loadedSubject("Firesteel, the largest of three masters"), most, loadedMasterMiB, len(c.Masters)),
	}, err
}

func loadedSubject(who string) string {
	return fmt.Sprintf("%s, %d workers and %d executors", who, loadedWorkers, loadedApps*executorsOfEach)
}

// withLoad starts workers and applications, waits until the master has all executors, then for
// Settle, and calls measure.
func (b *Bench) withLoad(ctx context.Context, masters []string, scala string,
	read func(context.Context) (client.MasterState, error), measure func() error) error {
	population, err := traffic.NewPopulation(ctx, masters, scala, loadedWorkers)
	if err != nil {
		return err
	}
	defer population.Close()
	if err := population.AddApps(ctx, loadedApps, executorsOfEach); err != nil {
		return err
	}
	full := func(ctx context.Context) error { return isLoaded(ctx, read) }
	limit, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	if err := client.Poll(limit, "the executors to be there", full); err != nil {
		return err
	}
	b.Say("    loaded; idle for %v", b.Settle)
	if err := sleep(ctx, b.Settle); err != nil {
		return err
	}
	if err := full(ctx); err != nil {
		return fmt.Errorf("the load has changed: %w", err)
	}
	return measure()
}

// isLoaded returns an error unless the master has all workers and executors. Every executor has one
// core.
func isLoaded(ctx context.Context, read func(context.Context) (client.MasterState, error)) error {
	b, err := read(ctx)
	if err != nil {
		return err
	}
	if b.CoresUsed != loadedApps*executorsOfEach || b.AliveWorkers != loadedWorkers {
		return fmt.Errorf("%d alive workers and %d executors", b.AliveWorkers, b.CoresUsed)
	}
	return nil
}
