package fsm

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func testIdentity(subject string) Identity { return Identity{"https://id.example", subject} }

func loginAs(name, subject string, role Role) *LoginIdentity {
	return &LoginIdentity{Login: Login{Name: name, Identity: testIdentity(subject), Role: role, At: 15},
		Secret: testSecret("a")}
}

// logIn applies a login with a CLI token, as the web UI proposes it.
func (h *harness) logIn(c *LoginIdentity, token string) {
	h.t.Helper()
	c.Token = new(testToken(token))
	asked := Request{Origin: &history.Origin{User: c.Login.Name, Via: history.ViaWeb, Checked: true}}
	if err := h.apply(asked.Encode(c), c, nil); err != nil {
		h.t.Fatal(err)
	}
}

func inFormat4(t *testing.T) *harness {
	h := firstFormat(t)
	h.do(&RaiseFormat{4}, nil)
	return h
}

func withRole(role Role) func(*Token) { return func(k *Token) { k.Role, k.Groups = role, nil } }

func TestIdentityOutlastsItsName(t *testing.T) {
	h := newHarness(t)
	h.do(loginAs("ana", "1", RoleSubmitter), nil)
	h.logIn(loginAs("anna", "1", RoleOperator), "t1")
	if k, _ := h.m.State().Token("t1"); k.User != "ana" || h.grants("t1") != "operator []" {
		t.Errorf("the renamed account has a token of %s: %s", k.User, h.grants("t1"))
	}
	h.refusedFor(UserOtherIdentity, loginAs("ana", "2", RoleSubmitter))
	otherIssuer := loginAs("ana", "1", RoleSubmitter)
	otherIssuer.Login.Identity.Issuer = "https://other.example"
	h.refusedFor(UserOtherIdentity, otherIssuer)
	h.refusedFor(UserInvalid, loginAs("ben", "", RoleSubmitter))

	h.do(&RemoveUser{Name: "ana", At: 30}, nil)
	h.refusedFor(UserRemoved, loginAs("anna", "1", RoleSubmitter))
	h.do(&SetLinkByName{Enabled: true}, nil)
	h.do(addUser("ana", RoleSubmitter, "t2"), nil)
	h = h.restored()
	h.refusedFor(UserReplaced, loginAs("anna", "1", RoleSubmitter))
	h.refusedFor(UserNotLinked, loginAs("ana", "2", RoleSubmitter))

	h.do(addUser("anna", RoleSubmitter, "t3"), nil)
	h.do(&LinkUser{Name: "anna", Identity: testIdentity("1")}, nil)
	h.logIn(loginAs("ana", "1", RoleViewer), "t4")
	h.wantGrants(map[string]string{"t4": "submitter [etl]"})
	h.refusedFor(UserIdentityTaken, &LinkUser{Name: "ana", Identity: testIdentity("1")})
}

func TestNewClusterNeedsLinks(t *testing.T) {
	h := firstFormat(t)
	h.do(&SetCluster{ID: "c", Format: NewestFormat()}, nil)
	h.token("t0", withRole(RoleSubmitter))
	h.refusedFor(UserNotLinked, loginAs("ana", "1", RoleViewer))
	h.do(&RevokeToken{ID: "t0", At: 12}, nil)
	h.refusedFor(UserNotLinked, loginAs("ana", "1", RoleViewer))
	inFile := loginAs("etl", "2", RoleViewer)
	inFile.Login.InUsersFile = true
	h.refusedFor(UserNotLinked, inFile)

	h.do(addUser("ana", RoleOperator, "t1"), nil)
	h.refusedFor(UserNotLinked, loginAs("ana", "1", RoleOperator))
	h.do(&LinkUser{Name: "ana"}, nil)
	h.logIn(loginAs("ana", "1", RoleViewer), "t2")
	h.refusedFor(UserOtherIdentity, loginAs("ana", "3", RoleViewer))
	h.wantGrants(map[string]string{"t1": "operator [etl]", "t2": "operator [etl]"})
	h.do(&LinkUser{Name: "ana", Identity: testIdentity("3"), At: 20}, nil)
	h.wantGrants(map[string]string{"t1": "operator [etl]", "t2": ErrTokenRevoked.Error()})
}

