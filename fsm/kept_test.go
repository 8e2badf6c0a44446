package fsm

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
	"pgregory.net/rapid"
)

var writeKept = flag.Bool("write", false, "write testdata/format-N.json.gz of the newest format again")

// keptLog is a log of commands from the first entry on, with what they led to when it was written.
type keptLog struct {
	Name    string
	Entries []keptEntry
}

type keptEntry struct {
	Commands [][]byte
	Digest   string // the first digits of the state's digest after the entry
}

func (l *keptLog) add(entries [][][]byte) {
	for _, commands := range entries {
		l.Entries = append(l.Entries, keptEntry{Commands: commands})
	}
}

// The logs of every released format lead to the digests that were recorded with them. If they do
// not, masters of two releases would disagree about the state during an upgrade.
func TestKeptLogs(t *testing.T) {
	t.Parallel()
	if *writeKept {
		writeKeptLogs(t, keptPath(NewestFormat()))
	}
	files, err := filepath.Glob("testdata/format-*.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	for format := 1; format < NewestFormat()-len(nextFormats); format++ { // the newest may be unreleased
		if !slices.Contains(files, keptPath(format)) {
			t.Fatalf("%s not found: every released format needs recorded logs", keptPath(format))
		}
	}
	for i := range files {
		path := keptPath(i + 1) // the names sort 10 before 2
		accepted := map[uint16]bool{}
		for _, l := range readKeptLogs(t, path) {
			s := l.replay(t, path, accepted)
			if again := restoredFrom(t, s); again.Digest() != s.Digest() {
				t.Errorf("%s, log %s: the state has another digest after a snapshot", path, l.Name)
			}
		}
		for n, c := range formats[i].commands {
			if !accepted[n] {
				t.Errorf("%s has no %T that is carried out", path, c())
			}
		}
	}
}

func keptPath(format int) string { return fmt.Sprintf("testdata/format-%d.json.gz", format) }

// replay applies a log and notes the commands that were carried out.
func (l *keptLog) replay(t *testing.T, path string, accepted map[uint16]bool) *State {
	t.Helper()
	m := New(Config{Fatal: func(err error) { t.Fatalf("%s, log %s: %v", path, l.Name, err) }})
	for i, e := range l.Entries {
		results := m.Apply(uint64(i+1), 1, e.Commands)
		if got := shortDigest(m.State()); got != e.Digest {
			t.Fatalf("%s, log %s: after entry %d the digest is %s, and was %s. This change needs a new version of the "+
				"format: CONTRIBUTING.md, \"a format version\"", path, l.Name, i+1, got, e.Digest)
		}
		for j, result := range results {
			if DecodeResult(result, nil) == nil {
				accepted[binary.BigEndian.Uint16(e.Commands[j])] = true
			}
		}
	}
	if err := m.State().Invariants(); err != nil {
		t.Errorf("%s, log %s: %v", path, l.Name, err)
	}
	return m.State()
}

func shortDigest(s *State) string { return s.Digest()[:16] }

func restoredFrom(t *testing.T, s *State) *State {
	t.Helper()
	m := New(Config{})
	if err := m.Restore(bytes.NewReader(snapshotOf(t, s))); err != nil {
		t.Fatal(err)
	}
	return m.State()
}

func readKeptLogs(t *testing.T, path string) (logs []keptLog) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err == nil {
		err = json.NewDecoder(z).Decode(&logs)
	}
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return logs
}

// newKeptLogs returns logs with every command of the format: a random one, and one with all fields
// of the commands set, whose state is restored from a snapshot in a third.
func newKeptLogs(t *testing.T) []keptLog {
	t.Helper()
	random := keptLog{Name: "random"}
	random.add(rapid.Custom(func(t *rapid.T) [][][]byte {
		r := newRandomMachine(t)
		defer r.sub.Close()
		r.raiseFormat()
		for range 150 {
			r.apply(t)
		}
		return r.log
	}).Example(1))

	h := firstFormat(t)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.worker("w", func(w *Worker) { w.Resources = map[string][]string{"gpu": {"0", "1"}} })
	h.place(h.app(1), "w")
	h.placeDriver(h.driver(), "w")
	h.driver()
	_, run := heldDriver(h)
	h.do(&NoteFenceEnd{Run: run, Fence: 1, Until: 70}, nil)
	h.do(&ReleaseDriver{ID: run, Fence: 1}, nil)
	id := h.driver()
	h.placeDriver(id, "w")
	h.do(&DriverStateChanged{ID: id, State: DriverFailed, Exception: "it failed", WorkerID: "w", Retained: 10}, nil)
	job := h.driver(func(d *Driver) { d.Cores, d.Job = 0, &DetachedJob{"folder", 1, 128, id, nil} })
	h.placeDriver(job, "w")
	h.do(&CommitJournal{job, JournalPart{Writer: 7}}, nil)
	h.do(&CommitJournal{job, JournalPart{7, 2, 1}}, nil)
	asked := Request{Since: 1, Dated: true, Origin: &history.Origin{User: "ana", Via: history.ViaREST}}
	for i, c := range []Command{&KillDriver{ID: h.driver(), Retained: 10}, &RecordAction{Action: "snapshot save"}} {
		asked.ID = fmt.Sprintf("by somebody %d", i)
		if err := h.apply(asked.Encode(c), c, nil); err != nil {
			t.Fatal(err)
		}
	}
	h.stopIdleServer()
	h.useSpares()
	h.reachLimits()
	h.usePool()
	queued := h.driver()
	h.do(&ConfigureQueues{Config: queuesNamed("default", "etl")}, nil)
	h.do(&MoveWork{ID: queued, Queue: "etl", Priority: new(5)}, nil)
	h.do(&HoldWork{ID: queued, Operator: true}, nil)
	h.worker("shared", func(w *Worker) { w.IsolationProblem = IsolationTurnedOff })
	all := commands()
	slices.Reverse(all) // those that take the worker away come last
	for i, c := range append(all, commands()...) {
		var refusal *Refusal
		if err := h.request(fmt.Sprintf("request-%d", i), c, nil); err != nil && !errors.As(err, &refusal) {
			t.Fatal(err)
		}
	}
	every := keptLog{Name: "every command"}
	every.add(h.log)

	fresh := firstFormat(t)
	fresh.do(&SetCluster{ID: "other", Voters: 1, Format: NewestFormat()}, nil)
	for _, c := range restoreCommands(h.snapshot(), 4<<10) {
		fresh.do(c, nil)
	}
	restore := keptLog{Name: "restore"}
	restore.add(fresh.log)

	logs := []keptLog{random, every, restore, keptSchedules(t), keptPreemption(t), keptSessions(t),
		keptCleanRuns(t), keptFixedCatalogs(t), keptUpgrade(t), keptRetries(t), keptLosses(t),
		keptBackfill(t), keptAccounts(t), keptFinishedUpgrade(t)}
	return slices.Concat(logs, keptHolds(t), keptYielding(t))
}

