package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"time"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/firesteel/firesteel/internal/util/delay"
)

// notifySystemd sends a message of sd_notify(3). Without systemd, it does nothing.
func notifySystemd(message string) {
	if _, err := systemd.SdNotify(false, message); err != nil {
		slog.Warn("systemd not notified", "error", err)
	}
}

// extendStartTimeout keeps systemd from killing a start that takes long, such as the loading of a large
// state, until stop is called.
func extendStartTimeout(ctx context.Context) (stop func()) {
	const extension = time.Minute
	ctx, stop = context.WithCancel(ctx)
	go func() {
		for delay.For(ctx, extension/6) {
			notifySystemd(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", extension.Microseconds()))
		}
	}()
	return stop
}

// abortOnPanic makes a panic end this process by SIGABRT if it runs under systemd. Go's exit code for a
// panic is that of an invalid command line, after which the units are not restarted.
func abortOnPanic() {
	if os.Getenv("NOTIFY_SOCKET") != "" {
		debug.SetTraceback("crash")
	}
}
