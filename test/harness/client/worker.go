package client

import (
	"context"
	"fmt"
)

// WorkerState is the answer to GET /json/ of a worker (Spark's JsonProtocol.writeWorkerState): the
// executors that it runs.
type WorkerState struct {
	ID         string           `json:"id"`
	CoresUsed  int              `json:"coresused"`
	MemoryUsed int              `json:"memoryused"`
	Executors  []WorkerExecutor `json:"executors"`
}

// WorkerExecutor is one executor that a worker runs.
type WorkerExecutor struct {
	App    string `json:"appid"`
	ID     int    `json:"id"`
	Memory int    `json:"memory"`
}

// ReadWorker reads the state of a worker from its web UI, http://host:port.
func ReadWorker(ctx context.Context, web string) (WorkerState, error) {
	return get[WorkerState](ctx, web+"/json/")
}

// CompareWorker returns an error if a worker reports other cores or memory in use than the master
// has for it.
func (s MasterState) CompareWorker(w WorkerState) error {
	m, ok := s.Worker(w.ID)
	if !ok {
		return fmt.Errorf("master %s does not know worker %s", s.URL, w.ID)
	}
	if m.CoresUsed != w.CoresUsed || m.MemoryUsed != w.MemoryUsed {
		return fmt.Errorf("worker %s runs %v on %d cores and %d MiB, master %s has %d cores and %d MiB in use there",
			w.ID, w.Executors, w.CoresUsed, w.MemoryUsed, s.URL, m.CoresUsed, m.MemoryUsed)
	}
	return nil
}
