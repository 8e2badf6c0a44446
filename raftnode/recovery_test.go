package raftnode

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/hashicorp/raft"
)

// newRecoverySim is newSim with nodes that keep the members' progress on a disk, send it to each
// other and end Joining, as masters do.
func newRecoverySim(t *testing.T, seed int64, size int) *sim {
	s := emptySim(t, seed)
	s.asksProgress, s.dirs = true, map[string]string{}
	for i := 1; i <= size; i++ {
		s.dirs[fmt.Sprintf("m%d", i)] = t.TempDir()
	}
	s.work = s.shareProgress
	s.startAll(size)
	s.bootstrap()
	return s
}

// recover completes the configuration of a node that takes part in recovery elections.
func (s *sim) recover(cfg *Config, own *identity) {
	cfg.DataDir = s.dirs[cfg.ID]
	var err error
	if *own, err = claimIdentity(cfg.DataDir, cfg.ID, own.Joining); err != nil {
		s.t.Fatal(err)
	}
	id := cfg.ID
	cfg.ElectionState = func(_ context.Context, _ string, to Server) (ElectionState, error) {
		if n := s.reachable(id, to.ID); n != nil {
			return n.ElectionState()
		}
		return ElectionState{}, errors.New("connection refused")
	}
	cfg.Seen = func() (seen []Server) {
		for _, other := range s.allIDs() {
			if other != id && s.reachable(id, other) != nil {
				seen = append(seen, Server{ID: other, Addr: other})
			}
		}
		return seen
	}
}

// shareProgress does what a leader's autopilot does with the members' progress.
func (s *sim) shareProgress(ctx context.Context, id string) {
	for leader := s.node(id); leader != nil && delay.For(ctx, pilotInterval); {
		for _, other := range s.allIDs() {
			if n := s.reachable(id, other); n != nil {
				n.RecordProgress(leader.Progress())
				if p, err := n.Position(); err == nil {
					leader.recordPosition(other, p)
				}
			}
		}
	}
}

// catchUpAll waits until all nodes that run take part in elections.
func (s *sim) catchUpAll() {
	s.t.Helper()
	for _, id := range s.ids {
		for began := time.Now(); s.node(id) != nil && s.node(id).votesDisabled(); time.Sleep(joinPause) {
			s.catchUp(id)
			if time.Since(began) > 2*time.Minute {
				s.t.Fatalf("%s takes no part in elections: %s", id, s.node(id).ElectionProblem())
			}
		}
	}
}

// catchUp does what a master does that takes no part in elections yet.
func (s *sim) catchUp(id string) {
	n := s.node(id)
	if n == nil || !n.Joining() {
		return
	}
	if leader := s.reachable(id, n.LeaderID()); leader != nil {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		defer cancel()
		if index, err := leader.ReadIndex(ctx); err == nil {
			_ = n.FinishJoining(ctx, index)
		}
	}
}

const joinPause = 200 * time.Millisecond

// disk is a copy of all that a node keeps.
type disk struct {
	storage.Store
	dir string
}

func (s *sim) copyDisk(id string) disk { return s.copyOf(disk{s.stores[id], s.dirs[id]}) }

func (s *sim) copyOf(d disk) disk {
	s.t.Helper()
	dir := s.t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(d.dir)); err != nil {
		s.t.Fatal(err)
	}
	return disk{s.copyStorage(d.Store), dir}
}

// setBack replaces the disk of a node that is down by a backup.
func (s *sim) setBack(id string, d disk) {
	d = s.copyOf(d)
	s.stores[id], s.dirs[id] = d.Store, d.dir
}

// write has commands committed, and waits until every node has recorded it on its disk.
func (s *sim) write(cmds ...string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for _, cmd := range cmds {
		if _, _, err := s.node(s.ids[0]).Propose(ctx, []byte(cmd)); err != nil {
			s.t.Fatalf("write %s: %v", cmd, err)
		}
	}
	time.Sleep(progressSaveInterval + 3*pilotInterval) // virtual
}

