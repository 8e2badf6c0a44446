package main

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/firesteel/firesteel/internal/config"
)

// drainSignal returns the signal that drains a worker (spark.worker.decommission.signal), 0 for a
// name that is no signal or that of one which cannot be caught. The worker then runs without it, as
// Spark's does.
func drainSignal(c config.Worker) syscall.Signal {
	sig := unix.SignalNum("SIG" + c.DecommissionSignal)
	if sig == 0 || slices.Contains([]syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP, syscall.SIGSEGV, syscall.SIGQUIT},
		sig) {
		slog.Warn("decommission signal cannot be used, set spark.worker.decommission.signal", "signal",
			c.DecommissionSignal)
		return 0
	}
	return sig
}

// drainOn calls drain at every sig until ctx ends. Unless enabled (spark.decommission.enabled) it
// only logs a warning; the signal would end Spark's own Worker then.
func drainOn(ctx context.Context, sig syscall.Signal, enabled bool, drain func()) {
	if sig == 0 {
		return
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, sig)
	go func() {
		defer signal.Stop(signals)
		for {
			select {
			case <-ctx.Done():
				return
			case <-signals:
			}
			drainIfEnabled(sig, enabled, drain)
		}
	}()
}

// drainIfEnabled handles one drain signal.
func drainIfEnabled(sig syscall.Signal, enabled bool, drain func()) {
	if !enabled {
		slog.Warn("decommission signal ignored, spark.decommission.enabled is false", "signal", unix.SignalName(sig))
		return
	}
	drain()
}
