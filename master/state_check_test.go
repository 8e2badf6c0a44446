package master

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// erring carries one command out otherwise than all other masters do.
type erring struct {
	raftnode.Machine
	command, instead []byte
}

func (e erring) Apply(index, term uint64, cmds [][]byte) [][]byte {
	own := make([][]byte, len(cmds))
	for i, c := range cmds {
		if own[i] = c; string(c) == string(e.command) {
			own[i] = e.instead
		}
	}
	return e.Machine.Apply(index, term, own)
}

// A master comes to another state than the others: it is found out, and begins again without one.
// One that leads hands over first.
func TestMasterWithAWrongState(t *testing.T) {
	t.Parallel()
	s := newMasterSet(t)
	s.becomes("m1 m2 m3", 1)
	for _, leads := range []bool{false, true} {
		wrong := follower(t, s.all()).cfg.ID
		command := func(at int64) *fsm.RemoveMaster {
			return &fsm.RemoveMaster{ID: fmt.Sprint("nobody-", leads),
				At: at}
		}
		for id := range s.configs { // all are opened again, one after the other, with a checker that is quick
			cfg := s.configs[id]
			cfg.stateChecks, cfg.wrapMachine = 200*time.Millisecond, nil
			cfg.Restart = func() { s.exits <- id + " restart" }
			if id == wrong {
				cfg.wrapMachine = func(m raftnode.Machine) raftnode.Machine {
					return erring{m, fsm.Encode(command(7), ""), fsm.Encode(command(8), "")}
				}
			}
			s.configs[id] = cfg
			s.stop(id)
			s.start(id)
			s.becomes("m1 m2 m3", 1)
		}
		if leads {
			s.call(s.any(), func(ctx context.Context, c clusterpb.QuorumClient) error {
				_, err := c.TransferLeadership(ctx, &clusterpb.TransferLeadershipRequest{Id: wrong})
				return err
			})
		}
		if err := leaderOf(t, s.all()).quorum.ProposeLocal(t.Context(), command(7), nil); err != nil {
			t.Fatal(err)
		}
		s.exited(wrong + " restart")
		s.stop(wrong)
		cfg := s.configs[wrong]
		cfg.wrapMachine = nil // else it would err again
		s.configs[wrong] = cfg
		m := s.start(wrong)
		eventually(t, m, "it has begun again, and caught up", func(*fsm.State) bool { return !m.node.Joining() })
		s.becomes("m1 m2 m3", 1)
		if _, err := os.Stat(filepath.Join(m.cfg.DataDir, "discarded.snapshot")); err != nil {
			t.Errorf("the wrong state is not kept: %v", err)
		}
	}
}

func TestDivergenceWithoutAMajorityStopsNothing(t *testing.T) {
	t.Parallel()
	command := func(id string) *fsm.RemoveMaster { return &fsm.RemoveMaster{ID: "nobody" + id, At: 7} }
	masters := openThree(t, func(cfg *Config) {
		id := cfg.ID
		cfg.stateChecks = 200 * time.Millisecond
		cfg.Restart = func() { t.Errorf("%s discards its state", id) }
		cfg.wrapMachine = func(m raftnode.Machine) raftnode.Machine {
			return erring{m, fsm.Encode(command(""), ""), fsm.Encode(command(id), "")}
		}
	})
	if err := leaderOf(t, masters).quorum.ProposeLocal(t.Context(), command(""), nil); err != nil {
		t.Fatal(err)
	}
	eventually(t, masters[0], "the status reports it", func(*fsm.State) bool {
		return strings.Contains(fmt.Sprint(leaderOf(t, masters).quorum.Masters().Masters), "no majority agrees")
	})
	for _, m := range masters {
		if err := m.quorum.Propose(t.Context(), &fsm.RecordAction{Action: "test"}, nil); err != nil {
			t.Errorf("%s: %v", m.cfg.ID, err)
		}
	}
}