// agree checks that all machines hold exactly these commands.
func (s *sim) agree(want ...string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for _, id := range s.ids {
		if _, err := s.node(id).ReadBarrier(ctx); err != nil {
			s.t.Fatalf("%s: %v", id, err)
		}
		if got := s.records[id].order(); !slices.Equal(got, want) {
			s.t.Errorf("%s has %v, want %v", id, got, want)
		}
	}
}

// Masters are set back by backups of different moments. Where they are a majority, the one with the
// newest data is elected once all voters are there, and the term is above every one that was
// forgotten.
func TestMajoritySetBack(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		moments []int // of each node's backup; 0: it is not set back
		leader  string
		want    []string
	}{
		{"three of three", []int{1, 3, 2}, "m2", []string{"a", "b", "c"}},
		{"two of three, one is whole", []int{2, 1, 0}, "m3", []string{"a", "b", "c", "d"}},
		{"five of five", []int{2, 1, 3, 2, 1}, "m3", []string{"a", "b", "c"}},
		{"three of five, two are whole", []int{1, 2, 3, 0, 0}, "", []string{"a", "b", "c", "d"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newRecoverySim(t, 1, len(c.moments))
				defer s.close()
				forgotten := s.setBackTo(c.moments)
				// The whole ones first: a node learns that it was set back only from those that answer.
				for _, id := range slices.Backward(s.ids) {
					s.start(id)
				}
				leader, term := s.newLeader(forgotten)
				if c.leader != "" && leader != c.leader {
					t.Errorf("%s leads", leader)
				}
				if loss := s.node(leader).RecoveryLoss(); !strings.Contains(loss, "are lost") {
					t.Errorf("the leader says %q", loss)
				}
				s.catchUpAll()
				s.agree(c.want...)
				s.write("new")
				s.agree(append(c.want, "new")...)
				for _, id := range s.ids {
					if s.node(id).Joining() || s.node(id).ElectionProblem() != "" {
						t.Errorf("%s: joining %t, %q", id, s.node(id).Joining(), s.node(id).ElectionProblem())
					}
				}
				// From now on it is a cluster like others.
				s.stop(leader)
				s.newLeader(term)
				s.start(leader)
				s.catchUpAll()
				s.agree(append(c.want, "new")...)
			})
		})
	}
}

// setBackTo writes a, b, c and d, and stops all nodes; each then has the disk that it had after so
// many of them. It returns the newest term.
func (s *sim) setBackTo(moments []int) uint64 {
	s.t.Helper()
	lead, term := s.newLeader(0)
	backups := make([]disk, len(moments))
	for moment, cmd := range []string{"a", "b", "c", "d"} {
		s.write(cmd)
		for i, id := range s.ids {
			if moments[i] == moment+1 {
				backups[i] = s.copyDisk(id)
			}
		}
		if err := s.node(lead).TransferLeadership(s.t.Context()); err != nil { // so that each moment has a term
			s.t.Fatal(err)
		}
		lead, term = s.newLeader(term)
	}
	for i, id := range s.ids {
		s.stop(id)
		if moments[i] > 0 {
			s.setBack(id, backups[i])
		}
	}
	return term
}

// While a voter is away there is no leader, and every member says which one to start. It may be the
// one that has what the others forgot.
func TestMajoritySetBackAndOneAway(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newRecoverySim(t, 1, 3)
		defer s.close()
		forgotten := s.setBackTo([]int{1, 2, 0})
		s.start("m1")
		s.start("m2")
		time.Sleep(time.Minute)
		for _, id := range []string{"m1", "m2"} {
			leader, problem := s.node(id).LeaderID(), s.node(id).ElectionProblem()
			const want = "no response from m3; data directory restored from an older backup: m"
			if leader != "" || !strings.Contains(problem, want) {
				t.Errorf("%s: leader %q, %q", id, leader, problem)
			}
		}
		s.start("m3")
		if leader, _ := s.newLeader(forgotten); leader != "m3" {
			t.Errorf("%s leads", leader)
		}
		s.catchUpAll()
		s.agree("a", "b", "c", "d")
	})
}

