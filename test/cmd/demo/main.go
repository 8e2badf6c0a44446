// Command demo shows a failover of a cluster. scripts/demo prepares the machine and runs it.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/firesteel/firesteel/test/demo"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func main() { os.Exit(run()) }

func run() int {
	keep := flag.Bool("keep", false, "keep the cluster running and print its addresses")
	tour := flag.Bool("tour", false, "show failovers in client mode, cluster mode and Spark Connect")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	// The tests' JVM options suit the tour's many short JVMs, but would slow the jobs of a user who
	// keeps the cluster.
	spark.UseDefaultJVM = !*tour
	err := demo.Run(ctx, demo.Config{In: os.Stdin, Out: os.Stdout, Keep: *keep, Brief: !*tour})
	switch {
	case ctx.Err() != nil:
		return 130
	case err != nil:
		fmt.Printf("\nFAIL: %v\n", err)
		return 1
	}
	fmt.Println("\nPASS")
	return 0
}
