package submission

import (
	"encoding/json"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/master/submission/rest"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

// FuzzSubmission: a submission becomes a command that every master accepts and that keeps the
// state's invariants, or is refused.
func FuzzSubmission(f *testing.F) {
	body, err := json.Marshal(map[string]any{
		"action": "CreateSubmissionRequest", "clientSparkVersion": "4.1.4", "appResource": "file:/x/app.jar",
		"mainClass": "org.acme.Main",
		"sparkProperties": map[string]string{"spark.app.name": "etl", "spark.driver.cores": "2",
			"spark.driver.resource.gpu.amount": "1", submitTime: "1"},
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(body)
	submit, err := messages.Encode(&messages.RequestSubmitDriver{Driver: descriptionOf("-Da=b")},
		messages.Env{Classes: newestTable()})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(submit)
	s := newServer(f)
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, cmd := range commandsOf(s, b) {
			fsmtest.CheckCommand(t, cmd)
		}
	})
}

// commandsOf reads bytes as a message of Spark's client and as a REST request.
func commandsOf(s *Server, b []byte) (cmds []fsm.Command) {
	add := func(d *messages.DriverDescription, names requestKey) {
		if cmd, err := s.driverCommand(submittedDriver{driver: d, label: "build",
			table: newestTable(), key: names}); err == nil {
			cmds = append(cmds, cmd)
		}
	}
	msg, err := messages.Decode(b, javaser.Limits{MaxDepth: 64, MaxHandles: 4096, MaxElements: 1 << 16})
	if submit, ok := msg.(*messages.RequestSubmitDriver); err == nil && ok && submit.Driver != nil {
		driver := *submit.Driver
		driver.Tree = nil
		add(&driver, rpcKey(wire.Address{Host: "h", Port: 1}, submit.Driver))
	}
	if r, err := rest.ParseRequest(b); err == nil {
		if d, err := r.Driver().Describe("spark://m:7077", nil); err == nil {
			add(d, restKey("key", r.Driver()))
		}
	}
	return cmds
}
