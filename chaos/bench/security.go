package bench

import (
	"context"
	"fmt"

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

func securityRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	var plain Churn
	for _, mode := range securityModes {
		churn, kills, err := b.measureMode(ctx, mode)
		if err != nil {
			return lines, fmt.Errorf("%s: %w", mode.name, err)
		}
		lines = append(lines, churn.lines(0)...)
		if mode.method == auth.None {
			plain = churn
		} else if plain.Apps > 0 {
			share := Least(mode.name+", beside plain", "share", "x", churn.Rate()/plain.Rate(), secureChurnShare,
				churn.Apps)
			share.Rating = rating(share.Rating == Reached && churn.Failed == 0)
			lines = append(lines, share)
		}
		if mode.failovers {
			lines = append(lines, kills.Line(mode.name+", leader killed", killBounds))
		}
	}
	return lines, nil
}

// measureMode measures failovers, and then churn with 100 workers, on one cluster.
func (b *Bench) measureMode(ctx context.Context, mode securityMode) (churn Churn, kills Samples, err error) {
	secure := mode.method != auth.None
	err = b.withCluster(ctx, cluster.Config{Secure: secure}, func(c *cluster.Cluster) error {
		load := churn100.load
		load.Scala, load.InFlight, load.Warm, load.Measure = b.scala(), inFlight, b.Measure, b.Measure
		load.Masters = survivors(c, nil)
		if secure {
			load.Auth = auth.Settings{Secrets: []string{c.Secrets.Spark}, Method: mode.method, SkipProbe: true}
		}
		for mode.failovers && len(kills) < b.Kills {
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