// Two voters that were set back to one moment cannot detect it, and elect one of them. The third
// one, which comes later, has to drop what only it still has, and reports that.
func TestMajoritySetBackToOneMoment(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newRecoverySim(t, 1, 3)
		defer s.close()
		_, term := s.newLeader(0)
		s.write("a")
		backups := map[string]disk{"m1": s.copyDisk("m1"), "m2": s.copyDisk("m2")}
		s.write("b")
		for _, id := range s.ids {
			s.stop(id)
		}
		var logged bytes.Buffer
		s.logs = slog.NewTextHandler(&logged, nil)
		for id, backup := range backups {
			s.setBack(id, backup)
			s.start(id)
		}
		s.newLeader(term)
		s.start("m3")
		s.catchUpAll()
		s.agree("a")
		for _, id := range s.ids {
			s.stop(id)
		}
		if text := logged.String(); strings.Count(text, "acknowledged commands are lost") != 1 ||
			!strings.Contains(text, "node=m3 reason=") {
			t.Errorf("not reported once, by m3:\n%s", text)
		}
	})
}

// A volume that is not mounted looks like an empty disk. Its data must not count as lost.
func TestMajoritySetBackAndOneEmpty(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newRecoverySim(t, 1, 3)
		defer s.close()
		s.setBackTo([]int{1, 0, 2})
		mounted := disk{s.stores["m2"], s.dirs["m2"]}
		s.wipe("m2")
		s.dirs["m2"], s.joining["m2"] = t.TempDir(), true
		for _, id := range s.ids {
			s.start(id)
		}
		time.Sleep(time.Minute)
		leader, problem := s.node("m1").LeaderID(), s.node("m1").ElectionProblem()
		if leader != "" || !strings.Contains(problem, "empty disk: m2") {
			t.Errorf("leader %q, %q", leader, problem)
		}
		s.stop("m2")
		s.setBack("m2", mounted)
		s.start("m2")
		s.newLeader(0)
		s.catchUpAll()
		s.agree("a", "b", "c", "d")
	})
}

// Masters that were set back may not know the present voters. They vote for one that is not in
// their own configuration, and a master that was replaced meanwhile has no vote.
func TestMajoritySetBackBeyondAReplacement(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newRecoverySim(t, 1, 3)
		defer s.close()
		s.newLeader(0)
		s.write("a")
		old := map[string]disk{"m1": s.copyDisk("m1"), "m2": s.copyDisk("m2")}
		s.stop("m3")
		s.mu.Lock() // the leader's autopilot reads the ids
		s.ids = []string{"m1", "m2", "m4"}
		s.mu.Unlock()
		s.dirs["m4"] = t.TempDir()
		s.wipe("m4")
		s.start("m4")
		s.write("b")
		lead, _ := s.newLeader(0)
		if lead == "m3" {
			lead, _ = s.newLeader(s.ledTerm - 1)
		}
		n := s.node(lead)
		if err := errors.Join(n.AddVoter(t.Context(), "m4", "m4"), n.RemoveServer(t.Context(), "m3")); err != nil {
			t.Fatal(err)
		}
		s.write("c")
		for _, id := range s.ids {
			s.stop(id)
		}
		for id, d := range old {
			s.setBack(id, d)
		}
		before := s.ledTerm
		for _, id := range []string{"m4", "m3", "m2", "m1"} {
			s.start(id)
		}
		if leader, _ := s.newLeader(before); leader != "m4" {
			t.Errorf("%s leads", leader)
		}
		s.catchUpAll()
		s.agree("a", "b", "c")
		s.stop("m3")
	})
}

// A backup may be of a time that the masters have forgotten. Its entries are not taken for those
// that were written since.
func TestBackupOfAForgottenTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newRecoverySim(t, 1, 3)
		defer s.close()
		s.newLeader(0)
		s.write("a")
		old := s.copyDisk("m3")
		forgotten := s.setBackTo([]int{1, 2, 0})
		late := disk{s.stores["m3"], s.dirs["m3"]}
		s.setBack("m3", old)
		for _, id := range s.ids {
			s.start(id)
		}
		s.newLeader(forgotten)
		s.catchUpAll()
		s.agree("a", "b") // of m2
		s.write("e", "f", "g", "h", "i", "j", "k")
		s.stop("m3")
		s.setBack("m3", late)
		s.start("m3")
		s.catchUpAll()
		s.agree("a", "b", "e", "f", "g", "h", "i", "j", "k")
	})
}

