package master

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/users"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// openLinkingByName returns a master whose logins leave the records of a release before 0.10.0.
func openLinkingByName(t *testing.T) *guarded {
	t.Helper()
	g := openGuarded(t, withSparkSecret)
	g.must(propose[none](t.Context(), g.Master, &fsm.SetLinkByName{Enabled: true}))
	return g
}

// endLinkingByName does what the conversion of such records does, before a master serves them.
func (g *guarded) endLinkingByName() {
	g.Helper()
	g.must(propose[none](g.Context(), g.Master, &fsm.SetLinkByName{At: now()}))
}

func ssoAccount(name, subject, role string) access.Session {
	return access.Session{User: name, Role: role, Issuer: "https://id.example", Subject: subject}.Begin(time.Now())
}

// webLogin returns the session of a login that must succeed.
func (g *guarded) webLogin(account access.Session) string {
	g.Helper()
	session, err := g.users.Login(g.Context(), account)
	g.must(nil, err)
	text, err := g.people.Sign(session)
	g.must(nil, err)
	return text
}

// cliLogin returns the token of a login that must succeed.
func (g *guarded) cliLogin(account access.Session) string {
	g.Helper()
	command, _, err := g.users.CLILogin(g.Context(), account)
	g.must(nil, err)
	return token.Pattern.FindString(command)
}

func (g *guarded) wantCLIDenied(account access.Session, want string) {
	g.Helper()
	if _, _, err := g.users.CLILogin(g.Context(), account); err == nil || !strings.Contains(err.Error(), want) {
		g.Errorf("CLI login of %s: %v, want %q", account.User, err, want)
	}
}

func (g *guarded) wantDenied(account access.Session, want string) {
	g.Helper()
	if _, err := g.users.Login(g.Context(), account); err == nil || !strings.Contains(err.Error(), want) {
		g.Errorf("web login of %s: %v, want %q", account.User, err, want)
	}
	g.wantCLIDenied(account, want)
}

// wantCaller checks whom a credential identifies, or why it is rejected.
func (g *guarded) wantCaller(credential, want string) {
	g.Helper()
	c, err := g.people.Identify(g.Context(), credential)
	if err != nil && !strings.Contains(err.Error(), want) || err == nil && c.String() != want {
		g.Errorf("the credential is that of %v (%v), want %s", c, err, want)
	}
}

// An upgraded cluster protects what administrators have assigned, and keeps only the logins that have a link.
func TestLoginsInAnUpgradedCluster(t *testing.T) {
	t.Parallel()
	g := openLinkingByName(t)
	first := g.token("admin", fsm.RoleAdministrator)
	ana := g.token("ana", fsm.RoleSubmitter)
	admin := clusterpb.NewUsersClient(g.conn(first))
	g.must(admin.AddUser(t.Context(), &clusterpb.AddUserRequest{Name: "ben", Role: "operator"}))
	g.must(admin.AddUser(t.Context(), &clusterpb.AddUserRequest{Name: "dee", Role: "submitter"}))
	g.must(admin.AddUser(t.Context(), &clusterpb.AddUserRequest{Name: "root", Role: "administrator"}))
	g.webLogin(ssoAccount("cy", "c", "submitter"))
	cy := g.token("cy", fsm.RoleSubmitter)
	ben := ssoAccount("ben", "b", "submitter")
	sessionOfBen := g.webLogin(ben)
	tokenOfBen := g.cliLogin(ben)
	g.wantCaller(tokenOfBen, "ben (submitter)")
	dee := ssoAccount("dee", "d", "submitter")
	tokenOfDee := g.cliLogin(dee)

	// The conversion links only dee, because a link would make ben's account an operator.
	g.must(admin.LinkUser(t.Context(), &clusterpb.LinkUserRequest{Name: "dee", Issuer: dee.Issuer, Subject: "d"}))
	g.endLinkingByName()
	g.wantCaller(tokenOfDee, "dee (submitter)")
	g.wantCaller(g.webLogin(dee), "dee (submitter)")
	g.wantCaller(sessionOfBen, "log in again")
	g.wantCaller(tokenOfBen, "revoked")
	g.wantDenied(ben, "not linked to the local user ben")

	g.wantDenied(ssoAccount("admin", "x", "viewer"), "not linked to the administrator admin")
	g.wantDenied(ssoAccount("root", "y", "administrator"), "clusterctl users link root --subject y")
	g.wantCaller(first, "admin (administrator)")

	g.wantDenied(ssoAccount("ana", "a", "submitter"), "clusterctl users add ana --role submitter")
	g.wantCaller(ana, "ana (submitter)")
	if _, managed := g.fsm.State().UserRecord("ana"); managed {
		t.Error("a login has created a user, who has another Unix account, for the name of a token")
	}

	g.wantCaller(g.webLogin(ssoAccount("cy", "c", "viewer")), "cy (viewer)")
	g.wantCaller(cy, "cy (submitter)")
	g.wantDenied(ssoAccount("cy", "other", "operator"), "linked to another provider account")
	g.wantCaller(g.webLogin(ssoAccount("cy-renamed", "c", "submitter")), "cy (submitter)")
}

