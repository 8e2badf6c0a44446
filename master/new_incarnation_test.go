package master

import (
	"net"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// A worker's id comes back at another address, as when its machine was cut off and it was started
// elsewhere: what the old incarnation runs is held, unless its process is seen to be gone.
func TestNewIncarnationAtAnotherAddress(t *testing.T) {
	t.Parallel()
	for name, held := range map[string]bool{"silent": true, "gone": false, "behind a firewall": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			listener, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections, and never answers
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			if name != "silent" {
				_ = listener.Close() // connections are refused
			}
			m := openOne(t)
			elsewhere := workerSideAt(t, "127.0.0.1:0", "inc-2")
			old := helloOf(elsewhere, "w1")
			old.Port, old.DriverLeaseMs = int32(listener.Addr().(*net.TCPAddr).Port), 3_600_000
			w := session(t, m, elsewhere, old)
			w.welcome()
			eventually(t, m, "attached", attached(m, "w1"))
			id := restOf(t, m).ask("POST", "create", submissionBody("spark.driver.supervise", "true")).SubmissionID
			if l := w.next().GetLaunchDriver(); l.GetRunId() != id {
				t.Fatalf("launched: %v", l)
			}
			if name == "gone" {
				w.silent.Store(true)
				eventually(t, m, "suspected", func(s *fsm.State) bool {
					old, _ := s.Worker("w1")
					return old.Health().SuspectedSince != 0
				})
			}
			next := helloOf(elsewhere, "w1")
			next.Incarnation = "inc-2"
			w2 := session(t, m, elsewhere, next)
			w2.welcome()
			if held {
				eventually(t, m, "it is held", func(s *fsm.State) bool {
					d, ok := s.Driver(id)
					return ok && d.State == fsm.DriverRelaunching && d.FenceMS > 0 && attached(m, "w1")(s)
				})
				return
			}
			if l := w2.next().GetLaunchDriver(); l.GetDriverId() != id || l.GetRunId() == id {
				t.Errorf("launched: %v", l)
			}
		})
	}
}
