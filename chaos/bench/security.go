package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/chaos/client"
	"github.com/firesteel/firesteel/chaos/cluster"
	"github.com/firesteel/firesteel/spark/auth"
)

// secureChurnShare is the least rate of a secure cluster, as a share of that of a plain one.
const secureChurnShare = 0.75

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

// modeResult is what was measured with one mode, over all rounds.
type modeResult struct {
	churn  Churn
	shares []float64 // of the plain rate in the same round
	kills  Samples
}

// securityRow lets the modes take turns: the speed of a machine can change by more within a minute
// than security costs.
func securityRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	results := make([]modeResult, len(securityModes))
	for range b.Turns {
		var plain Churn
		for i, mode := range securityModes {
			churn, kills, err := b.measureMode(ctx, mode)
			if err == nil && churn.Apps == 0 {
				err = errors.New("no application has run")
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w", mode.name, err)
			}
			b.Say("    %v", churn)
			if mode.method == auth.None {
				plain = churn
			}
			r := &results[i]
			r.churn = churn.plus(r.churn)
			r.shares, r.kills = append(r.shares, churn.Rate()/plain.Rate()), append(r.kills, kills...)
		}
	}
	for i, mode := range securityModes {
		r := results[i]
		lines = append(lines, r.churn.lines(0)...)
		if mode.method != auth.None {
			share := Least(mode.name+", beside plain", "share", "x", r.churn.Rate()/results[0].churn.Rate(),
				secureChurnShare, b.Turns)
			share.Figure += fmt.Sprintf(" (rounds: %.2f to %.2f)", slices.Min(r.shares), slices.Max(r.shares))
			share.Rating = rating(share.Rating == Reached && r.churn.Failed == 0)
			lines = append(lines, share)
		}
		if mode.failovers {
			lines = append(lines, r.kills.Line(mode.name+", leader killed", killBounds))
		}
	}
	return lines, nil
}

// measureMode measures one round: failovers, and then churn with 100 workers, on one cluster.
func (b *Bench) measureMode(ctx context.Context, mode securityMode) (churn Churn, kills Samples, err error) {
	secure := mode.method != auth.None
	err = b.withCluster(ctx, cluster.Config{Secure: secure}, func(c *cluster.Cluster) error {
		load := churn100.load
		load.Scala, load.InFlight, load.Warm, load.Measure = b.scala(), inFlight, b.Measure/3, b.Measure
		load.Masters = survivors(c, nil)
		if secure {
			load.Auth = auth.Settings{Secrets: []string{c.Secrets.Spark}, Method: mode.method, SkipProbe: true}
		}
		for mode.failovers && len(kills)*b.Turns < b.Kills {
			took, err := failoverOnce(ctx, c, client.AppConfig{Auth: load.Auth}, killed)
			if err != nil {
				return err
			}
			kills = append(kills, took)
		}
		_, err := c.WaitWhole(ctx)
		if err == nil {
			churn, err = measure(ctx, Churn{Name: mode.name}, load, c.Processes())
		}
		return err
	})
	return churn, kills, err
}
