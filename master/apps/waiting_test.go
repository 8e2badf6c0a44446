package apps

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
)

// What no worker can run is reported when that is found out, when its cause changes, and when it
// ends.
func TestWaitingSaysItOnce(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	var told []string
	w := &WaitReporter{
		log:      slog.New(slog.NewTextHandler(&log, nil)),
		tell:     func(appID, text string) { told = append(told, appID+" "+text) },
		reported: map[waitingKey]string{},
	}
	nowhere := func(app, cause string) view.Wait {
		return view.Wait{App: app, Cause: cause, Nowhere: true, Reason: cause}
	}
	for _, step := range []struct {
		now   []view.Wait
		lines int
		told  int
	}{
		{nil, 0, 0},
		{[]view.Wait{nowhere("a", "NO_RELEASE"), {App: "b", Cause: "WAITS_FOR_ROOM"}}, 1, 1},
		{[]view.Wait{nowhere("a", "NO_RELEASE"), {App: "b", Cause: "WAITS_FOR_ROOM"}}, 0, 0},
		{[]view.Wait{nowhere("a", "TOO_LARGE"), nowhere("b", "NO_WORKERS")}, 2, 2},
		// a has ended; a waiting driver cannot be told
		{[]view.Wait{nowhere("b", "NO_WORKERS"), {Driver: "d", Needs: "9 cores", Cause: "TOO_LARGE", Nowhere: true}},
			2, 0},
		// another one with the same needs
		{[]view.Wait{nowhere("b", "NO_WORKERS"), {Driver: "e", Needs: "9 cores", Cause: "TOO_LARGE", Nowhere: true}},
			0, 0},
		{nil, 2, 0},
		{[]view.Wait{{App: "a", Cause: "DRIVER_UNREACHABLE", Reason: "worker w: no such host"}}, 1, 1},
		{[]view.Wait{{App: "a", Cause: "DRIVER_UNREACHABLE", Reason: "worker v: no such host"}}, 0, 0},
		{nil, 1, 0},
		{nil, 0, 0},
	} {
		log.Reset()
		told = nil
		w.report(view.Waiting{Waiting: step.now})
		if lines := strings.Count(log.String(), "\n"); lines != step.lines || len(told) != step.told {
			t.Errorf("%+v: %d lines, want %d; told %v, want %d\n%s", step.now, lines, step.lines, told, step.told,
				log.String())
		}
	}
}