func TestLoginKeepsIssuedTokens(t *testing.T) {
	h := newHarness(t)
	h.logIn(loginAs("ana", "1", RoleSubmitter), "t1")
	h.token("t2", withRole(RoleSubmitter), func(k *Token) { k.UserNumber = 1 })
	h.do(loginAs("ana", "1", RoleViewer), nil)
	h.wantGrants(map[string]string{"t1": "viewer []", "t2": "submitter []"})
	h.do(loginAs("ana", "1", RoleAdministrator), nil)
	h.wantGrants(map[string]string{"t1": "administrator []", "t2": "submitter []"})

	h.refusedFor(UserLastAdmin, loginAs("ana", "1", RoleViewer))
	h.refusedFor(UserLastAdmin, &UnlinkUser{Name: "ana", At: 20})
	h.do(addUser("root", RoleAdministrator, "t3"), nil)
	h.do(&UpdateUser{Name: "ana", Role: RoleViewer}, nil)
	h.do(loginAs("ana", "1", RoleAdministrator), nil)
	h.wantGrants(map[string]string{"t1": "viewer []", "t2": "viewer []"})
}

// Users of format 4 bind at their next login, as what they were created.
func TestExistingUsersBind(t *testing.T) {
	h := inFormat4(t)
	for i, name := range []string{"local", "root"} {
		h.do(addUser(name, RoleOperator+Role(i), "t"+name), nil)
	}
	for _, name := range []string{"local", "root", "promoted", "made-admin"} {
		h.do(&LoginUser{Name: name, Role: RoleViewer, Secret: testSecret("a"), At: 12}, nil)
	}
	h.do(&UpdateUser{Name: "promoted", Role: RoleOperator}, nil)
	h.do(&UpdateUser{Name: "made-admin", Role: RoleAdministrator}, nil)
	h.token("issued", withRole(RoleAdministrator), func(k *Token) { k.User = "made-admin" })
	h.do(&RevokeToken{ID: "issued", At: 13}, nil)
	h.do(&RaiseFormat{NewestFormat()}, nil)

	h.refusedFor(UserIsAdministrator, loginAs("root", "1", RoleAdministrator))
	h.refusedFor(UserIsAdministrator, loginAs("made-admin", "2", RoleViewer))
	h.logIn(loginAs("local", "3", RoleSubmitter), "t1")
	h.wantGrants(map[string]string{"t1": "submitter [etl]", "tlocal": "operator [etl]"})
	h.do(&UpdateUser{Name: "local", Role: RoleAdministrator}, nil)
	h.refusedFor(UserIsAdministrator, loginAs("local", "3", RoleAdministrator))
	h.wantGrants(map[string]string{"t1": "submitter [etl]"})

	h.do(&SetLinkByName{At: 20}, nil)
	h.logIn(loginAs("promoted", "4", RoleViewer), "t2")
	h.wantGrants(map[string]string{"t1": ErrTokenRevoked.Error(), "t2": "operator []"})
	h.refusedFor(UserOtherIdentity, loginAs("promoted", "5", RoleViewer))
}

// An SSO user who was promoted to administrator, and shares the name with nobody, is not locked out.
func TestPromotedAdministratorBinds(t *testing.T) {
	h := inFormat4(t)
	login := &LoginUser{Name: "ana", Role: RoleViewer, Secret: testSecret("a"), Token: new(testToken("t1")), At: 12}
	asked := Request{Origin: &history.Origin{User: "ana", Via: history.ViaWeb, Checked: true}}
	if err := h.apply(asked.Encode(login), login, nil); err != nil {
		t.Fatal(err)
	}
	h.do(&UpdateUser{Name: "ana", Role: RoleAdministrator}, nil)
	if m, err := h.m.State().MatchLogin(loginAs("ana", "1", RoleViewer).Login); m.Role != RoleAdministrator {
		t.Errorf("a login during the upgrade gets the role %s: %v", m.Role, err)
	}
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.logIn(loginAs("ana", "1", RoleViewer), "t2")
	h.wantGrants(map[string]string{"t1": "administrator []", "t2": "administrator []"})
	h.refusedFor(UserOtherIdentity, loginAs("ana", "2", RoleAdministrator))
}

func TestIdentitiesAreRestored(t *testing.T) {
	h := onCluster(inFormat4(t), "old")
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	before := h.snapshot()
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.do(loginAs("ben", "1", RoleViewer), nil)
	bound := h.snapshot()
	h.do(&SetLinkByName{}, nil)
	h.do(&UnlinkUser{Name: "ben"}, nil)
	h.restore(bound)
	h.refusedFor(UserNotLinked, loginAs("ben", "1", RoleViewer))
	h.refusedFor(UserNotLinked, loginAs("ana", "2", RoleViewer))

	for _, snapshot := range [][]byte{before, bound} {
		fresh := onCluster(newHarness(t), "new")
		fresh.restore(snapshot)
		fresh.do(loginAs("ana", "2", RoleViewer), nil)
	}
	other := onCluster(newHarness(t), "other")
	other.do(loginAs("benjamin", "1", RoleViewer), nil)
	other.restore(bound)
	if u := other.userRecord("ben"); u.Bound() || other.m.State().LinksByName() {
		t.Errorf("a cluster with users took an identity twice, or linking by name: %+v", u)
	}
}

