package servers

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/scheduler"
)

func TestQueryWithoutExecutors(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		before, during func(*cluster, Server)
		fails          bool
	}{
		"full cluster": {fillAfterScaleDown, func(c *cluster, s Server) { c.scale(s, 1) }, true},
		"wants none":   {fillAfterScaleDown, func(*cluster, Server) {}, false},
		"loses its executor": {func(*cluster, Server) {}, func(c *cluster, s Server) {
			fillAfterScaleDown(c, s)
			c.scale(s, 1)
		}, false},
		"has one between two checks": {func(c *cluster, s Server) { c.scale(s, 1, 0) }, func(c *cluster, s Server) {
			c.schedule()
			c.scale(s, 1, 1)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, config.ConnectServers{})
				c.worker("w", 2, "4.3")
				server := c.start(connectSpec("ana"))
				c.launch(server.ID, 1024, 4000)
				test.before(c, server)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				result, began := make(chan error), time.Now()
				go func() { result <- c.Starved(ctx, server) }()
				time.Sleep(recheck + recheck/2)
				test.during(c, server)
				err := <-result
				if took := time.Since(began); (err != nil) != test.fails || test.fails && (took < placementGrace ||
					took > placementGrace+time.Second || !strings.Contains(err.Error(), "insufficient free capacity")) {
					t.Errorf("after %s: %v", took, err)
				}
				if end := c.LastEnd(server.Key); end != nil {
					t.Error(end)
				}
			})
		})
	}
}

// A query wakes its server, and waits for the application that got the server's cores.
func TestQueryOfServerThatHasYielded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, server, job := afterYielding(t)
		result := make(chan error, 1)
		go func() { result <- c.Starved(t.Context(), server) }()
		time.Sleep(time.Minute) // virtual
		if d, _ := c.State().Driver(server.ID); d.Idle() || len(result) > 0 {
			t.Fatalf("the server is %+v, and %d queries have ended", d.Server, len(result))
		}
		c.Do(&fsm.FinishApplication{AppID: job, State: fsm.AppFinished}, nil)
		c.schedule()
		if err := <-result; err != nil {
			t.Error(err)
		}

		c.Do(&fsm.SetServerIdle{ID: server.ID, Idle: true, At: now()}, nil)
		c.Do(&fsm.StopIdleServer{ID: server.ID}, nil)
		if end := c.LastEnd(server.Key); end == nil || !strings.Contains(end.Error(), "needed its memory") {
			t.Errorf("the reason for the user: %v", end)
		}
	})
}

// No turn comes on a full disk, so the query fails with the reason.
func TestQueryOfServerOnAFullDisk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, server, _ := afterYielding(t)
		c.Do(&fsm.SetDiskPressure{ID: "w", Incarnation: "1", Reason: "/work is full", At: now()}, nil)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := c.Starved(ctx, server); err == nil || !strings.Contains(err.Error(), "/work is full") {
			t.Errorf("query: %v", err)
		}
	})
}

// afterYielding returns a cluster with an idle server whose cores an application has taken.
func afterYielding(t *testing.T) (c *cluster, server Server, appID string) {
	c = newCluster(t, config.ConnectServers{})
	c.worker("w", 2, "4.3")
	server = c.start(connectSpec("ana"))
	c.launch(server.ID, 1024, 4000)
	c.Do(&fsm.SetServerIdle{ID: server.ID, Idle: true, At: now()}, nil)
	request := c.AppRequest(99)
	request.App.Profiles = []fsm.Profile{{Cores: 2, MemoryMB: 512, Target: 1}}
	var job fsm.AppRegistered
	c.Do(request, &job)
	claims := scheduler.Preempt(c.State(), scheduler.DefaultSettings(), scheduler.PreemptInput{})
	c.Do(&fsm.PreemptExecutors{Claims: claims}, nil)
	c.Report(&fsm.App{ID: claims[0].Victims[0].AppID}, 0, fsm.ExecutorKilled)
	c.schedule()
	return c, server, job.AppID
}

// fillAfterScaleDown gives the core of a server's executor to another server.
func fillAfterScaleDown(c *cluster, server Server) {
	c.scale(server, 0, 0)
	c.start(connectSpec("bob"))
	c.schedule()
}
