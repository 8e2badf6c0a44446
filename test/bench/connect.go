package bench

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/spark/sparkenv"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Goals of Spark Connect.
const (
	connectFirstRatio = 0.1  // of a classic application
	connectShortRatio = 1.05 // of a direct connection
	connectMemoryMiB  = 30   // more than before the result
)

func connectRows() []Row {
	return []Row{{
		Name: "connect", Title: "Spark Connect: a first result, short queries, and 900 MB of results",
		Goal: fmt.Sprintf("<= %gx of a classic application; <= %gx of a direct connection; master grows <= %d MiB",
			connectFirstRatio, connectShortRatio, connectMemoryMiB),
		Limit: 20 * time.Minute, Run: connectRow,
	}, compilerRow()}
}

// shortQueries is how many queries are compared on each connection. With 50, the ratio of the medians is
// mostly noise.
const shortQueries = 300

// connectBench measures through the gateway of one master.
type connectBench struct {
	*Bench
	client  spark.ConnectClient
	cluster *cluster.Cluster
	gateway *cluster.Master
	url     string
}

func connectRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	c := connectBench{Bench: b}
	if c.client, err = spark.FindConnectClient(); err != nil {
		return nil, err
	}
	classic, err := c.classic(ctx)
	if err != nil {
		return nil, err
	}
	if len(classic) > 0 {
		subject := c.client.Server.String() + ", classic application to its first result"
		lines = append(lines, classic.Line(subject, Bounds{}))
	}
	config := cluster.Config{Workers: 1, Cores: 2, Memory: 8192, Homes: []spark.Release{c.client.Server},
		MasterArgs: slices.Concat(cluster.ConnectArgs, []string{"--connect-warm", "1"}),
		Properties: map[string]string{"spark.firesteel.connect.default.spark.driver.memory": "3g"}}
	err = b.withCluster(ctx, config, func(cl *cluster.Cluster) error {
		c.cluster, c.gateway = cl, cl.Masters[0]
		address, err := c.gateway.Connect(ctx)
		if err != nil {
			return err
		}
		c.url = "sc://" + address
		for _, measure := range []func(context.Context) ([]Line, error){
			func(ctx context.Context) ([]Line, error) { return c.first(ctx, classic) }, c.short, c.large,
		} {
			measured, err := measure(ctx)
			if lines = append(lines, measured...); err != nil {
				return err
			}
		}
		return nil
	})
	return lines, err
}

// classic returns the times from spark-submit to the first result on stock Spark.
func (c connectBench) classic(ctx context.Context) (Samples, error) {
	return c.onStock(ctx, func(_ *spark.Job, result time.Time) (time.Time, error) { return result, nil })
}

// onStock returns the times of a small application on stock Spark, from spark-submit to the time that end returns
// after its first result.
func (c connectBench) onStock(ctx context.Context, end func(j *spark.Job, result time.Time) (time.Time, error)) (
	s Samples, err error) {
	if !c.Original {
		return nil, nil
	}
	stock := *c.Bench
	stock.Release = c.client.Server
	err = stock.withOriginal(ctx, original.Config{Workers: 1}, func(o *original.Cluster) error {
		for range min(c.Jobs, 3) {
			j, err := spark.Start(o.Run, spark.JobConfig{Release: stock.Release, Program: "first_result",
				Master: o.URL(), Conf: map[string]string{"spark.cores.max": "1"}})
			if err != nil {
				return err
			}
			line, err := j.WaitResult(ctx)
			if err != nil {
				return err
			}
			at, err := end(j, line.At)
			if err != nil {
				return err
			}
			s = append(s, at.Sub(j.Started))
		}
		return nil
	})
	return s, err
}

var connectTime = regexp.MustCompile(`^TIME (\w+) ([\d.]+)$`)

// measure runs connect_bench.py and returns its samples by subject.
func (c connectBench) measure(ctx context.Context, args ...string) (map[string]Samples, error) {
	p, err := c.client.Start(c.cluster.Run, "connect_bench", args...)
	if err != nil {
		return nil, err
	}
	if _, err := (&spark.Job{Process: p, Name: p.Name}).WaitResult(ctx); err != nil {
		return nil, err
	}
	samples := map[string]Samples{}
	for _, line := range p.Find(connectTime) {
		took, err := time.ParseDuration(line.Match[2] + "ms")
		if err != nil {
			return nil, err
		}
		samples[line.Match[1]] = append(samples[line.Match[1]], took)
	}
	return samples, nil
}

// first measures the session that takes the spare server, then further sessions on that server. The
// worker has no cores for another spare, whose start would disturb the measurement.
func (c connectBench) first(ctx context.Context, classic Samples) (lines []Line, err error) {
	v, err := c.cluster.WaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	if _, err := v.Master.Process().WaitFor(ctx, regexp.MustCompile("spare server warm")); err != nil {
		return nil, err
	}
	var all Samples
	for range 1 + c.Jobs {
		samples, err := c.measure(ctx, "first", c.url)
		if err != nil {
			return nil, err
		}
		all = append(all, samples["first"]...)
	}
	for i, s := range []Samples{all[:1], all[1:]} {
		subject := "new session to its first result, " + []string{"spare server", "the user's running server"}[i]
		lines = append(lines, s.Line(subject, Bounds{}))
		if len(classic) > 0 {
			lines = append(lines, Most(subject+", against classic", "ratio", "x", ms(s.Median())/ms(classic.Median()),
				connectFirstRatio, len(s)))
		}
	}
	return lines, nil
}

func (c connectBench) short(ctx context.Context) ([]Line, error) {
	direct, err := c.directURL()
	if err != nil {
		return nil, err
	}
	samples, err := c.measure(ctx, "short", "20", strconv.Itoa(shortQueries), "gateway="+c.url, "direct="+direct)
	if err != nil {
		return nil, err
	}
	through, without := samples["gateway"], samples["direct"]
	return []Line{through.Line("short query, gateway", Bounds{}), without.Line("short query, direct", Bounds{}),
		Most("short query, gateway against direct (medians)", "ratio", "x", ms(through.Median())/ms(without.Median()),
			connectShortRatio, len(through))}, nil
}

// directURL returns the URL of this cluster's only server, from the environment that its worker has given it.
func (c connectBench) directURL() (string, error) {
	servers, err := c.cluster.ConnectServers()
	if err != nil || len(servers) != 1 {
		return "", errors.Join(fmt.Errorf("want one Connect server, got %v", servers), err)
	}
	environ, err := os.ReadFile("/proc/" + strconv.Itoa(servers[0].PID) + "/environ")
	if err != nil {
		return "", err
	}
	env := sparkenv.Parse(strings.Split(string(environ), "\x00"))
	port, err := os.ReadFile(env[serverjar.PortFileVariable])
	return fmt.Sprintf("sc://127.0.0.1:%s/;authorization=Bearer%%20%s", strings.TrimSpace(string(port)),
		url.QueryEscape(env[serverjar.TokenVariable])), err
}

// large compares the master's peak memory, which is never below that during the result, with its memory before.
func (c connectBench) large(ctx context.Context) ([]Line, error) {
	before, err := memoryOf(c.gateway.Process())
	if err != nil {
		return nil, err
	}
	samples, err := c.measure(ctx, "large", c.url)
	if err != nil {
		return nil, err
	}
	after, err := memoryOf(c.gateway.Process())
	growth := after.Peak - before.RSS
	return []Line{samples["large"].Line("900 MB of results", Bounds{}),
		Most("900 MB of results, growth of the master", "growth_mib", "MiB", growth, connectMemoryMiB, 1),
	}, err
}