func writeKeptLogs(t *testing.T, path string) {
	t.Helper()
	logs := newKeptLogs(t)
	for i := range logs {
		m := New(Config{})
		for j := range logs[i].Entries {
			e := &logs[i].Entries[j]
			m.Apply(uint64(j+1), 1, e.Commands)
			e.Digest = shortDigest(m.State())
		}
	}
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	z, err := gzip.NewWriterLevel(f, gzip.BestCompression)
	if err == nil {
		err = errors.Join(json.NewEncoder(z).Encode(logs), z.Close(), f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// keptPreemption returns a log with a reservation, and with the usage of more than a day.
func keptPreemption(t *testing.T) keptLog {
	h, giver, claimant := contested(t)
	h.preempt(5, claimOf(claimant, giver, 1, PreemptFairShare))
	h.claimMemory()
	h.do(&FinishApplication{AppID: giver.ID, State: AppFinished, At: 30 * hourMS}, nil)
	return h.keptLog("preemption")
}

// keptSchedules returns a log in which runs of a schedule end in every way, and a secret is set and removed.
func keptSchedules(t *testing.T) keptLog {
	h := firstFormat(t)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.addSchedule(0)
	for i, state := range []DriverState{DriverFinished, DriverFailed, DriverFinished} {
		h.do(&DriverStateChanged{ID: h.startRun(int64(100 + i)), State: state, At: int64(500 + i), Retained: 1}, nil)
	}
	expired := h.startRun(200)
	h.do(&ExpireRun{KillDriver{ID: expired, At: 600}}, nil)
	h.do(&DriverStateChanged{ID: expired, State: DriverKilled, At: 601, Retained: 1}, nil)
	h.do(&AdvanceSchedule{Step: *h.runFor(300).Step, Rejection: "rejected", At: 700}, nil)
	lost := h.startRun(400)
	h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil)
	h.do(&ReleaseDriver{ID: lost, Fence: 1}, nil)
	h.do(&RequestRun{Key: nightly, Due: 1, At: 800}, nil)
	h.do(&RequestRuns{Key: nightly, Due: []int64{2, 3}, At: 850}, nil)
	h.do(&TestWebhook{Name: "chat", At: 900}, nil)
	notice, _ := h.m.State().nextNotice("chat")
	h.do(&NoteDelivery{Webhook: "chat", Number: notice.Number}, nil)
	secret := Secret{ID: SecretID{Group: "etl", Name: "db"}, KeyID: "key", Ciphertext: []byte("sealed"), Updated: 1}
	h.do(&SetSecret{secret}, nil)
	h.do(&RemoveSecret{secret.ID}, nil)
	h.do(addUser("cy", RoleSubmitter, "cy"), nil)
	h.do(putCatalog("a", "etl", true, 0), nil)
	h.do(putCatalog("b", "etl", true, 0), nil)
	h.do(&SetDefaultCatalog{"cy", DefaultCatalog{Name: "a"}}, nil)
	h.do(&RemoveCatalog{"a"}, nil)
	h.do(&NoteConnectUse{ConnectUse{"cy", 1}}, nil)
	l := keptLog{Name: "schedules and secrets"}
	l.add(h.log)
	return l
}

// keptSessions returns a log in which a Connect client wakes a server, which is replaced after the session.
func keptSessions(t *testing.T) keptLog {
	h := firstFormat(t)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.worker("w", func(w *Worker) { w.Kind = WorkerFiresteel })
	server, app := h.idleServer("a", 1, 2000)
	h.do(&NoteRejection{AppID: app.ID, Rejection: &Rejection{Request: "KillExecutors", Reason: "r", At: 2500}}, nil)
	h.do(&NoteRun{Notes: RunNotes{RunID: server, FailedStreams: 1}, WorkerID: "w", StreamFailure: "r", At: 2500}, nil)
	client := h.driver(func(d *Driver) { d.Client = &ConnectClient{User: "ana", Server: "a"} })
	h.placeDriver(client, "w")
	session := ClientSession{Run: client, User: "ana", ID: "s"}
	h.do(&AttachSession{ServerID: server, Session: session, At: 3000}, nil)
	h.do(&DetachSession{ServerID: server, Session: session}, nil)
	h.do(&WithdrawServer{ID: server, Reason: WithdrawnReplaced, At: 4000, Retained: 10}, nil)
	l := keptLog{Name: "sessions"}
	l.add(h.log)
	return l
}
