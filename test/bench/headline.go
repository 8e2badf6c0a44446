package bench

import (
	"context"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
)

// untunedQueries are not appQueries, on which the JVM options were chosen.
var untunedQueries = []int{5, 9, 21}

// headlineRows are the comparisons with stock Spark that the manual reports. Each has Options.Jobs alternating runs.
func headlineRows() []Row {
	row := func(name, title string, run func(context.Context, *Bench) ([]Line, error)) Row {
		return Row{Name: "headline-" + name, Title: title, Goal: "none", Limit: time.Hour,
			Run: func(ctx context.Context, b *Bench) ([]Line, error) {
				if !b.Original {
					return []Line{{Subject: title, Figure: "not measured, because it needs stock Spark"}}, nil
				}
				return run(ctx, b)
			}}
	}
	return []Row{
		row("failover", "failovers, against Spark's Master with ZooKeeper", headlineFailovers),
		row("start", "a small PySpark application", headlineStarts),
		row("queries", "three queries derived from TPC-H, twice", headlineQueries),
		row("notebook", "a notebook's first three cells", headlineNotebook),
	}
}

// comparison returns the line of a measurement on both sides.
func comparison(subject string, own, stock Samples) Line {
	l := own.Line(subject, Bounds{})
	l.StockSamples = stock.Line(subject, Bounds{}).Samples
	l.Figure = spread(l.Samples) + " against " + spread(l.StockSamples)
	return l
}

func headlineFailovers(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withCluster(ctx, cluster.Config{}, func(c *cluster.Cluster) error {
		return b.withOriginal(ctx, original.Config{Standby: true}, func(o *original.Cluster) error {
			for _, f := range []struct {
				subject string
				fault   fault
				signal  syscall.Signal
			}{
				{"Failover after the leader is killed", killed, syscall.SIGKILL},
				{"Failover after the leader hangs", frozen, syscall.SIGSTOP},
			} {
				var own, stock Samples
				for range b.Jobs {
					if err := o.WaitWhole(ctx); err != nil { // its restarted JVM would delay the other side
						return err
					}
					took, err := failoverOnce(ctx, c, client.AppConfig{}, f.fault)
					if err != nil {
						return err
					}
					stockTook, err := b.standbyOnce(ctx, o, f.signal)
					if err != nil {
						return err
					}
					own, stock = append(own, took), append(stock, stockTook)
				}
				lines = append(lines, comparison(f.subject, own, stock))
			}
			return nil
		})
	})
	return lines, err
}

func headlineStarts(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withStartBench(ctx, func(s *startBench) error {
		inCluster, err := s.measure(ctx, s.python, b.Jobs)
		if err != nil {
			return err
		}
		inClient, err := s.measureClientMode(ctx, b.Jobs)
		if err == nil {
			lines = []Line{comparison("Small application in cluster mode", inCluster[0].total, inCluster[1].total),
				comparison("Small application in client mode", inClient[0], inClient[1])}
		}
		return err
	})
	return lines, err
}

func headlineQueries(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withTPCH(ctx, b.Release, true, func(t *tpchBench) error {
		sides := t.bothSides()
		if err := t.measure(ctx, sides, 2, untunedQueries); err != nil {
			return err
		}
		for _, m := range []tpchMetric{
			{name: "Three queries, twice: whole application", of: func(r tpchRun) time.Duration { return r.total }},
			{name: "Three queries, twice: start", of: func(r tpchRun) time.Duration { return r.start }},
			queryTimes("Three queries, twice: second round", 1, untunedQueries, 0)[0],
		} {
			lines = append(lines, comparison(m.name, m.samples(sides[0]), m.samples(sides[1])))
		}
		return nil
	})
	return lines, err
}

func headlineNotebook(ctx context.Context, b *Bench) ([]Line, error) {
	return b.onNotebookSite(ctx, nil, func(n *notebookBench) {
		returning, fresh, stock := n.measureCells()
		n.lines = []Line{comparison("First three cells of a returning user", returning["total"], stock["total"]),
			comparison("First three cells on a new server", fresh["total"], stock["total"])}
	})
}