// In format 4, a login named like the first token demoted the only administrator.
func TestLockedOutClusterIsRecovered(t *testing.T) {
	t.Parallel()
	g := openLinkingByName(t)
	first, account := g.token("admin", fsm.RoleAdministrator), ssoAccount("admin", "x", "viewer")
	text, record, err := token.New(token.Spec{Role: fsm.RoleViewer, Fingerprint: g.authority.Fingerprint(),
		At: time.Now()})
	g.must(nil, err)
	g.must(propose[none](history.WithOrigin(t.Context(), &history.Origin{Via: history.ViaWeb}), g.Master,
		&fsm.LoginUser{Name: "admin", Role: fsm.RoleViewer, Token: &record, At: record.Created,
			Secret: fsm.UserSecret{Salt: make([]byte, 16), KeyID: "key"}}))
	session, err := g.people.Sign(access.Session{User: "admin", Role: "viewer", Generation: 1}.Begin(time.Now()))
	g.must(nil, err)
	g.wantCaller(first, "admin (viewer)")
	g.endLinkingByName()

	conn, err := patientConn(credentialsOf(t, g.authority, authority.Master, "m1").Dial, g.RPCAddr())
	g.must(nil, err)
	defer conn.Close()
	bob := g.cliLogin(ssoAccount("bob", "b", "submitter"))
	g.must(nil, users.Reclaim(t.Context(), conn, "bob", io.Discard))
	g.wantCaller(bob, "bob (submitter)")
	g.must(nil, users.Reclaim(t.Context(), conn, "admin", io.Discard))
	reset, err := clusterpb.NewAccessClient(conn).CreateToken(t.Context(),
		&clusterpb.CreateTokenRequest{Role: "administrator", User: "admin", Replace: true})
	g.must(nil, err)
	g.wantDenied(account, "not linked")
	g.wantCaller(reset.GetText(), "admin (administrator)")
	g.wantCaller(text, "revoked")
	g.wantCaller(session, "log in again")
}

// A login that could not be recorded gains nothing from a user who is added later.
func TestUnrecordedSessionIsNotPromoted(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret, func(cfg *Config) { cfg.Spark.NoSparkWorkers = false })
	session := g.webLogin(ssoAccount("ana", "a", "viewer"))
	g.wantCaller(session, "ana (viewer)")
	g.must(g.usersAdmin().AddUser(t.Context(), &clusterpb.AddUserRequest{Name: "ana", Role: "operator"}))
	g.wantCaller(session, "log in again")
}

func TestSpellingsOfANameAreOneUser(t *testing.T) {
	t.Parallel()
	const composed, decomposed = "jos\u00e9", "jose\u0301"
	g := openGuarded(t, withSparkSecret)
	admin := g.usersAdmin()
	g.addSubmitter(admin, decomposed)
	_, err := admin.AddUser(t.Context(), &clusterpb.AddUserRequest{Name: composed, Role: "viewer"})
	if err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("adding the other spelling: %v", err)
	}
	g.wantDenied(ssoAccount(composed, "j", "viewer"), "not linked to the local user")
	for _, name := range []string{"ben\x002", "ben ", " ben", "b\u200ben", "@ben", ".", ".."} {
		g.wantDenied(ssoAccount(name, "b", "viewer"), "invalid user name")
	}
	g.wantDenied(ssoAccount("ben", "", "viewer"), "claim sub")
	reply, err := admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: composed})
	if err != nil || reply.GetUser().GetName() != decomposed {
		t.Errorf("removing by the other spelling: %v, %v", reply, err)
	}
}

