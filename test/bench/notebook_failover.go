package bench

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	killedGatewayGoal = time.Second
	silentGatewayGoal = 10 * time.Second
	outageNoticeGoal  = 30 * time.Second

	// timedQuery prints RUNNING shortly before its end, so that its remaining work hides little of a failover.
	timedQuery = `
import threading, time
query = spark.sql("SELECT id, reflect('java.lang.Thread', 'sleep', 1000L) FROM kept")
threading.Timer(0.9, print, ["RUNNING"]).start()
start = time.monotonic()
assert [row.id for row in query.collect()] == [0]
print(f"TOOK {time.monotonic() - start}s")`
)

func notebookFailoverRow() Row {
	return Row{Name: "notebook-failover", Limit: time.Hour,
		Title: "the delay of a notebook's running query when its master, which is also the leader, fails",
		Goal:  fmt.Sprintf("<= %v after a kill, <= %v after a silent failure", killedGatewayGoal, silentGatewayGoal),
		Run: func(ctx context.Context, b *Bench) (lines []Line, _ error) {
			failures := scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
				lines = notebookFailover(t, b.Jobs)
			})
			return lines, errors.Join(failures...)
		}}
}

// notebookFailover alternates between a query without a fault and one with it, and returns their differences.
func notebookFailover(t scope.T, rounds int) (lines []Line) {
	cluster := reference.StartThreeHosts(t, reference.Names{})
	notebook := cluster.OpenNotebook("notebook")
	notebook.Run(`spark.range(1, numPartitions=1).createTempView("kept")` + timedQuery)
	duration := func() time.Duration {
		notebook.Finish()
		took, err := time.ParseDuration(notebook.Await(`^TOOK (.*)`).Match[1])
		scope.Must(t, err)
		return took
	}
	measure := func(fault reference.MasterFault, goal time.Duration) {
		var delays Samples
		for range rounds {
			master := notebook.Master()
			cluster.Lead(master)
			notebook.Begin(timedQuery)
			usual := duration()
			notebook.Begin(timedQuery)
			notebook.Await(`^RUNNING`)
			repair := fault.Inject(master)
			delays = append(delays, duration()-usual)
			repair()
		}
		lines = append(lines, delays.Line(fault.Name, Bounds{P99: goal}))
	}
	measure(reference.Kill, killedGatewayGoal)
	measure(reference.Hang, silentGatewayGoal)
	measure(reference.DropPackets, silentGatewayGoal)
	return append(lines, notebookOutage(t, cluster, notebook)...)
}

// notebookOutage measures how long a user waits if all masters hang.
func notebookOutage(t scope.T, cluster *reference.ThreeHosts, notebook *reference.Notebook) (lines []Line) {
	cluster.AwaitHealthy()
	for _, h := range cluster.Hosts {
		defer reference.Hang.Inject(h)()
	}
	measure := func(subject, output string) {
		began := time.Now()
		took := Samples{notebook.Await(output).At.Sub(began)}
		lines = append(lines, took.Line("all masters hang: "+subject, Bounds{P99: outageNoticeGoal}))
	}
	notebook.Begin(timedQuery)
	measure("the user is told", `No master is reachable`)
	scope.Must(t, notebook.Signal(syscall.SIGINT))
	measure("Ctrl-C returns", `^CELL KeyboardInterrupt`)
	notebook.Begin("spark.stop()")
	measure("stop() returns", `^CELL ok`)
	return lines
}
