package main

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestDefaultRunAsOnlyReplacesARefusal(t *testing.T) {
	t.Parallel()
	nobody := ""
	if os.Geteuid() == 0 {
		nobody = "nobody"
	}
	for _, c := range []struct {
		host  string
		runAs config.RunAs
		want  string
	}{
		{"192.0.2.1", config.RunAs{}, nobody},
		{"127.0.0.1", config.RunAs{}, ""},
		{"[::1]", config.RunAs{}, ""},
		{"192.0.2.1", config.RunAs{AllowRoot: true}, ""},
		{"192.0.2.1", config.RunAs{Accounts: map[string]string{"ana": "ana"}}, ""},
	} {
		w := config.Worker{Host: c.host, Isolation: config.Isolation{RunAs: c.runAs}}
		if defaultRunAs(t.Context(), &w); w.Isolation.RunAs.Others != c.want {
			t.Errorf("%s with %+v runs applications as %q", c.host, c.runAs, w.Isolation.RunAs.Others)
		}
	}
}