// TestSetBackAtRandom sets masters back, and crashes them while they recover, at random. A term has
// one leader, the logs agree, and nothing is lost that is still on a disk.
func TestSetBackAtRandom(t *testing.T) {
	t.Parallel()
	seeds := 6 // FIRESTEEL_SEEDS=1000 makes a long run, FIRESTEEL_SEED says where it begins
	if n, err := strconv.Atoi(os.Getenv("FIRESTEEL_SEEDS")); err == nil {
		seeds = n
	}
	first, err := strconv.ParseInt(os.Getenv("FIRESTEEL_SEED"), 10, 64)
	if err != nil {
		first = 1
	}
	for seed := first; seed < first+int64(seeds); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { setBackAtRandom(t, seed) })
			if t.Failed() {
				t.Logf("to replay: FIRESTEEL_SEED=%d FIRESTEEL_SEEDS=1 "+
					"go test -count=5 -run TestSetBackAtRandom ./raftnode", seed)
			}
		})
	}
}

func setBackAtRandom(t *testing.T, seed int64) {
	s := newRecoverySim(t, seed, 3+2*int(seed%2))
	defer s.close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for _, id := range s.ids {
		go func() {
			for delay.For(ctx, joinPause) {
				s.catchUp(id)
			}
		}()
	}
	s.newLeader(0)
	written := 0
	for range 3 {
		backups := map[string][]disk{}
		// Each backup is of another moment: masters that were all set back to one moment cannot
		// know it.
		for range len(s.ids) + s.rng.Intn(3) {
			s.write(fmt.Sprint("c", written))
			written++
			id := s.ids[s.rng.Intn(len(s.ids))]
			synctest.Wait()
			backups[id] = append(backups[id], s.copyDisk(id))
		}
		s.write(fmt.Sprint("c", written))
		written++
		for _, id := range s.ids {
			s.stop(id)
		}
		for _, id := range s.ids {
			if old := backups[id]; len(old) > 0 && s.rng.Intn(4) > 0 {
				s.setBack(id, old[s.rng.Intn(len(old))])
			}
		}
		s.forgetTerms()
		kept := s.onDisks()
		for _, i := range s.rng.Perm(len(s.ids)) {
			time.Sleep(time.Duration(s.rng.Intn(3000)) * time.Millisecond)
			s.start(s.ids[i])
		}
		for range s.rng.Intn(6) {
			time.Sleep(time.Duration(s.rng.Intn(4000)) * time.Millisecond)
			id := s.ids[s.rng.Intn(len(s.ids))]
			s.stop(id)
			if old := backups[id]; len(old) > 0 && s.rng.Intn(3) == 0 {
				s.setBack(id, old[s.rng.Intn(len(old))])
				s.forgetTerms()
				left := s.onDisks()
				kept = slices.DeleteFunc(kept, func(cmd string) bool { return !slices.Contains(left, cmd) })
			}
			time.Sleep(time.Duration(s.rng.Intn(2000)) * time.Millisecond)
			s.start(id)
		}
		s.write(fmt.Sprint("c", written))
		written++
		s.catchUpAll()
		s.agreeOn(kept)
	}
}