// usageOf returns the core-hours of a name by AccountUsage.RemovedUser.
func (h *harness) usageOf(name string) map[int]float64 {
	hours := map[int]float64{}
	for _, a := range h.m.State().UsageReport(0, 100*hourMS, 100*hourMS).Accounts {
		if a.User == name {
			hours[a.RemovedUser] += a.CoreHours
		}
	}
	return hours
}

func TestUsageSeparatesHoldersOfAName(t *testing.T) {
	h := onCluster(inFormat4(t), "c")
	h.worker("w")
	hold := func(token string, from, minutes int64) (snapshot []byte) {
		add := addUser("ana", RoleSubmitter, token)
		add.At = from
		h.do(add, nil)
		id := h.driver(func(d *Driver) { d.Owner, d.Cores, d.Submitted = "ana", 1, from })
		snapshot = h.snapshot()
		h.do(&ApplyPlan{Drivers: []DriverPlacement{{id, "w"}}, At: from}, nil)
		h.do(&DriverStateChanged{ID: id, State: DriverFinished, WorkerID: "w", At: from + minutes*60_000}, nil)
		h.do(&RemoveUser{Name: "ana", At: from + minutes*60_000}, nil)
		return snapshot
	}
	want := func(hours ...float64) {
		t.Helper()
		got := h.usageOf("ana")
		if all := []float64{got[0], got[1], got[2]}; !slices.Equal(all, hours) {
			t.Errorf("core-hours of the latest, first and second holder: %v, want %v", all, hours)
		}
	}
	pending := hold("t1", hourMS, 60)
	hold("t2", 3*hourMS, 15)
	want(0.25, 1, 0)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	want(0.25, 1, 0)
	earlier := h.snapshot()
	hold("t3", 3*hourMS+20*60_000, 30) // in the same hour
	want(0.5, 1, 0.25)
	h.restore(earlier)
	want(0.5, 1, 0.25)

	h.do(&ClearCompleted{}, nil)
	h.restore(pending)
	if n := h.m.State().DriverCount(); n != 0 {
		t.Errorf("a restore has queued %d drivers of a removed user under the name of a later one", n)
	}
}

func TestWorkByTokenBlocksANewHolder(t *testing.T) {
	h := newHarness(t)
	submit := &SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1}, ID: driverIDs}
	asked := Request{Origin: &history.Origin{User: "ana", Checked: true}}
	if err := h.apply(asked.Encode(submit), submit, nil); err != nil {
		t.Fatal(err)
	}
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.do(&RemoveUser{Name: "ana", At: 30}, nil)
	h.refusedFor(UserHasWork, addUser("ana", RoleSubmitter, "t2"))
}

func TestApplicationsOfUsersAreAudited(t *testing.T) {
	h := newHarness(t)
	register := &RegisterApplication{App: testApp(1), ID: appIDs}
	native := &RegisterTaskApp{App: testNative("s"), ID: appIDs}
	for _, c := range []Command{register, register, native, native} {
		asked := Request{Origin: &history.Origin{User: "ana", Checked: true}}
		if err := h.apply(asked.Encode(c), c, nil); err != nil {
			t.Fatal(err)
		}
	}
	h.app(2)
	if entries := h.m.State().History().Audit(history.AuditFilter{Actions: []string{"app start"}}); len(entries) != 2 {
		t.Errorf("the audit log has %v, want one entry for each application of the user", entries)
	}
}

func TestRestoreRecordsLostServers(t *testing.T) {
	h := onCluster(newHarness(t), "old")
	h.worker("w")
	id := h.driver(func(d *Driver) {
		d.User, d.Server = "ana", &Server{Key: ServerKey{ConnectServer, "ana", "etl"}}
	})
	h.do(&ApplyPlan{Drivers: []DriverPlacement{{id, "w"}}, At: 1}, nil)
	fresh := onCluster(newHarness(t), "new")
	fresh.restore(h.snapshot())
	d, ok := fresh.m.State().CompletedDriver(id)
	if !ok || d.State != DriverKilled || d.Server.Withdrawn != WithdrawnRestored || fresh.usageOf("ana")[0] == 0 {
		t.Errorf("the server is %+v, with usage %v", d, fresh.usageOf("ana"))
	}
}

