package bench

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// queriesPerJob is how many queries each server runs for each of Options.Jobs.
const queriesPerJob = 600

// compilerServer is a Spark Connect server with a compiler option that identifies it. Workers add no thresholds
// to a JVM that has such an option.
type compilerServer struct{ name, options string }

// compilerServers has the thresholds of docs/operations/fast-starts.md, and then those of the JVM.
var compilerServers = [2]compilerServer{
	{"raised", "-XX:Tier4InvocationThreshold=100000 -XX:Tier4CompileThreshold=300000 " +
		"-XX:Tier4BackEdgeThreshold=200000"},
	{"standard", "-XX:+TieredCompilation"},
}

func compilerRow() Row {
	return Row{
		Name:  "connect-compiler",
		Title: "short queries on two Spark Connect servers in turn, with and without raised compiler thresholds",
		Goal:  "shows whether servers gain from the thresholds", Limit: 30 * time.Minute, Run: connectCompilerRow,
	}
}

func connectCompilerRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	c := connectBench{Bench: b}
	if c.client, err = spark.FindConnectClient(); err != nil {
		return nil, err
	}
	properties, err := cachedClassData()
	if err != nil {
		return nil, err
	}
	config := cluster.Config{Workers: 1, Cores: 4, Memory: 8192, Homes: []spark.Release{c.client.Server},
		MasterArgs: cluster.ConnectArgs, Properties: properties}
	err = b.withCluster(ctx, config, func(cl *cluster.Cluster) error {
		c.cluster = cl
		address, err := cl.Masters[0].Connect(ctx)
		if err == nil {
			c.url = "sc://" + address
			lines, err = c.compareCompilers(ctx, b.Jobs*queriesPerJob)
		}
		return err
	})
	return lines, err
}

// compareCompilers starts both servers, and returns their latencies and their CPU time for the queries.
func (c connectBench) compareCompilers(ctx context.Context, queries int) (lines []Line, err error) {
	var subjects []string
	for _, s := range compilerServers {
		subjects = append(subjects, fmt.Sprintf("%s=%s/;server=%[1]s;conf1=spark.driver.extraJavaOptions:%[3]s", s.name,
			c.url, url.QueryEscape(url.PathEscape(s.options))))
	}
	if _, err := c.measure(ctx, append([]string{"short", "1", "0"}, subjects...)...); err != nil {
		return nil, err
	}
	before, err := c.serverCPU()
	if err != nil {
		return nil, err
	}
	c.Say("    running %d queries on each server", queries)
	samples, err := c.measure(ctx, append([]string{"short", "0", strconv.Itoa(queries)}, subjects...)...)
	if err != nil {
		return nil, err
	}
	after, err := c.serverCPU()
	if err != nil {
		return nil, err
	}
	for i, s := range compilerServers {
		subject, all, third := s.name+" thresholds, ", samples[s.name], queries/3
		lines = append(lines, Most(subject+"server CPU time", "cpu_s", "s", (after[i]-before[i]).Seconds(), 0, queries),
			all[:third].Line(subject+"first third of the queries", Bounds{}),
			all[queries-third:].Line(subject+"last third of the queries", Bounds{}))
	}
	return lines, nil
}

// serverCPU returns the CPU time of each of compilerServers since its start.
func (c connectBench) serverCPU() (cpu [2]time.Duration, err error) {
	running, err := c.cluster.ConnectServers()
	for i, s := range compilerServers {
		at := slices.IndexFunc(running, func(p proc.Info) bool { return strings.Contains(p.Command, s.options) })
		if at < 0 {
			return cpu, errors.Join(fmt.Errorf("no server has the options %s: %v", s.options, running), err)
		}
		stat, err := procstat.Read(running[at].PID)
		if err != nil {
			return cpu, err
		}
		cpu[i] = stat.CPU
	}
	return cpu, nil
}
