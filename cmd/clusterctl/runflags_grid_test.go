package main

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
)

func TestGridDoesNotTakeTheProgramAsInputs(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"--each rm --each x --grid echo {1} {2}": "--each rm --each x --grid echo {1} {2}",
		"--each a --grid b -- echo":              "--each a --grid --each b -- -- echo",
		"--grid a --grid b echo":                 "--grid --each a --grid --each b echo",
	} {
		if got := strings.Join(cmdline.FlagsFirst(newApp(), strings.Fields("x run "+given))[2:], " "); got != want {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}
