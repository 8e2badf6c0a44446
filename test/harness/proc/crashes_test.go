package proc

import (
	"regexp"
	"strings"
	"testing"
)

func TestCrashes(t *testing.T) {
	exits := func(m *Member) error { <-m.Process().Done(); return m.Kill() }
	for _, c := range []struct {
		name, logs, then string
		act              func(*Member) error
		want             string
	}{
		{name: "killed", then: "sleep 600", act: (*Member).Kill},
		{name: "swept", then: "sleep 600"},
		{name: "awaited exit", then: "false",
			act: func(m *Member) error { _, err := m.Process().Wait(t.Context()); return err }},
		{name: "exit before a kill", then: "true", act: exits, want: "m1 exited unexpectedly"},
		{name: "exit before a restart", then: "false", want: "exit status 1",
			act: func(m *Member) error { <-m.Process().Done(); return m.Start() }},
		{name: "recovered panic", logs: `msg="panic over a record, record skipped"`, then: "sleep 600",
			want: "m1.log:1"},
		{name: "agent crash", logs: `msg="agent exited, restarting it" pid=7`, then: "sleep 600", want: "pid=7"},
	} {
		t.Run(c.name, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			run, err := NewRun(t.TempDir())
			check(err)
			m := run.NewMember(Config{Name: "m1", Path: "sh",
				Args: []string{"-c", `echo "$0"; echo ready; exec ` + c.then, c.logs}})
			check(m.Start())
			_, err = m.Process().WaitFor(t.Context(), regexp.MustCompile("ready"))
			check(err)
			if c.act != nil {
				check(c.act(m))
			}
			run.Sweep()
			err = run.Crashes()
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			check(run.Crashes()) // each is reported once
		})
	}
}
