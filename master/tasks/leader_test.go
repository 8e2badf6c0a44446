package tasks

import (
	"net"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
)

func TestDisconnectedDriverIsGoneAfterARefusalOrTheTimeout(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	m := fsmtest.New(t)
	r := m.AppRequest(ln.Addr().(*net.TCPAddr).Port)
	r.App.DriverHost, r.App.DriverRef, r.App.Session = "127.0.0.1", nil, fsm.SessionHash("session")
	var app fsm.TaskAppRegistered
	m.Do(&fsm.RegisterTaskApp{App: r.App, ID: r.ID}, &app)
	l := New(t.Context(), Deps{Settings: config.Master{Host: "127.0.0.1", WorkerTimeout: time.Minute}})
	check := func(what string, away time.Duration, want bool) {
		l.drivers[app.Seq] = &driver{since: time.Now().Add(-away), grace: driverGrace}
		if got := slices.Contains(l.gone(m.State()), app.Seq); got != want {
			t.Errorf("%s, away for %s: gone %t", what, away, got)
		}
	}
	check("listening", 40*time.Second, false)
	check("listening", time.Minute, true)
	ln.Close()
	check("exited", time.Second, false)
	check("exited", driverGrace+time.Second, true)
	l.deps.Settings.Host = "m1.example"
	check("behind a tunnel", 40*time.Second, false)
}
