package main

import (
	"runtime/debug"
	"testing"
)

// The test is not parallel: it changes the garbage collector of this process.
func TestGOGCOverridesTheHeapTuning(t *testing.T) {
	const fromEnvironment = 200
	defer debug.SetGCPercent(debug.SetGCPercent(fromEnvironment))
	for variable, want := range map[string]int{"": gcPercent, "200": fromEnvironment} {
		t.Setenv("GOGC", variable)
		tuneHeap()
		if got := debug.SetGCPercent(fromEnvironment); got != want {
			t.Errorf("with GOGC=%s, the percentage is %d, want %d", variable, got, want)
		}
	}
}
