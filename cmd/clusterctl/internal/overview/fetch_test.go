package overview

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/client/clienttest"
)

// Masters of two clusters: one of them is shown, and the other one named.
func TestMastersOfTwoClusters(t *testing.T) {
	t.Parallel()
	a, b := clienttest.Serve(t, &clienttest.Master{Cluster: "a"}), clienttest.Serve(t, &clienttest.Master{Cluster: "b"})
	s, err := Fetch(t.Context(), clienttest.Client(t, time.Minute, a.Address, b.Address), false)
	if err != nil {
		t.Fatal(err)
	}
	if s.Cluster != "a" || len(s.Unreachable) != 1 || s.Unreachable[0].Address != b.Address ||
		!strings.Contains(s.Unreachable[0].Problem, "it belongs to another cluster, b") {
		t.Errorf("cluster %s is shown; unreachable: %v", s.Cluster, s.Unreachable)
	}
}
