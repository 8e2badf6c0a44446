package servers

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// startJob gives a job its server, and lets the leader see both.
func (l *leader) startJob(job *ConnectJob, settings map[string]string) (serverID string) {
	l.t.Helper()
	spec := connectSpec("ana")
	spec.Job, spec.Properties = job, settings
	server, err := l.startSuitable(l.t.Context(), spec)
	if err != nil {
		l.t.Fatal(err)
	}
	if d, _ := l.State().Driver(server.ID); d.Waiting() {
		l.launch(server.ID, 1024, l.port)
	}
	l.pass(0)
	return server.ID
}

func (l *leader) finish(ids ...string) {
	for _, id := range ids {
		l.Do(&fsm.DriverStateChanged{ID: id, State: fsm.DriverFinished, Retained: 10}, nil)
	}
}

func TestRepeatedJobGetsASpare(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string]map[string]string{
		"defaults": nil, "own settings": {"spark.executor.memory": "768m"},
	} {
		t.Run(name, func(t *testing.T) {
			l := leaderWith(t, automaticSpares, 8)
			first := l.job()
			server := l.startJob(first, settings)
			if ids := l.pass(sparePause); len(ids) != 0 {
				t.Fatalf("spares beside the running job = %v, want none", ids)
			}
			l.finish(first.Run.ID, server)
			spare := l.warm()
			l.elect()
			if ids := l.pass(0); len(ids) != 1 || ids[0] != spare {
				t.Fatalf("spares after a failover = %v, want %s", ids, spare)
			}

			second := l.job()
			if server = l.startJob(second, settings); server != spare {
				t.Fatalf("server of the second job = %s, want the spare %s", server, spare)
			}
			l.finish(second.Run.ID, server)
			if ids := l.pass(sparePause); len(ids) != 1 || ids[0] == spare {
				t.Errorf("spares after the second job = %v, want a new one", ids)
			}
			if ids := l.pass(automaticSpares.AutoWarmPeriod); len(ids) != 0 {
				t.Errorf("spares after the period = %v, want none", ids)
			}
		})
	}
}

func TestUserOfNotebooksAndJobsHasOneSpare(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 8)
	l.NoteUse(t.Context(), "")
	l.warm()
	job := l.job()
	l.finish(l.startJob(job, nil), job.Run.ID)
	if wishes := l.spares.wanted(l.State(), l.at); len(wishes) != 1 {
		t.Errorf("wishes = %+v, want one", wishes)
	}
}

func TestScheduledRunGetsNoSpareAfterwards(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 8)
	job := l.job()
	id := l.startJob(job, nil)
	server, _ := l.State().Driver(id)
	l.finish(job.Run.ID, server.ID)
	scheduled := *job.Run
	scheduled.Scheduled = &fsm.ScheduledBy{}
	clear(l.spares.submitters)
	l.spares.noteJob(&scheduled, server)
	if ids := l.pass(0); len(ids) != 0 {
		t.Errorf("spares = %v, want none", ids)
	}
}
