package peers

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// Dialect returns how to speak to a process from what the state has of it: the label of its
// release, and the reference (RpcEndpointRef) that it sent with its registration.
func Dialect(label string, ref []byte) (rpcenv.Dialect, error) {
	r, err := messages.DecodeRef(ref, javaser.DefaultLimits())
	if err != nil {
		return rpcenv.Dialect{}, fmt.Errorf("read a stored ref: %w", err)
	}
	table, err := tableFor(label, messages.SUIDs(r.Template))
	if err != nil {
		return rpcenv.Dialect{}, err
	}
	return rpcenv.Dialect{Table: table, Ref: r.Template}, nil
}

// WorkerDialect returns how to speak to a worker. A Firesteel worker understands the newest class table.
func WorkerDialect(w *fsm.Worker) (rpcenv.Dialect, error) {
	if w.Kind != fsm.WorkerJVM {
		tables := releases.Tables()
		return rpcenv.Dialect{Table: tables[len(tables)-1]}, nil
	}
	if len(w.Releases) == 0 { // Apply refuses such a worker; a restored snapshot may have one
		return rpcenv.Dialect{}, fmt.Errorf("worker %s reports no Spark version", w.ID)
	}
	return Dialect(w.Releases[0], w.Ref)
}

// tableFor returns the class table of a label's build. A build without a table of its own uses the
// table that has the same class versions.
func tableFor(label string, suids map[string]int64) (*releases.Table, error) {
	build, _ := releases.SplitLabel(label)
	if t, ok := releases.ForBuild(build); ok {
		return t, nil
	}
	_, t, err := releases.Identify(suids)
	if err != nil {
		return nil, fmt.Errorf("find the class table of build %s: %w", label, err)
	}
	return t, nil
}
