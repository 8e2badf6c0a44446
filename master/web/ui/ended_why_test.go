package ui

import (
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
)

func TestKillerIsNamedOnce(t *testing.T) {
	t.Parallel()
	got := endedWhy("killed by ana", &history.Origin{User: "ana", Master: "m1"})
	if want := words("Killed by ana, on m1."); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestExecutorWhy(t *testing.T) {
	for want, e := range map[string]fsm.Executor{
		"Exit code 0.": {ExitStatus: new(0)},
		"Stopped.":     {ExitStatus: new(0), Message: "stopped"},
		"Stopped. Exit code 130: terminated by signal 2.": {ExitStatus: new(130), Message: "stopped"},
		"Exited with code 101. Main class not found.":     {ExitStatus: new(101), Message: "exited with code 101"},
		"Code 52: no threads.":                            {ExitStatus: new(52), Message: "code 52: no threads"},
	} {
		if got := executorWhy(&e); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
