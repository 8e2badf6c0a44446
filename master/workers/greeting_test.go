package workers

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

func TestOnlyTheGreetingOfThisIncarnationCounts(t *testing.T) {
	t.Parallel()
	own := rpc.RestartGreeting("mine")
	for name, greeting := range map[string][]byte{
		"own": own, "other incarnation": rpc.RestartGreeting("other"), "truncated": own[:len(own)-1], "none": nil,
		"reaper": rpc.ExitGreeting("mine"), "other reaper": rpc.ExitGreeting("other"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer ln.Close()
			go func() {
				for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
					_, _ = conn.Write(greeting)
					_ = conn.Close()
				}
			}()
			log := slog.New(slog.DiscardHandler)
			env := rpcenv.New(rpcenv.Config{Address: wire.Address{Host: "m1", Port: 7077}, Logger: log})
			defer env.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err = (&Prober{Log: log, Dial: env.Dial}).Probe(ctx, &fsm.Worker{ID: "w", Kind: fsm.WorkerFiresteel,
				Incarnation: "mine", Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port})
			restarting, exited := errors.Is(err, health.ErrRestarting), errors.Is(err, health.ErrExited)
			if err == nil || restarting != (name == "own") || exited != (name == "reaper") {
				t.Errorf("probe: %v", err)
			}
		})
	}
}

func TestReasonsAgainstAReload(t *testing.T) {
	t.Parallel()
	for want, w := range map[string]*fsm.Worker{
		"stock Spark worker":     {Kind: fsm.WorkerJVM},
		"its version 0.9 has no": {Kind: fsm.WorkerFiresteel, Version: "0.9"},
		"no supervisor: inside": {Kind: fsm.WorkerFiresteel,
			Agent: fsm.WorkerAgent{ReloadProblem: "inside a process"}},
	} {
		if got := whyNoReload(w); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
