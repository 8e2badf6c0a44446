package ui

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestFullDiskAndHistoryServer(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	worker := f.worker("w1", 8, 1<<16, nil)
	app := f.app("etl", "ana", 0, 1000, nil)
	f.do(&fsm.FinishApplication{AppID: app, State: fsm.AppFinished, Retained: 10}, nil)
	f.measure()
	f.use.Worker(worker).Disk.Free = 0
	s := newServer(f, config.Master{HistoryServerURL: "http://history:18080/"})
	for path, want := range map[string]string{
		"/worker/?id=" + worker: "Free up space, or drain the worker",
		"/app/?appId=" + app:    "http://history:18080/history/" + app,
	} {
		if !strings.Contains(get(t, s, path).Body.String(), want) {
			t.Errorf("%s lacks %q", path, want)
		}
	}
}

func TestCommandsInEventsKeepTheirIDs(t *testing.T) {
	t.Parallel()
	got := linked("d-1 failed: see clusterctl run logs d-1", map[string]Link{"d-1": {Text: "name"}})
	if got[0].Text != "name" || got[2].Text != "d-1" {
		t.Errorf("%+v", got)
	}
}
