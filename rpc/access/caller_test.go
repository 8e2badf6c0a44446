package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// rightsOf lists what a caller may do with the cluster, and with work that belongs to ana.
func rightsOf(ctx context.Context, s *fsm.State) string {
	shared := fsm.Admission{ViewUsers: []string{"friend"}, ViewGroups: []string{"friends"}}
	d, a := &fsm.Driver{Owner: "ana", Admission: shared}, &fsm.App{Owner: "ana", Admission: shared}
	var rights []string
	add := func(right string, checks ...bool) {
		switch {
		case !slices.Contains(checks, false):
			rights = append(rights, right)
		case slices.Contains(checks, true):
			rights = append(rights, fmt.Sprint(right, checks)) // the checks disagree
		}
	}
	add("view", MayView(ctx), MayOpen(ctx, "/workers/"), CheckCall(ctx, "Admin/Status") == nil)
	add("see", SeesDriver(ctx, d), SeesApp(ctx, s, a), !errors.Is(CheckSee(ctx, ReadersOfDriver(d)), ErrPrivate))
	add("read", CheckRead(ctx, ReadersOfDriver(d)) == nil, !errors.Is(CheckRead(ctx, ReadersOfApp(s, a)), ErrPrivate))
	add("read-all", ReadsAll(ctx))
	add("submit", CheckSubmit(ctx) == nil, status.Code(CheckCall(ctx, "Admin/SubmitDriver")) != codes.PermissionDenied)
	add("kill", CheckEndDriver(ctx, d) == nil, CheckEnd(ctx, OwnersOfApp(s, a)...) == nil)
	add("kill-all", EndsAll(ctx))
	add("audit", MayOpen(ctx, "/audit/"), CheckCall(ctx, "Admin/ListAudit") == nil)
	return strings.Join(rights, " ")
}

func TestRights(t *testing.T) {
	t.Parallel()
	const all = "view see read read-all submit kill kill-all audit"
	ben := func(groups ...string) *Caller { return managed("ben", fsm.RoleSubmitter, groups...) }
	on, listed := ACLs{Enabled: true}, Users{Names: []string{"ben"}}
	for name, x := range map[string]struct {
		caller *Caller
		acls   ACLs
		want   string
	}{
		"the master itself": {want: all},
		"another master":    {caller: &Caller{Role: fsm.RoleMaster}, want: all},
		"no authentication": {caller: unrestricted(), want: all},
		"operator":          {caller: managed("ben", fsm.RoleOperator), acls: on, want: all},
		"owner":             {caller: managed("ana", fsm.RoleSubmitter), want: "view see read submit kill"},
		"demoted owner":     {caller: managed("ana", fsm.RoleViewer), want: "view see read"},
		"shared by name":    {caller: managed("friend", fsm.RoleSubmitter), want: "view see read submit"},
		"shared by group":   {caller: ben("friends"), want: "view see read submit"},
		"another user":      {caller: ben("others"), want: "view see submit"},
		"unmanaged viewer":  {caller: &Caller{Role: fsm.RoleViewer, User: "ben"}, want: "view see"},

		"excluded owner":  {caller: managed("ana", fsm.RoleSubmitter), acls: on, want: "see read submit kill"},
		"excluded user":   {caller: ben(), acls: on, want: "submit"},
		"excluded viewer": {caller: &Caller{Role: fsm.RoleViewer, User: "ben"}, acls: on},
		"disabled ACLs":   {caller: ben(), acls: ACLs{Admin: listed}, want: "view see submit"},
		"view ACL for all groups": {caller: ben(), acls: ACLs{Enabled: true, View: Users{Groups: []string{"*"}}},
			want: "view see submit"},
		"modify ACL": {caller: ben(), acls: ACLs{Enabled: true, View: listed, Modify: listed},
			want: "view see submit kill kill-all"},
		"admin ACL": {caller: ben(), acls: ACLs{Enabled: true, Admin: listed},
			want: "view see read read-all submit kill kill-all"},
	} {
		x.acls.apply(x.caller)
		ctx := WithCaller(t.Context(), x.caller)
		if got := rightsOf(ctx, fsmtest.New(t).State()); got != x.want {
			t.Errorf("%s: rights = %q, want %q", name, got, x.want)
		}
		if !MayOpen(ctx, "/me/") || !MayOpen(ctx, "/logPage/") {
			t.Errorf("%s cannot open the pages about their own work", name)
		}
	}
}

func TestOnlyAuthenticatedUsersAreReaders(t *testing.T) {
	t.Parallel()
	for _, c := range []*Caller{
		nil, unrestricted(), {User: "ana"}, {Role: fsm.RoleWorker, User: "worker w1"}, {Role: fsm.RoleViewer},
	} {
		if IsReader(WithCaller(t.Context(), c), Users{Names: []string{"*", ""}}) {
			t.Errorf("%v is a reader", c)
		}
	}
	if unrestricted().Authenticated() {
		t.Error("the caller on a cluster without authentication is authenticated")
	}
}

func TestOnlyACheckedNameStaysWhole(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", 200)
	for checked, want := range map[bool]string{true: long, false: ""} {
		o := RequestOrigin(history.Origin{User: long, Address: long, Checked: checked})
		if (o.User == long) != checked || o.Address == long {
			t.Errorf("origin = %+v, want every text but a checked name shortened", o)
		}
		if got := CheckedUser(history.WithOrigin(t.Context(), o)); got != want {
			t.Errorf("CheckedUser = %q, want %q", got, want)
		}
	}
	if got := CheckedUser(t.Context()); got != "" {
		t.Errorf("CheckedUser = %q without an origin", got)
	}
	for submitter, principal := range map[string]string{long: long, "ana": "ben"} {
		d := &fsm.Driver{Owner: "team", SubmittedBy: history.Origin{User: submitter, Checked: true}.Bounded(),
			Admission: fsm.Admission{Principal: principal}}
		if got, want := OwnersOfDriver(d), []string{"team", submitter}; !slices.Equal(got, want) {
			t.Errorf("owners = %q, want %q", got, want)
		}
	}
}

func TestUniqueNameChangesOnlyWithTheHolder(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	unknown := UniqueName(c.State(), "ana")
	c.addUser(t, "ana", 1)
	if first := UniqueName(c.State(), "ana"); unknown != "ana" || first != "ana" {
		t.Errorf("the name is %q before users add and %q afterwards, want ana", unknown, first)
	}
}

// Only the handlers of these methods check whose work is requested.
func TestMethodsForUsersWhoMayNotViewTheCluster(t *testing.T) {
	t.Parallel()
	want := []string{"Access/WhoAmI", "Admin/ListApps", "Admin/ListDrivers", "Admin/ReadLog", "Admin/ShowApp",
		"Admin/ShowDriver", "Admin/WatchDriver", "Schedules/ListSchedules", "Schedules/ShowSchedule"}
	ctx := WithCaller(t.Context(), &Caller{Role: fsm.RoleViewer, hidden: true})
	for method, r := range methods {
		if err := CheckCall(ctx, method); !r.public && (err == nil) != slices.Contains(want, method) {
			t.Errorf("%s: error %v; want only %v to be admitted", method, err, want)
		}
	}
}
