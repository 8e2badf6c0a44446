package worker

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/firesteel/firesteel/worker/workertest"
)

func TestStaleMasterDoesNotHideTheNewTerm(t *testing.T) {
	t.Parallel()
	respond := func(w http.ResponseWriter, cluster string, term int) {
		fmt.Fprintf(w, `{"clusterId":%q,"leader":"m1","term":%d,"masters":[{"id":"m1"}]}`, cluster, term)
	}
	staleRead := make(chan struct{})
	masters := []string{
		workertest.Serve(t, func(w http.ResponseWriter, _ *http.Request) {
			respond(w, "c", 3)
			close(staleRead)
		}),
		workertest.Serve(t, func(w http.ResponseWriter, _ *http.Request) { respond(w, "other", 9) }),
		workertest.Serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }),
		workertest.Serve(t, func(w http.ResponseWriter, _ *http.Request) {
			<-staleRead
			time.Sleep(20 * time.Millisecond)
			respond(w, "c", 4)
		}),
	}
	if got := highestTerm(t.Context(), masters, "c", 3, time.Minute); got != 4 {
		t.Errorf("term %d, want 4", got)
	}
}
