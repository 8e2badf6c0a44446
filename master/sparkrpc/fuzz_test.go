package sparkrpc

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/submission/ids"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// FuzzEndpoint: what a Spark process says of itself becomes a command that every master accepts and
// that keeps the state's invariants, or is refused.
func FuzzEndpoint(f *testing.F) {
	files, err := filepath.Glob(filepath.Join("..", "..", "spark", "messages", "testdata", "captures", "*",
		"*Register*.ser"))
	if err != nil || len(files) == 0 {
		f.Fatalf("no captures: %v", err)
	}
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	settings, err := config.LoadMaster(config.MasterFlags{}, config.Env{})
	if err != nil {
		f.Fatal(err)
	}
	appIDs, err := ids.Parse(settings.AppIDPattern)
	if err != nil {
		f.Fatal(err)
	}
	e := New(f.Context(), Deps{Settings: settings, AppIDs: appIDs})
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, cmd := range commandsOf(e, b) {
			fsmtest.CheckCommand(t, cmd)
		}
	})
}

// commandsOf reads bytes as everything that may come from outside.
func commandsOf(e *Endpoint, b []byte) (cmds []fsm.Command) {
	msg, err := messages.Decode(b, javaser.Limits{MaxDepth: 64, MaxHandles: 4096, MaxElements: 1 << 16})
	if err == nil {
		switch msg := msg.(type) {
		case *messages.RegisterApplication:
			if cmd, err := e.registration(msg); err == nil {
				cmds = append(cmds, cmd)
			}
		case *messages.RegisterWorker:
			if cmd, err := workerRegistration(msg, []string{"build"}); err == nil {
				cmds = append(cmds, cmd)
			}
		}
	}
	return cmds
}
