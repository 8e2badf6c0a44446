package services

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/config"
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

// fillAfterScaleDown gives the core of a server's executor to another server.
func fillAfterScaleDown(c *cluster, server Server) {
	c.scale(server, 0, 0)
	c.start(connectSpec("bob"))
	c.schedule()
}