func TestLoginWithTheNameOfAnUnmanagedUser(t *testing.T) {
	t.Parallel()
	expired := func(k *Token) { k.Expires = 11 }
	for name, tc := range map[string]struct {
		token               func(*Token)
		byName, inUsersFile bool
		refusal             string
		unmanaged           bool
	}{
		"unused name":             {},
		"administrator":           {token: withRole(RoleAdministrator), byName: true, refusal: UserIsAdministrator},
		"expired token":           {token: expired, refusal: UserNotLinked},
		"users file":              {inUsersFile: true, refusal: UserNotLinked},
		"valid token, by name":    {token: withRole(RoleViewer), byName: true, unmanaged: true},
		"expired token, by name":  {token: expired, byName: true},
		"users file, by its name": {inUsersFile: true, byName: true, unmanaged: true},
	} {
		h := newHarness(t)
		h.do(&SetLinkByName{Enabled: tc.byName}, nil)
		if tc.token != nil {
			h.token("t1", tc.token)
		}
		login := loginAs("ana", "1", RoleSubmitter)
		login.Login.InUsersFile = tc.inUsersFile
		match, err := h.state().MatchLogin(login.Login)
		equal(t, name+": unmanaged", match.Unmanaged, tc.unmanaged)
		switch {
		case tc.refusal != "":
			equal(t, name+": error", err, error(refuseUser(tc.refusal)))
		case tc.unmanaged:
			h.refusedFor(UserNotLinked, login)
		default:
			h.notes(login, history.UserAdded)
		}
	}
}

func TestLoginIsNotedOnlyIfItChangesTheUser(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.refusedFor(UserInvalid, loginAs("ana", "1", RoleWorker))
	h.refusedFor(UserInvalid, loginAs("ana", textOf(MaxIdentityText+1), RoleViewer))
	h.notes(loginAs("ana", "1", RoleViewer), history.UserAdded)
	h.notes(loginAs("ana", "1", RoleViewer))
	h.notes(loginAs("ana", "1", RoleSubmitter), history.UserUpdated)
	h.notes(with(loginAs("ana", "1", RoleSubmitter), func(c *LoginIdentity) { c.Groups = []string{"ml"} }),
		history.UserUpdated)
	h.do(&LinkUser{Name: "ana"}, nil)
	equal(t, "groups after a new link", h.userRecord("ana").Groups(), nil)
	h.notes(loginAs("ana", textOf(MaxIdentityText), RoleSubmitter), history.UserUpdated)
}

func TestIdentityOfARemovedUserCanBeLinkedAgain(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.do(loginAs("ana", "1", RoleSubmitter), nil)
	h.do(&RemoveUser{Name: "ana", At: 20}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.do(&LinkUser{Name: "ana", Identity: testIdentity("2")}, nil)
	h.do(&RemoveUser{Name: "ana", At: 30}, nil)
	h.do(addUser("ben", RoleSubmitter, "t2"), nil)
	h.refusedFor(UserInvalid, &LinkUser{Name: "ben", Identity: Identity{Subject: "2"}})
	h.do(&LinkUser{Name: "ben", Identity: testIdentity("2")}, nil)
	equal(t, "identities of the removed user", h.userRecord("ana").identities(), []Identity{testIdentity("1")})
	match, err := h.state().MatchLogin(loginAs("ana", "2", RoleViewer).Login)
	equal(t, "error", err, nil)
	equal(t, "user of the login", match.Name, "ben")
}

func TestRestoredUserLosesAFormerIdentityThatIsTaken(t *testing.T) {
	t.Parallel()
	old := newHarness(t)
	old.do(loginAs("ana", "1", RoleSubmitter), nil)
	old.do(&RemoveUser{Name: "ana", At: 20}, nil)
	old.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h := newHarness(t)
	h.do(loginAs("ben", "1", RoleSubmitter), nil)
	h.restore(old.snapshot())
	equal(t, "former identities", len(h.userRecord("ana").FormerIdentities), 0)
}

func TestSessionOfALoginByNameHasTheLowestRole(t *testing.T) {
	h := inFormat4(t)
	h.do(addUser("ana", RoleOperator, "t1"), nil)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	roleOfSession := func(provided Role) Role {
		match, err := h.state().MatchLogin(loginAs("ana", "1", provided).Login)
		if err != nil {
			t.Fatal(err)
		}
		return match.Role
	}
	equal(t, "role before the first login", roleOfSession(RoleSubmitter), RoleSubmitter)
	h.do(loginAs("ana", "1", RoleSubmitter), nil)
	equal(t, "role after a promotion by the provider", roleOfSession(RoleAdministrator), RoleSubmitter)
}
