package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// secureChurnShare is the least rate of a secure cluster, as a share of that of a plain one.
const secureChurnShare = 0.8

// securityMode is how a cluster and its programs are protected.
type securityMode struct {
	name      string
	method    auth.Method // of programs; None: the cluster is plain
	failovers bool        // are measured too
}

// securityModes begin with the plain one. The second has the spark-defaults.conf of clusterd init, the
// third spark.authenticate alone.
var securityModes = []securityMode{
	{"plain", auth.None, true},
	{"clusterd init, programs encrypt", auth.CTR1, true},
	{"clusterd init, programs only authenticate", auth.Digest, false},
}

// modeRun is the cluster of one mode, and what was measured with it.
type modeRun struct {
	securityMode
	masters []*proc.Process
	workers *traffic.Population

	churn  Churn     // the sum of all turns
	shares []float64 // of the plain rate in the same round
	kills  Samples
}

// turn is the load of one mode in one round. The speed of a virtual machine can change within seconds by
// more than security costs, so all clusters run at once and take short turns.
var turn = traffic.ChurnConfig{InFlight: inFlight, Warm: time.Second / 2, Measure: 2 * time.Second}

func securityRow(ctx context.Context, b *Bench) ([]Line, error) { return b.startModes(ctx, nil) }

// startModes starts the cluster of the next mode and measures its failovers. When all run, it compares them.
func (b *Bench) startModes(ctx context.Context, started []*modeRun) (lines []Line, err error) {
	if len(started) == len(securityModes) {
		return b.compareModes(ctx, started)
	}
	r := &modeRun{securityMode: securityModes[len(started)]}
	secure := r.method != auth.None
	cfg := cluster.Config{Secure: secure, // the simulated workers speak as Spark's own
		Properties: map[string]string{"spark.firesteel.authenticate.sparkWorkers": "true"}}
	err = b.withCluster(ctx, cfg, func(c *cluster.Cluster) (err error) {
		load := churn100.load
		load.Scala, load.Masters = b.scala(), survivors(c, nil)
		if secure {
			load.Auth = auth.Settings{Secrets: []string{c.Secrets.Spark}, Method: r.method, SkipProbe: true}
		}
		for r.failovers && len(r.kills) < b.Kills {
			took, err := failoverOnce(ctx, c, client.AppConfig{Auth: load.Auth}, killed)
			if err != nil {
				return fmt.Errorf("%s: %w", r.name, err)
			}
			r.kills = append(r.kills, took)
		}
		if _, err := c.WaitWhole(ctx); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		if r.workers, err = traffic.NewPopulationFor(ctx, load); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		defer r.workers.Close()
		r.masters = c.Processes()
		lines, err = b.startModes(ctx, append(started, r))
		return err
	})
	return lines, err
}

// compareModes measures churn with 100 workers. Round 0 is a warm-up.
func (b *Bench) compareModes(ctx context.Context, runs []*modeRun) (lines []Line, err error) {
	for round := range 1 + b.Turns {
		var plain Churn
		for _, r := range runs {
			churn, err := measureBy(ctx, r.workers.Churn, Churn{Name: r.name}, turn, r.masters)
			if err != nil {
				return nil, err
			}
			if churn.Apps == 0 {
				return nil, fmt.Errorf("%s: no application has run in %v", r.name, turn.Measure)
			}
			if r.method == auth.None {
				plain = churn
			}
			if round > 0 {
				r.churn, r.shares = churn.plus(r.churn), append(r.shares, churn.Rate()/plain.Rate())
			}
		}
	}
	for _, r := range runs {
		lines = append(lines, r.lines(runs[0].churn)...)
	}
	return lines, nil
}

func (r *modeRun) lines(plain Churn) []Line {
	lines := r.churn.lines(0)
	if r.method != auth.None {
		share := Least(r.name+", beside plain", "share", "x", r.churn.Rate()/plain.Rate(), secureChurnShare,
			len(r.shares))
		share.Figure += fmt.Sprintf(" (rounds: %.2f to %.2f)", slices.Min(r.shares), slices.Max(r.shares))
		share.Rating = rating(share.Rating == Reached && r.churn.Failed == 0)
		lines = append(lines, share)
	}
	if r.failovers {
		lines = append(lines, r.kills.Line(r.name+", leader killed", killBounds))
	}
	return lines
}
