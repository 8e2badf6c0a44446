package master

import (
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/task/cluster"
	"google.golang.org/grpc"
)

func TestBacklogLimitCoversAllKinds(t *testing.T) {
	t.Parallel()
	m := follower(t, openThree(t, func(c *Config) { c.Spark.Submissions.PendingPerUser = 1 }))
	conn := func() *grpc.ClientConn {
		conn, err := patientConn(nil, m.RPCAddr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	if _, err := admitDriver(t, m, conn, "ana", cluster.Admission{}); err != nil {
		t.Fatal(err)
	}
	kinds := maps.Clone(tokenAdmitters)
	kinds["Spark application"] = admitSpark
	for kind, admit := range kinds {
		_, err := admit(t, m, conn, "ana", cluster.Admission{})
		if err == nil || !strings.Contains(err.Error(), config.KeyMaxPendingPerUser) {
			t.Errorf("%s: got %v", kind, err)
		}
	}
	if _, err := admitSpark(t, m, conn, "bob", cluster.Admission{}); err != nil {
		t.Errorf("another user: %v", err)
	}
}
