package fsm

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func restoredAs(t *testing.T, cluster string, backup []byte) *harness {
	h := onCluster(newHarness(t), cluster)
	h.restore(backup)
	return h
}

func TestRestoreReusesNoUserNumber(t *testing.T) {
	t.Parallel()
	holders := map[int]string{}
	add := func(h *harness, name string) int {
		h.do(addUser(name, RoleSubmitter, "token-"+name), nil)
		number := h.userRecord(name).Number
		if holder, taken := holders[number]; taken {
			t.Errorf("%s has number %d of %s", name, number, holder)
		}
		holders[number] = name
		return number
	}
	lost := onCluster(newHarness(t), "lost")
	withoutUsers := lost.snapshot()
	add(lost, "ana")
	backup := lost.snapshot()
	lost.restore(backup)
	if n := add(lost, "carol"); n != 2 {
		t.Errorf("a cluster's own snapshot skipped to number %d", n)
	}
	second := restoredAs(t, "second", backup)
	secondBackup := second.snapshot()
	if n := add(second.restored(), "dave"); n <= userNumberGap || second.userRecord("ana").Number != 1 {
		t.Errorf("dave has number %d, and ana %d", n, second.userRecord("ana").Number)
	}
	if n := add(restoredAs(t, "third", secondBackup), "eve"); n <= 2*userNumberGap {
		t.Errorf("number %d after two restores", n)
	}
	add(restoredAs(t, "same backup again", backup), "fay")
	add(restoredAs(t, "older backup", withoutUsers), "gus")
}

func TestRestoreRevivesNoLimitedToken(t *testing.T) {
	t.Parallel()
	lost := onCluster(newHarness(t), "lost")
	for id, uses := range map[string]int{"once": 1, "unlimited": 0, "leaked": 0} {
		k := testToken(id)
		k.Role, k.User, k.Groups, k.Uses, k.Expires = RoleWorker, "", nil, uses, 0
		lost.do(&CreateToken{Token: k}, nil)
	}
	h := restoredAs(t, "new", lost.snapshot())
	lost.do(&RevokeToken{"leaked", 20}, nil)
	h.restore(lost.snapshot())
	for id, want := range map[string]error{"once": ErrTokenRevoked, "unlimited": nil, "leaked": ErrTokenRevoked} {
		if k, _ := h.m.State().Token(id); !errors.Is(k.Check(30), want) {
			t.Errorf("%s: %+v", id, k)
		}
	}
}

func TestRestoreReusesNoGeneration(t *testing.T) {
	t.Parallel()
	lost := onCluster(newHarness(t), "lost")
	ana := addUser("ana", RoleSubmitter, "ana")
	lost.do(ana, nil)
	restored := restoredAs(t, "new", lost.snapshot())
	for _, h := range []*harness{lost, restored} {
		h.do(&RotateUser{Name: "ana", Secret: ana.Secret, Token: testToken("second"), At: ana.At}, nil)
		h.do(addUser("carol", RoleSubmitter, "carol"), nil)
	}
	for name, want := range map[string]int{"ana": 2, "carol": 1} {
		before, after := lost.userRecord(name).Generation, restored.userRecord(name).Generation
		if before != want || after <= userNumberGap {
			t.Errorf("%s: generation %d in the lost cluster, and %d after the restore", name, before, after)
		}
	}
}

func TestReservedUserNumbersAreSkipped(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, c := range []struct {
		name           string
		reserved, want int
		effective      bool
	}{
		{name: "ana", reserved: 1500, want: 1501, effective: true},
		{name: "bob", reserved: 1501, want: 1502},
		{name: "cy", reserved: 1 << 30, want: maxReservedUser + 1, effective: true},
		{name: "dave", reserved: 1 << 30, want: maxReservedUser + 2},
	} {
		effective := h.m.State().ShouldReserveUser(c.reserved)
		h.do(&ReserveNumbers{User: c.reserved}, nil)
		h.do(addUser(c.name, RoleSubmitter, c.name), nil)
		if got := h.userRecord(c.name).Number; got != c.want || effective != c.effective {
			t.Errorf("%+v: number %d, effective %t", c, got, effective)
		}
	}
}

// A restore sets back everything in the state. Whoever adds a field decides here why that is safe.
func TestRestoreClassifiesEveryCounter(t *testing.T) {
	t.Parallel()
	const (
		skipped  = "a restore skips a range"
		timed    = "a restore skips a range unless the IDs contain the time"
		replaced = "replaced at the next login"
		fresh    = "not taken from the backup"
		internal = "never used outside one cluster's state"
		repeated = "clusterd restore prints the command that repeats a later change"
		plain    = "neither identifies nor revokes anything"
	)
	for record, classes := range map[reflect.Type]map[string]string{
		reflect.TypeFor[counters](): {
			skipped: "ExecutorID UserNumberFloor",
			timed:   "AppNumber DriverNum",
			fresh: "ClusterID Index Term Quorum RemovalPause Format TicketKey RestoredFrom Uptime " +
				"Revert ConfirmedTerm",
			internal: "AppSeq DriverSeq EndSeq RequestSeq",
			repeated: "NameLinking Queues Pools Settings",
			"the later claim of a free account is lost, and its next user takes it": "AccountClaims",
			plain: "UsageSince UsageHoursSince Next ConnectUses CreatedFormat Upgrade",
		},
		reflect.TypeFor[poolState](): {fresh: "Instances", internal: "LastID", repeated: "Pools"},
		reflect.TypeFor[User](): {
			skipped:  "Number Generation FirstGeneration",
			internal: "Predecessors",
			repeated: "Name Role LocalGroups Secrets ProviderRole Removed Readded FormerIdentities Identity Link OIDC",
			replaced: "ProviderGroups LoginRole",
			plain:    "Created Updated DefaultCatalog",
		},
		reflect.TypeFor[Token](): {
			"random":                      "ID Hash",
			"a restore revokes the token": "Uses Used",
			skipped:                       "UserNumber",
			repeated:                      "Revoked PinnedRole",
			"constant":                    "Role User Groups Note CreatedBy Created Expires",
		},
		reflect.TypeFor[RevokedCertificate](): {"random": "Serial", repeated: "Subject At Expires By"},
	} {
		var classified, fields []string
		for _, names := range classes {
			classified = append(classified, strings.Fields(names)...)
		}
		for _, f := range reflect.VisibleFields(record) {
			fields = append(fields, f.Name)
		}
		if !slices.Equal(sortedSet(classified), sortedSet(fields)) {
			t.Errorf("%s has the fields\n%v, but these are classified:\n%v", record, sortedSet(fields),
				sortedSet(classified))
		}
	}
}
