package servers

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// scale sets the number of executors that a server wants, after killing some.
func (c *cluster) scale(server Server, target int, kill ...int) {
	d, _ := c.State().Driver(server.ID)
	for a := range c.State().AppsOfDriver(d) {
		profile := a.Profiles[0]
		profile.Target, profile.Live = target, 0
		c.Do(&fsm.RequestExecutors{AppID: a.ID, Targets: []fsm.Profile{profile}}, nil)
		c.Do(&fsm.KillExecutors{AppID: a.ID, IDs: kill, At: now()}, nil)
	}
}

func TestLeaderWithdrawsServersWithoutClient(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, config.ConnectServers{})
		c.worker("w", 3, "4.3")
		used := c.start(connectSpec("used"))
		c.launch(used.ID, 1024, 4000)
		c.scale(used, 0, 0)
		lazy, noExecutor := c.start(connectSpec("lazy")), c.start(connectSpec("no executor"))
		c.launch(lazy.ID, 1024, 4001)
		c.launch(noExecutor.ID, 1024, 4002)
		noDriver := c.start(connectSpec("no driver"))
		c.scale(lazy, 0)
		c.scale(used, 1)
		go c.WithdrawUnplaced(t.Context())
		time.Sleep(placementGrace)
		c.scale(lazy, 1)
		if n := c.State().DriverCount(); n != 4 || c.LastEnd(noExecutor.Key) != nil {
			t.Errorf("%d servers within the grace period", n)
		}
		time.Sleep(placementGrace)
		if end := c.LastEnd(noExecutor.Key); end == nil || end.Withdrawn != fsm.WithdrawnUnplaced {
			t.Fatalf("the server without an executor: %v", end)
		}
		c.Do(&fsm.DriverStateChanged{ID: noExecutor.ID, State: fsm.DriverKilled, Retained: 10}, nil)
		time.Sleep(time.Minute) // no scheduler pass places the others
		for _, server := range []Server{used, lazy} {
			if end := c.LastEnd(server.Key); end != nil {
				t.Errorf("%s: %v", server.Key.User, end)
			}
		}
		if end := c.LastEnd(noDriver.Key); end == nil || end.Withdrawn != fsm.WithdrawnUnplaced {
			t.Errorf("the server without a worker: %v", end)
		}
	})
}

func TestServerOnAnUnreachableWorkerIsNotWithdrawn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, config.ConnectServers{})
		c.worker("w", 1, "4.3")
		server := c.start(connectSpec("ana"))
		c.launch(server.ID, 1024, 4000)
		c.Do(&fsm.SuspectWorker{ID: "w", Since: now(), Reason: "silent"}, nil)
		go c.WithdrawUnplaced(t.Context())
		time.Sleep(40 * time.Second)
		if end := c.LastEnd(server.Key); end != nil {
			t.Errorf("during the outage: %v", end)
		}
		c.Do(&fsm.SuspectWorker{ID: "w"}, nil)
		time.Sleep(2 * placementGrace)
		if c.LastEnd(server.Key) == nil {
			t.Error("not withdrawn although no executor fits after the outage")
		}
	})
}

func TestServerWaitsForAHistoryServerToBecomeIdle(t *testing.T) {
	t.Parallel()
	for _, becomesIdle := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, config.ConnectServers{})
			c.worker("w", 1, "4.3")
			spec := connectSpec("ana")
			spec.Kind, spec.System = fsm.HistoryServer, true
			history := c.start(spec)
			c.schedule()
			c.Do(&fsm.ReportServer{ID: history.ID, Port: 4000}, nil)
			notebook := c.start(connectSpec("ana"))
			go c.WithdrawUnplaced(t.Context())
			time.Sleep(historyGrace - 2*time.Second)
			if becomesIdle {
				c.Do(&fsm.SetServerIdle{ID: history.ID, Idle: true, At: now()}, nil)
			}
			time.Sleep(placementGrace) // the leader may need that long to stop it for its memory
			if end := c.LastEnd(notebook.Key); end != nil {
				t.Fatalf("within the grace period: %v", end)
			}
			time.Sleep(2 * placementGrace)
			if end := c.LastEnd(notebook.Key); end == nil || end.Withdrawn != fsm.WithdrawnUnplaced {
				t.Errorf("after the grace period: %v", end)
			}
		})
	}
}
