// Command simworkers runs simulated workers until it is killed. The scale rows of scripts/bench start
// several, because one process has too few descriptors for thousands of workers.
package main

import (
	"context"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/priority"
	"github.com/firesteel/firesteel/test/harness/traffic"
	"golang.org/x/sync/errgroup"
)

// concurrentStarts is how many workers register at a time.
const concurrentStarts = 64

func main() {
	config := traffic.WorkerConfig{SparkPorts: map[string]string{}}
	flag.Func("master", "`SPARK,GRPC` addresses of a master (repeatable)", func(addresses string) error {
		spark, grpc, _ := strings.Cut(addresses, ",")
		config.Masters, config.SparkPorts[grpc] = append(config.Masters, spark), spark
		return nil
	})
	scala := flag.String("scala", "2.13", "Scala `VERSION` of the simulated Spark build")
	stock := flag.Bool("stock", false, "simulate stock Spark Workers instead of Firesteel workers")
	first := flag.Int("first", 0, "`INDEX` of the first worker, which determines its loopback address")
	count := flag.Int("count", 1, "`NUMBER` of workers")
	flag.IntVar(&config.Port, "port", 0, "`PORT` on which each worker listens")
	flag.Parse()
	_ = priority.Raise() // as real workers do, if they may; otherwise busy masters starve them
	// Collecting the garbage of thousands of workers in one heap would stall all of them at once.
	debug.SetGCPercent(400)
	var err error
	if config.Table, err = traffic.TableOf(*scala); err == nil {
		err = startAll(config, *stock, *first, *count)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "simworkers:", err)
		os.Exit(1)
	}
	fmt.Println("workers registered")
	select {}
}

// startAll starts workers and waits until all are registered.
func startAll(config traffic.WorkerConfig, stock bool, first, count int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	var starts errgroup.Group
	starts.SetLimit(concurrentStarts)
	for i := range count {
		config := config
		config.Host = hostOf(first + i)
		starts.Go(func() error { return start(ctx, config, stock) })
	}
	return starts.Wait()
}

func start(ctx context.Context, config traffic.WorkerConfig, stock bool) (err error) {
	var w interface{ WaitRegistered(context.Context) error }
	if stock {
		w, err = traffic.StartWorker(ctx, config)
	} else {
		w, err = traffic.StartFiresteelWorker(ctx, config)
	}
	if err != nil {
		return err
	}
	return w.WaitRegistered(ctx)
}

// hostOf returns a loopback address for each worker. With a port each on one address, the kernel's
// search for free ports would slow down the clients as the cluster grows.
func hostOf(index int) string {
	return netip.AddrFrom4([4]byte{127, 77, byte(index / 250), byte(index%250 + 1)}).String()
}
