package admin

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/spark/releases"
)

func TestStatusNamesUnsupportedSpark(t *testing.T) {
	t.Parallel()
	m, now := fsmtest.New(t), time.UnixMilli(1e12)
	if got := withUnsupportedSpark("", m.State(), now); got != "" {
		t.Errorf("an empty cluster: %q", got)
	}
	m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w1", Host: "w", Port: 1, Cores: 1, MemoryMB: 1, Incarnation: "1",
		Releases: releases.Home{Version: "3.3.4"}.Labels()}}, nil)
	app := m.AppRequest(4000)
	app.App.Release = releases.LabelUnsupported("3.2")
	var done fsm.AppRegistered
	m.Do(app, &done)
	m.Do(&fsm.FinishApplication{AppID: done.AppID, State: fsm.AppFailed, At: now.UnixMilli(), Retained: 9}, nil)

	const worker, advice = "unsupported Spark version 3.3.4 on worker w1", ": Firesteel requires Spark 3.4 or newer"
	want := "no leader; " + worker + ", 3.2 in rejected application " + done.AppID + advice
	if got := withUnsupportedSpark("no leader", m.State(), now); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := withUnsupportedSpark("", m.State(), now.Add(recentRejection)); got != worker+advice {
		t.Errorf("later: %q", got)
	}
}
