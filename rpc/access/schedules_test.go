package access

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestRightsOnASchedule(t *testing.T) {
	t.Parallel()
	ben := func(groups ...string) *Caller { return managed("ben", fsm.RoleSubmitter, groups...) }
	type rights struct{ read, operate, control bool }
	all := rights{read: true, operate: true, control: true}
	for name, x := range map[string]struct {
		caller *Caller
		group  string // of the schedule
		want   rights
	}{
		"owner":           {caller: managed("ana", fsm.RoleSubmitter), group: "team", want: all},
		"operator":        {caller: managed("ben", fsm.RoleOperator), want: all},
		"group member":    {caller: ben("team"), group: "team", want: rights{read: true, operate: true}},
		"shared by group": {caller: ben("friends"), group: "team", want: rights{read: true}},
		"shared by name":  {caller: managed("friend", fsm.RoleSubmitter), want: rights{read: true}},
		"unmanaged user":  {caller: &Caller{Role: fsm.RoleSubmitter, User: "ben"}},
		"another group":   {caller: ben("others"), group: "team"},
		"unnamed group":   {caller: ben("")},
		"modify ACL":      {caller: &Caller{Role: fsm.RoleSubmitter, User: "ben", Managed: true, endsAll: true}},
	} {
		sc := &fsm.Schedule{Key: fsm.ScheduleKey{Owner: "ana"}, Spec: &fsm.ScheduleSpec{Group: x.group},
			Admission: fsm.Admission{ViewUsers: []string{"friend"}, ViewGroups: []string{"friends"}}}
		ctx := WithCaller(t.Context(), x.caller)
		got := rights{read: CheckRead(ctx, ReadersOfSchedule(sc)) == nil,
			operate: CheckOperateSchedule(ctx, sc) == nil, control: CheckControlSchedule(ctx, sc) == nil}
		if got != x.want {
			t.Errorf("%s: rights = %+v, want %+v", name, got, x.want)
		}
	}
}

// scheduleOwner returns the caller as whom a user's schedules run.
func (c *cluster) scheduleOwner(t *testing.T, name string) *Caller {
	t.Helper()
	owner, err := OwnerOfSchedule(c.State(), &fsm.Schedule{Key: fsm.ScheduleKey{Owner: name}}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return owner
}

func (c *cluster) checkScheduleDenied(t *testing.T, name, want string) {
	t.Helper()
	owner, err := OwnerOfSchedule(c.State(), &fsm.Schedule{Key: fsm.ScheduleKey{Owner: name}}, time.Now())
	if owner != nil || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("the schedule of %q runs as %v, with the error %v; want the error %q", name, owner, err, want)
	}
}

func TestScheduleRunsWithItsOwnersCurrentRights(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.addUser(t, "ana", 1)
	checkCaller(t, c.scheduleOwner(t, "ana"), "ana (submitter)", "team")
	if !c.scheduleOwner(t, "ana").Managed {
		t.Error("the owner is not a managed user")
	}
	c.apply(t, &fsm.UpdateUser{Name: "ana", Role: fsm.RoleOperator, ClearGroups: true, At: 2})
	checkCaller(t, c.scheduleOwner(t, "ana"), "ana (operator)")
	c.apply(t, &fsm.UpdateUser{Name: "ana", Role: fsm.RoleViewer, At: 3})
	c.checkScheduleDenied(t, "ana", "now has the role viewer")
	c.addUser(t, "ben", 4)
	c.apply(t, &fsm.RemoveUser{Name: "ben", At: 5})
	c.checkScheduleDenied(t, "ben", "no valid token")
	c.checkScheduleDenied(t, "", "created without authentication")
}

func TestScheduleOfAnUnmanagedUserUsesTheNewestValidToken(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.issue(t, token.Spec{User: "ana", Role: fsm.RoleViewer})
	c.issue(t, token.Spec{User: "ana", At: time.Now().Add(-time.Hour), TTL: time.Minute})
	oldestFirst := []string{"t1", "t3", "t2"}
	for i, id := range oldestFirst {
		_, record := newToken(t, token.Spec{User: "ana", Groups: []string{id}, At: time.Unix(int64(i+1), 0)})
		record.ID = id
		c.apply(t, &fsm.CreateToken{Token: record})
	}
	for _, id := range slices.Backward(oldestFirst) {
		checkCaller(t, c.scheduleOwner(t, "ana"), "ana (submitter)", id)
		c.apply(t, &fsm.RevokeToken{ID: id, At: 1})
	}
	c.checkScheduleDenied(t, "ana", "no valid token that can submit")
}
