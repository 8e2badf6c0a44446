package master

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

func get(t *testing.T, m *Master, path string) (status int, body string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, m.WebURL()+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	raw, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(raw)
}

// Every master is ready while there is a leader; the leader alone has the figures of the cluster.
func TestMetricsAndProbes(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	leader := leaderOf(t, masters)
	for _, m := range masters {
		if code, body := get(t, m, "/readyz"); code != http.StatusOK {
			t.Errorf("/readyz of %s: %d %s", m.cfg.ID, code, body)
		}
		code, body := get(t, m, "/metrics")
		if code != http.StatusOK {
			t.Errorf("/metrics of %s: %d %s", m.cfg.ID, code, body)
		}
		for _, line := range []string{"firesteel_raft_is_leader 1\n", "firesteel_quorum_voters 3\n",
			"firesteel_workers{state=\"alive\"} 0\n"} {
			if strings.Contains(body, line) != (m == leader) {
				t.Errorf("%s, leader %s: %sis there: %v", m.cfg.ID, leader.cfg.ID, line, m != leader)
			}
		}
	}
	last := masters[0]
	for _, m := range masters[1:] {
		if err := m.Stop(); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for { // the lease of a leader lasts a moment longer
		code, body := get(t, last, "/readyz")
		if code == http.StatusServiceUnavailable && strings.HasPrefix(body, "no leader: ") {
			break
		}
		if !delay.For(ctx, 20*time.Millisecond) {
			t.Fatalf("/readyz without a quorum: %d %s", code, body)
		}
	}
	if code, body := get(t, last, "/healthz"); code != http.StatusOK {
		t.Errorf("/healthz without a quorum: %d %s", code, body)
	}
}
