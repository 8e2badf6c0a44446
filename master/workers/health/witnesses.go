package health

import (
	"context"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// A witness is a responsive Firesteel worker that probes for the leader. Gossip cannot take its place: it
// probes a given worker only by chance, and stock Spark Workers and drivers are not members.

const (
	// witnessTimeout limits a witness's probes, and witnessPatience the wait for its report.
	witnessTimeout  = 500 * time.Millisecond
	witnessPatience = 2 * witnessTimeout
	maxWitnesses    = 3
	// maxCandidates bounds the search for witnesses in a large cluster.
	maxCandidates = 200
	// maxProbedDrivers keeps a request within what a worker probes at once. The next check takes the rest.
	maxProbedDrivers = 31
)

// witnesses returns some of the Firesteel workers that are not suspected. They vary from call to call.
func (m *Monitor) witnesses() (ids []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	candidates := 0
	for id, t := range m.workers {
		if t.record.Kind == fsm.WorkerFiresteel && t.state == healthy {
			ids = append(ids, id)
		}
		candidates++
		if len(ids) == maxWitnesses || candidates == maxCandidates {
			break
		}
	}
	return ids
}

// askWitnesses returns whether any witness gets a response at each address. An address is missing if no
// witness has probed it.
func (m *Monitor) askWitnesses(ctx context.Context, addresses []string) map[string]bool {
	if m.deps.AskWitness == nil || m.deps.LoseExecutor == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, witnessPatience)
	defer cancel()
	responds := map[string]bool{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, id := range m.witnesses() {
		all.Go(func() {
			found := m.deps.AskWitness(ctx, id, addresses, witnessTimeout)
			mu.Lock()
			defer mu.Unlock()
			for address, reached := range found {
				responds[address] = responds[address] || reached
			}
		})
	}
	all.Wait()
	return responds
}
