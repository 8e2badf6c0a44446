package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"time"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master"
)

// notifySystemd sends a message of sd_notify(3). Without systemd, it does nothing.
func notifySystemd(message string) {
	if _, err := systemd.SdNotify(false, message); err != nil {
		slog.Warn("systemd not notified", "error", err)
	}
}

// rejoinTimeout is how long the start of a master waits for a quorum, which may need this start to return.
const rejoinTimeout = 5 * time.Second

// notifyWhenRejoined lets systemctl restart return only when the next master can be restarted without a pause.
func notifyWhenRejoined(ctx context.Context, m *master.Master) {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return
	}
	rejoining, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	if m.AwaitRejoined(rejoining); ctx.Err() == nil {
		notifySystemd("READY=1\nSTATUS=Listening on " + m.URL())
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