func TestNewHolderCannotRemoveEarlierJobs(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret)
	admin := g.usersAdmin()
	submit := func() (clusterpb.JobsClient, *clusterpb.JobRef) {
		text, _ := g.addSubmitter(admin, "ben")
		jobs := clusterpb.NewJobsClient(g.conn(text))
		g.must(jobs.UploadRequest(t.Context(), &clusterpb.UploadRequestChunk{Upload: "same", Data: []byte("x")}))
		reply, err := jobs.SubmitJob(t.Context(), &clusterpb.SubmitJobRequest{Upload: "same", Chunks: 1})
		g.must(nil, err)
		g.must(propose[none](t.Context(), g.Master, &fsm.KillDriver{ID: reply.GetId(), At: now(), Retained: 10}))
		return jobs, &clusterpb.JobRef{Id: reply.GetId()}
	}
	_, earlier := submit()
	g.must(admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "ben"}))
	jobs, own := submit()
	if _, err := jobs.RemoveJob(t.Context(), earlier); status.Code(err) != codes.PermissionDenied {
		t.Errorf("removing the job of the earlier holder: %v", err)
	}
	g.must(jobs.RemoveJob(t.Context(), own))
}

func TestSpellingsOfAGroupAreOneGroup(t *testing.T) {
	t.Parallel()
	composed, decomposed := []string{"caf\u00e9"}, []string{"cafe\u0301"}
	admin, ctx := openGuarded(t, withSparkSecret).usersAdmin(), t.Context()
	want := decomposed
	check := func(reply *clusterpb.UserReply, err error) {
		t.Helper()
		if got := reply.GetUser().GetGroups(); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %+q, %v, want %+q", got, err, want)
		}
	}
	both := slices.Concat(decomposed, composed)
	check(admin.AddUser(ctx, &clusterpb.AddUserRequest{Name: "ana", Role: "viewer", Groups: both}))
	check(admin.AddUser(ctx, &clusterpb.AddUserRequest{Name: "ben", Role: "viewer", Groups: composed}))
	check(admin.UpdateUser(ctx, &clusterpb.UpdateUserRequest{Name: "ben", AddGroups: composed}))
	want = nil
	check(admin.UpdateUser(ctx, &clusterpb.UpdateUserRequest{Name: "ben", RemoveGroups: composed}))
}

func TestDotsAreNoUserNames(t *testing.T) {
	t.Parallel()
	admin := openGuarded(t, withSparkSecret).usersAdmin()
	for _, name := range []string{".", ".."} {
		_, err := admin.AddUser(t.Context(), &clusterpb.AddUserRequest{Name: name, Role: "viewer"})
		if status.Code(err) != codes.InvalidArgument {
			t.Errorf("adding %q: %v", name, err)
		}
	}
}

func TestLongNamesOwnTheirWork(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret)
	prefix := strings.Repeat("a", fsm.MaxUserName-1)
	for _, name := range []string{prefix + "1", prefix + "2"} {
		text, _ := g.addSubmitter(g.usersAdmin(), name)
		jobs := clusterpb.NewJobsClient(g.conn(text))
		g.must(jobs.UploadRequest(t.Context(), &clusterpb.UploadRequestChunk{Upload: "same", Data: []byte("x")}))
		reply, err := jobs.SubmitJob(t.Context(), &clusterpb.SubmitJobRequest{Upload: "same", Chunks: 1})
		g.must(nil, err)
		d, _ := g.fsm.State().Driver(reply.GetId())
		owners := append(access.OwnersOfDriver(d), d.Admission.Principal)
		if !slices.Equal(slices.Compact(owners), []string{name}) {
			t.Errorf("the job of %s belongs to %q", name, owners)
		}
	}
}
