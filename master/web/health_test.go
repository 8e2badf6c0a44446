package web

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

func TestWorkerHealth(t *testing.T) {
	t.Parallel()
	m := fsm.New(fsm.Config{})
	var cmds [][]byte
	at := time.UnixMilli(1_000_000)
	for i, id := range []string{"dead", "flaps", "suspect", "well"} {
		cmds = append(cmds, fsm.Encode(&fsm.RegisterWorker{Worker: fsm.Worker{ID: id, Host: "h", Port: i + 1, Cores: 1,
			MemoryMB: 1, Incarnation: "1", Registered: 1}}, ""))
	}
	penalty := &fsm.FlapPenalty{Weight: 2, DoubleEvery: 2, MinQuarantineMs: 5000, MaxQuarantineMs: 5000, DecayMs: 1000}
	for _, c := range []fsm.Command{
		&fsm.WorkerLost{ID: "dead", At: 2, Reason: "test", FlapPenalty: penalty},
		&fsm.SuspectWorker{ID: "flaps", At: 999_000, FlapPenalty: penalty},
		&fsm.SuspectWorker{ID: "suspect", Since: 999_500, Reason: "silent", At: 999_900},
		&fsm.SetRemovalPause{Pause: fsm.RemovalPause{Since: 999_800, Until: 1_014_800, Suspects: 5, Workers: 9}},
	} {
		cmds = append(cmds, fsm.Encode(c, ""))
	}
	m.Apply(1, 1, cmds)
	got, err := json.Marshal(workerHealth(m.State(), at))
	want := `{"suspects":[{"id":"suspect","since":999500,"reason":"silent"}],"quarantined":[{"id":"flaps",` +
		`"until":1004000,"flaps":2}],` +
		`"restarting":[],"diskFull":[],"removalPause":{"since":999800,"until":1014800,"suspects":5,"workers":9}}`
	if err != nil || string(got) != want {
		t.Errorf("%s, %v\nwant %s", got, err, want)
	}
	got, err = json.Marshal(workerHealth(m.State(), at.Add(time.Minute)))
	if err != nil || string(got) == want {
		t.Errorf("%s, %v", got, err)
	}
	if got, _ := json.Marshal(workerHealth(fsm.New(fsm.Config{}).State(),
		at)); string(got) != `{"suspects":[],"quarantined":[],"restarting":[],"diskFull":[],"removalPause":null}` {
		t.Errorf("%s", got)
	}
}

func workerHealth(s *fsm.State, at time.Time) view.WorkerHealth {
	return view.NewReader(s, scheduler.Settings{}, at).WorkerHealth()
}
