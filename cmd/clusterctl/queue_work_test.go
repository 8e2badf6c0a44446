package main

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestChangedQueuesAreLookedUpConcurrently(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = time.Second
		changes := []*clusterpb.QueueChange{{Key: "preemption.enabled"}}
		for i := range 2 * queueLookups {
			changes = append(changes, &clusterpb.QueueChange{Queue: fmt.Sprint(i / 2)})
		}
		began := time.Now()
		work := workOfQueues(changes, func(name string) affected {
			time.Sleep(roundTrip) // in virtual time
			return affected{record: name}
		})
		if took := time.Since(began); took != roundTrip || len(work) != queueLookups {
			t.Fatalf("%d queues took %s, want %d in %s", len(work), took, queueLookups, roundTrip)
		}
		for i, w := range work {
			if w.record != fmt.Sprint(i) {
				t.Errorf("result %d is of queue %s", i, w.record)
			}
		}
	})
}
