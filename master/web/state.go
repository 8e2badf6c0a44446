package web

import (
	"net/http"

	"github.com/firesteel/firesteel/fsm"
)

// Digest is the answer to GET /v1/digest. Masters at the same index must have the same digest. It
// reads the whole state.
type Digest struct {
	Index  uint64 `json:"index"`
	Term   uint64 `json:"term"` // of the entry at the index
	Digest string `json:"digest"`
}

func digestOf(s *fsm.State) Digest {
	return Digest{Index: s.Index(), Term: s.Term(), Digest: s.Digest()}
}

// Executors is the answer to GET /v1/executors: every executor that has not ended, with its worker.
// Spark's /json/ has only their totals.
type Executors struct {
	Index     uint64     `json:"index"`
	Executors []Executor `json:"executors"` // by worker, then application
}

// Executor is one executor that has not ended.
type Executor struct {
	App      string `json:"app"`
	ID       int    `json:"id"`
	Worker   string `json:"worker"`
	Cores    int    `json:"cores"`
	MemoryMB int    `json:"memory"`
	State    string `json:"state"`
}

func executorsOf(s *fsm.State) Executors {
	out := Executors{Index: s.Index(), Executors: []Executor{}}
	for w := range s.Workers() {
		for e := range s.ExecutorsOn(w.ID) {
			out.Executors = append(out.Executors, Executor{e.AppID, e.ID, e.WorkerID, e.Cores, e.MemoryMB,
				e.State.String()})
		}
	}
	return out
}

// stateHandler serves a view of the replicated state.
func stateHandler(m Master, view func(*fsm.State) any) http.Handler {
	return consistent(m, func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, view(m.State()))
	})
}
