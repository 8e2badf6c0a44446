package main

import (
	"strings"
	"testing"
)

func TestShortHelp(t *testing.T) {
	for line, want := range map[string]string{"clusterd -h": "keygen", "clusterd dev -h": "--workers"} {
		var out strings.Builder
		app := newApp()
		app.Writer = &out
		if err := app.Run(strings.Fields(line)); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s: %v\n%s", line, err, &out)
		}
	}
}
