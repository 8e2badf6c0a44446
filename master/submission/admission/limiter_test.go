package admission

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

// slowLog is a state machine whose commands take a second of virtual time to commit.
type slowLog struct {
	*fsmtest.Machine
	mu        sync.Mutex
	proposals int
}

func newSlowLog(t *testing.T) *slowLog {
	l := &slowLog{Machine: fsmtest.New(t)}
	return l
}

// master returns the Propose of a further master.
func (l *slowLog) master(settings config.Master) func(context.Context, fsm.Command, any) error {
	return NewLimiter(&settings, l.Machine).Wrap(&fsmtest.Replica{
		OnPropose: func(_ context.Context, c fsm.Command, result any) error {
			time.Sleep(time.Second) // so that concurrent submissions see the same state
			l.mu.Lock()
			defer l.mu.Unlock()
			l.proposals++
			return l.Try(c, result)
		}}).Propose
}

func driverOf(user string) *fsm.SubmitDriver {
	return &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 1, User: user}}
}

func TestLimitsHoldUnderConcurrency(t *testing.T) {
	t.Parallel()
	settings := config.Master{Submissions: config.SubmissionLimits{PendingPerUser: 7},
		ConnectServers: config.ConnectServers{MaxPerUser: 5}}
	for _, c := range []struct {
		servers  bool
		accepted int
		message  string
	}{
		{servers: true, accepted: 5, message: "too many Spark Connect servers"},
		{accepted: 7, message: config.KeyMaxPendingPerUser},
	} {
		synctest.Test(t, func(t *testing.T) {
			log := newSlowLog(t)
			var all sync.WaitGroup
			for master := range 3 {
				propose := log.master(settings)
				for i := range 12 {
					cmd := driverOf("ana")
					if c.servers {
						cmd.Driver.Server = &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana",
							Name: fmt.Sprint(master, "-", i)}}
					}
					all.Go(func() {
						err := propose(t.Context(), cmd, nil)
						if err != nil && !strings.Contains(err.Error(), c.message) {
							t.Errorf("%+v: got %v", c, err)
						}
					})
				}
			}
			all.Wait()
			if got := log.State().DriverCount(); got != c.accepted {
				t.Errorf("%+v: %d were accepted", c, got)
			}
		})
	}
}

func TestRejectedSubmissionsStayOutOfTheLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newSlowLog(t)
		propose := log.master(config.Master{Submissions: config.SubmissionLimits{PendingPerUser: 1}})
		first := driverOf("ana")
		first.Key, first.KeepMS = "key", 1000
		for _, cmd := range []*fsm.SubmitDriver{first, first, driverOf("bob")} {
			if err := propose(t.Context(), cmd, nil); err != nil {
				t.Fatal(err)
			}
		}
		if err := propose(t.Context(), driverOf("ana"), nil); fsm.RefusalCode(err) == fsm.CodeOK || log.proposals != 3 {
			t.Errorf("got %v after %d proposals", err, log.proposals)
		}
	})
}

func TestSizeOfSubmissions(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("x", 128<<10)
	var many []string
	for i := range 20 {
		many = append(many, fmt.Sprint(i, text[10:]))
	}
	for want, command := range map[string]messages.Command{
		"<nil>":                         {Arguments: append(many[:14:14], text)},
		"an argument has 131,073 bytes": {Arguments: []string{"a", text + "x"}},
		`property "spark.app.name" has`: {JavaOpts: []string{"-Dspark.app.name=" + text}},
		`property "spark.a" has`: {Arguments: []string{"", "", driverspec.SparkSubmit,
			"-c", "spark.a=" + text}},
		`environment variable "DATA" has`: {Environment: map[string]string{"DATA": text}},
		config.KeyMaxSubmissionSize:       {Arguments: many},
		"have 3,000,000 bytes":            {Arguments: slices.Repeat([]string{text[:100_000]}, 30)},
	} {
		cmd := driverOf("ana")
		var err error
		cmd.Driver.Description, err = messages.EncodeDriverDescription(&messages.DriverDescription{Command: command},
			messages.Env{Classes: releases.Tables()[0]})
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(checkSize(config.DefaultSubmissionLimits, cmd))
		if !strings.Contains(got, want) || strings.Contains(got, "xx") {
			t.Errorf("got %.300s, want %s", got, want)
		}
	}
}