// entries returns the log of a node, by term and index.
func (s *sim) entries(id string) map[LogEnd]raft.Log {
	s.t.Helper()
	logs, out := s.stores[id].Logs, map[LogEnd]raft.Log{}
	last, err := logs.LastIndex()
	for i := uint64(1); err == nil && i <= last; i++ {
		var entry raft.Log
		if err = logs.GetLog(i, &entry); err == nil {
			out[LogEnd{entry.Term, entry.Index}] = entry
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

// onDisks returns the commands that any log has.
func (s *sim) onDisks() (cmds []string) {
	for _, id := range s.ids {
		for _, entry := range s.entries(id) {
			if entry.Type != raft.LogCommand {
				continue
			}
			batch, err := decodeEntry(entry.Data)
			if err != nil {
				s.t.Fatal(err)
			}
			for _, cmd := range batch {
				cmds = append(cmds, string(cmd))
			}
		}
	}
	return cmds
}

// forgetTerms removes the recorded leaders of terms that are on no disk any more: masters that were
// set back cannot know these terms.
func (s *sim) forgetTerms() {
	newest := uint64(0)
	for _, id := range s.ids {
		term, err := s.stores[id].Stable.GetUint64([]byte("CurrentTerm"))
		if err != nil {
			s.t.Fatal(err)
		}
		newest = max(newest, term)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.leaders, func(term uint64, _ string) bool { return term > newest })
	s.ledTerm = min(s.ledTerm, newest)
}

// agreeOn checks that all machines have done the same, with nothing missing of what was kept, and
// that no two logs have different entries in one place.
func (s *sim) agreeOn(kept []string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	places := map[LogEnd]string{}
	for _, id := range s.ids {
		if _, err := s.node(id).ReadBarrier(ctx); err != nil {
			s.t.Fatalf("%s: %v", id, err)
		}
		order := s.records[id].order()
		if first := s.records[s.ids[0]].order(); !slices.Equal(order, first) {
			s.t.Errorf("%s has %v, %s has %v", id, order, s.ids[0], first)
		}
		for _, cmd := range kept {
			if !slices.Contains(order, cmd) {
				s.t.Errorf("%s was on a disk, and %s lacks it: %v", cmd, id, order)
			}
		}
		for place, entry := range s.entries(id) {
			if before, ok := places[place]; ok && before != string(entry.Data) {
				s.t.Errorf("%+v: %q on %s, and %q elsewhere", place, entry.Data, id, before)
			}
			places[place] = string(entry.Data)
		}
	}
}

func TestPlanElection(t *testing.T) {
	t.Parallel()
	voters := []Server{{ID: "m1", Voter: true}, {ID: "m2", Voter: true}, {ID: "m3", Voter: true}, {ID: "spare"}}
	whole := func(term, index uint64) ElectionState {
		return ElectionState{Term: term, Log: LogEnd{term, index}, Servers: voters}
	}
	setBack := func(term, index uint64) ElectionState {
		s := whole(term, index)
		s.Memory = MemorySetBack
		return s
	}
	empty, knows := whole(9, 90), setBack(1, 1)
	empty.Memory, knows.Leader = MemoryEmpty, "m9"
	for _, c := range []struct {
		name      string
		members   map[string]ElectionState
		candidate string
		above     uint64
		problem   string
	}{
		{"a later term beats a longer log",
			map[string]ElectionState{"m1": setBack(2, 50), "m2": setBack(3, 5), "m3": whole(1, 9)},
			"m2", 2, "elected: m2"},
		{"the lowest id of equal logs",
			map[string]ElectionState{"m1": setBack(1, 50), "m2": setBack(3, 5), "m3": whole(3, 5)},
			"m2", 3, "elected: m2"},
		{"an ordinary election will do",
			map[string]ElectionState{"m1": setBack(2, 5), "m2": whole(3, 5), "m3": whole(3, 5)}, "", 0, "under way"},
		{"a voter is away",
			map[string]ElectionState{"m1": setBack(2, 5), "m2": setBack(3, 5), "spare": whole(3, 5)}, "",
			0, "no response from m3"},
		{"a voter is empty",
			map[string]ElectionState{"m1": setBack(2, 5), "m2": setBack(3, 5), "m3": empty}, "", 0, "empty disk: m3"},
		{"a spare has more",
			map[string]ElectionState{
				"m1": setBack(2, 5), "m2": setBack(3, 5), "m3": setBack(1, 1), "spare": whole(3, 6),
			},
			"", 0, "newer data than all voters"},
		{"a member knows a leader",
			map[string]ElectionState{"m1": setBack(2, 5), "m2": setBack(3, 5), "m3": knows},
			"", 0, "m3 reports the leader m9"},
	} {
		p := planElection(c.members)
		if p.candidate != c.candidate || p.above != c.above || !strings.Contains(p.problem, c.problem) {
			t.Errorf("%s: %+v", c.name, p)
		}
	}
}
