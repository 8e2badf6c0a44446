package servers

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/submission/admission"
)

func (c *cluster) addMember(name string, groups ...string) Spec {
	c.Do(&fsm.AddUser{Name: name, Role: fsm.RoleSubmitter, Groups: groups,
		Secret: fsm.UserSecret{Salt: make([]byte, 16)}, Token: fsm.Token{ID: name, Hash: make([]byte, 32)}}, nil)
	return Spec{Kind: fsm.ConnectServer, By: admission.Submitter{User: name}}
}

func TestServerOfFormerMemberIsStopped(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("w", 8, "4.3")
	ana, bob := c.start(c.addMember("ana", "team")), c.start(c.addMember("bob", "team"))
	c.Do(&fsm.UpdateUser{Name: "ana", AddGroups: []string{"other"}}, nil)
	c.Do(&fsm.UpdateUser{Name: "bob", RemoveGroups: []string{"team"}}, nil)
	c.stopFormerMembers(t.Context())
	if _, running := c.Find(ana.Key); !running {
		t.Error("the server of a user who has joined a group was stopped")
	}
	if end := c.LastEnd(bob.Key); end == nil || !strings.Contains(end.Error(), "left a group") {
		t.Errorf("the end of the former member's server: %v", end)
	}
}

func TestSpareWithOtherGroupsIsNotUsed(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]*fsm.UpdateUser{
		"unchanged": {Name: "ana"},
		"joined":    {Name: "ana", AddGroups: []string{"other"}},
		"left":      {Name: "ana", ClearGroups: true},
	} {
		l := newLeader(t, 0, 8)
		spec := l.addMember("ana", "team")
		l.deps.Settings.ConnectServers.WarmUsers = []string{"ana"}
		spare := l.warm()
		l.Do(change, nil)
		if used := l.start(spec).ID == spare; used != (name == "unchanged") {
			t.Errorf("%s: the spare was assigned: %v", name, used)
		}
		if left := l.pass(0); len(left) != 0 {
			t.Errorf("%s: the spares are %v", name, left)
		}
	}
}
