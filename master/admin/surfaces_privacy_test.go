package admin_test

import (
	"context"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

// checkPrivacy checks what each kind of user sees of the work of user ana.
func checkPrivacy(s *surfaces) {
	s.Worker("w")
	shared := fsm.Admission{Principal: "ana", ViewUsers: []string{"friend"}, ViewGroups: []string{"team"}}
	shareApp := func(a *fsm.App) { a.Admission, a.UIURL = shared, "http://driver:4040" }
	tables := releases.Tables()
	description, err := messages.EncodeDriverDescription(&messages.DriverDescription{
		JarURL: "file:/private-program.jar", MemoryMB: 128, Cores: 1, Command: messages.Command{
			MainClass: "org.example.Main", Arguments: []string{"private-argument"},
			JavaOpts: []string{"-Dx=private-option"}},
	}, messages.Env{Classes: tables[len(tables)-1]})
	s.must(err)
	shareDriver := func(d *fsm.Driver) { d.Admission, d.Description = shared, description }

	app := s.running("w", shareApp)
	s.Do(&fsm.ExecutorStateChanged{AppID: app.ID, State: fsm.ExecutorFailed, Message: "cannot run private-launcher",
		At: now(), MaxRetries: 10, Retained: 10}, nil)
	s.Place(app, "w")
	failed := s.app(shareApp)
	s.Do(&fsm.FinishApplication{AppID: failed.ID, State: fsm.AppFailed, Message: "private-outcome", At: now(),
		Retained: 10}, nil)
	driver, broken := s.driver("w", shareDriver), s.driver("w", shareDriver)
	s.Do(&fsm.DriverStateChanged{ID: broken, State: fsm.DriverError, Exception: "cannot fetch private-url", At: now(),
		Retained: 10}, nil)
	s.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	retried := s.driver("w", shareDriver)
	s.Do(&fsm.DriverStateChanged{ID: retried, State: fsm.DriverError, Exception: "private-server is down", At: now(),
		RetryAt: now() + 60_000}, nil)

	everything := func() string {
		var all []string
		for _, path := range []string{"/", "/apps/", "/drivers/", "/events/", "/worker/?id=w", "/json/", "/metrics",
			"/app/?appId=" + app.ID, "/app/?appId=" + failed.ID, "/driver/?driverId=" + driver,
			"/driver/?driverId=" + broken, "/v1/apps?all=true", "/v1/apps/" + app.ID, "/v1/drivers?all=true",
			"/v1/events", "/metrics/applications/json/", "/v1/waiting", "/driver/?driverId=" + retried} {
			all = append(all, s.get(path))
		}
		return strings.Join(append(all, s.cli("app", "list", "--all", "-o", "json"), s.cli("app", "show", app.ID),
			s.cli("driver", "list", "--all", "-o", "json"), s.cli("explain", broken), s.cli("events"),
			s.cli("explain", retried), s.cli("status")), "\n")
	}
	// A page is served without a log tail that is slow to read, and has it the next time.
	for deadline := time.Now().Add(time.Minute); !strings.Contains(s.get("/driver/?driverId="+driver), logTail); {
		if time.Now().After(deadline) {
			s.t.Fatal("the log tail never appears")
		}
	}
	private := []string{"driver:4040", "proxy/" + app.ID, "logPage/?appId", "logPage/?driverId", logTail,
		"private-launcher", "private-outcome", "private-url", "private-program", "private-argument", "private-option",
		"private-server"}
	for _, c := range []struct {
		caller access.Caller
		reads  bool
	}{
		{access.Caller{User: "ana", Role: fsm.RoleSubmitter, Managed: true}, true},
		{access.Caller{User: "friend", Role: fsm.RoleViewer, Managed: true}, true},
		{access.Caller{User: "member", Groups: []string{"team"}, Role: fsm.RoleSubmitter, Managed: true}, true},
		{access.Caller{User: "oncall", Role: fsm.RoleOperator, Managed: true}, true},
		{access.Caller{User: "shipper", Role: fsm.RoleOperator}, true},
		{access.Caller{User: "token", Role: fsm.RoleViewer}, false},
		{access.Caller{User: "bob", Groups: []string{"other"}, Role: fsm.RoleSubmitter, Managed: true}, false},
		{access.Caller{User: "root", Role: fsm.RoleSubmitter, Managed: true}, false}, // only the Spark user
	} {
		s.caller.Store(&c.caller)
		output := strings.ToLower(everything())
		for _, text := range private {
			if strings.Contains(output, strings.ToLower(text)) != c.reads {
				s.t.Errorf("%s sees %q: %t, want %t", &c.caller, text, !c.reads, c.reads)
			}
		}
		if strings.Contains(output, view.Withheld) == c.reads {
			s.t.Errorf("%s is told that a reason is withheld: %t", &c.caller, c.reads)
		}
		s.contains("app list", s.cli("app", "list"), row(app.ID, app.Name, "ana", "RUNNING", "1"))
		s.contains("the worker's page", s.page("/worker/?id=w"), app.Name, driver, "ana")
	}
}

// checkViewACLs checks that a user whom spark.ui.view.acls excludes sees nothing of the work of others.
func checkViewACLs(s *surfaces) {
	s.Worker("w")
	other, driver := s.running("w", cores(7)), s.driver("w")
	own := s.app(func(a *fsm.App) { a.Owner, a.Admission.Principal = "bob", "bob" })
	remote := access.Remote{Ask: func(context.Context, *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
		return &clusterpb.Person{User: "bob", Role: fsm.RoleSubmitter.String(), Hidden: true}, nil
	}}
	bob, err := remote.Identify(s.t.Context(), "")
	s.must(err)
	s.caller.Store(bob)

	lists := s.cli("app", "list") + s.cli("driver", "list") + s.get("/v1/apps") + s.get("/v1/drivers")
	page := s.get("/app/?appId=" + own.ID)
	s.contains("the lists", lists, own.ID)
	s.contains("the page", page, own.Name, "No executors.")
	for _, text := range []string{other.ID, other.Name, driver, "org.example.Main"} {
		if strings.Contains(lists+page, text) {
			s.t.Errorf("bob sees %q", text)
		}
	}
	for _, path := range []string{"/app/?appId=" + other.ID, "/driver/?driverId=" + driver} {
		if page := s.page(path); !strings.Contains(page, "not found") || strings.Contains(page, "launched") {
			s.t.Errorf("%s: %s", path, page)
		}
	}
}
