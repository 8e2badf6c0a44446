package demo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// The query of connect_query.py returns rows 0 to 3, and the others after its marker file exists.
var (
	halfOfRows = regexp.MustCompile(`^ROW 3$`)
	nextRow    = regexp.MustCompile(`^ROW 4$`)
)

// connect kills the leader, which is also the client's gateway, during a Spark Connect query.
func (d *demo) connect(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	client, err := spark.FindConnectClient()
	if err != nil {
		return err
	}
	address, err := d.cluster.ConnectBalancer(ctx)
	if err != nil {
		return err
	}
	d.say("connecting to sc://%s, a load balancer for the masters, with pyspark-client and no Java", address)
	marker := filepath.Join(d.run.Dir, "leader-killed")
	query, err := client.Start(d.run, "connect_query", "sc://"+address, marker)
	if err != nil {
		return err
	}
	err = d.during(ctx, "starting a Spark Connect server and a query", func(ctx context.Context) error {
		_, err := query.WaitFor(ctx, halfOfRows)
		return err
	})
	if err != nil {
		return err
	}
	v, err := d.cluster.WaitLeader(ctx, 0)
	if err != nil {
		return err
	}
	d.say("half of the rows have arrived; killing %s, which is the leader and the client's gateway", v.Leader)
	killed := time.Now()
	if err := v.Master.Kill(); err != nil {
		return err
	}
	if err := os.WriteFile(marker, nil, 0o644); err != nil {
		return err
	}
	return d.during(ctx, "waiting for the other rows", func(ctx context.Context) error {
		row, err := query.WaitFor(ctx, nextRow)
		if err != nil {
			return err
		}
		d.say("the same query continues through another master after %d ms", row.At.Sub(killed).Milliseconds())
		result, err := query.WaitFor(ctx, spark.Result)
		if err != nil {
			return err
		}
		if result.Match[1] != "ok" {
			return fmt.Errorf("the query printed %q", result.Text)
		}
		d.say("  %s", result.Text)
		_, err = query.Wait(ctx)
		return err
	})
}
