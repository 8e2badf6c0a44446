//go:build realspark

package e2e

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// steps are the times between a submission and the kill of the leader: before the request is read,
// while it is forwarded or replicated, between commit and answer, and later. A submission takes 2
// to 5 ms on an idle machine.
var steps = []time.Duration{0, 300 * time.Microsecond, 600 * time.Microsecond, time.Millisecond,
	1500 * time.Microsecond, 2 * time.Millisecond, 3 * time.Millisecond, 5 * time.Millisecond,
	10 * time.Millisecond, 20 * time.Millisecond,
}

// TestSubmissionsAcrossLeaderKills kills ten leaders, each at another step of submissions whose
// clients retry with any master. Every submission becomes exactly one driver.
func TestSubmissionsAcrossLeaderKills(t *testing.T) {
	t.Parallel()
	const submissions, clients = 200, 8
	c := newMasters(t, cluster.Config{})
	c.must(c.Start())
	_, err := c.WaitWhole(c.ctx)
	c.must(err)
	var bases, sparks []string
	for i, m := range c.Masters {
		if bases = append(bases, m.REST()); i == 1 {
			bases[i] = "http://" + m.Spark() // REST on Spark's port
		}
		sparks = append(sparks, m.Spark())
	}

	// A tenth of the submissions is sent at each kill.
	turns := make(chan struct{}, submissions)
	var mu sync.Mutex
	ids, attempts := map[int]string{}, 0
	sent := make(chan struct{}, submissions)
	var all sync.WaitGroup
	next := make(chan int, submissions)
	for n := range submissions {
		next <- n
	}
	close(next)
	for range clients {
		all.Go(func() {
			for n := range next {
				<-turns
				sent <- struct{}{}
				id, tries, err := submitOnce(c.ctx, n, bases, sparks)
				if err != nil {
					t.Errorf("submission %d: %v", n, err)
					return
				}
				mu.Lock()
				ids[n] = id
				attempts += tries
				mu.Unlock()
			}
		})
	}
	for _, step := range steps {
		lead := c.leader().Master
		for len(sent) > 0 {
			<-sent
		}
		for range submissions / len(steps) {
			turns <- struct{}{}
		}
		<-sent
		delay.For(c.ctx, step)
		c.must(lead.Kill())
		_, err := c.WaitLeader(c.ctx, 0)
		c.must(err)
		c.must(lead.Start())
		_, err = c.WaitWhole(c.ctx)
		c.must(err)
	}
	all.Wait()
	if len(ids) != submissions {
		t.Fatalf("%d of %d submissions have an answer", len(ids), submissions)
	}
	t.Logf("%d submissions took %d attempts", submissions, attempts)
	want := slices.Sorted(maps.Values(ids))
	if n := len(slices.Compact(slices.Clone(want))); n != submissions {
		t.Fatalf("%d different drivers came of %d submissions", n, submissions)
	}
	for _, m := range c.Masters {
		c.must(client.Poll(c.ctx, "the drivers on "+m.ID, func(ctx context.Context) error {
			b, err := client.ReadMaster(ctx, m.Web())
			if err != nil {
				return err
			}
			var got []string
			for _, d := range b.ActiveDrivers {
				got = append(got, d.ID)
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				return fmt.Errorf("%d drivers, not the %d that clients were told of", len(got), len(want))
			}
			return nil
		}))
	}
	// A repeated submission gets the same id from any master.
	for n := 0; n < submissions; n += 20 {
		id, _, err := client.SubmitWithRetry(c.ctx, bases, n, waitingDriver, fmt.Sprint("submission ", n))
		if c.must(err); id != ids[n] {
			t.Errorf("submission %d was %s, and is %s", n, ids[n], id)
		}
	}
}

// TestSubmissionToAMasterThatHasJustRestarted: the driver gets its client's Spark release, although the
// workers that have it are in the part of the log that the master has yet to apply.
func TestSubmissionToAMasterThatHasJustRestarted(t *testing.T) {
	t.Parallel()
	c := newMasters(t, cluster.Config{Workers: 1, Cores: 1, Homes: suite.releases[:1]})
	c.must(c.Start())
	driver := waitingDriver.With("spark.driver.cores", "2")
	driver.Version = suite.releases[0].Version
	want := "@" + driver.Version[:strings.LastIndex(driver.Version, ".")]
	submitted := regexp.MustCompile(`"driver submitted".* build=(\S+)`)
	for round := range 3 {
		_, err := c.WaitWhole(c.ctx)
		c.must(err)
		m := c.follower()
		c.must(m.Kill())
		c.must(m.Start())
		_, _, err = client.SubmitWithRetry(c.ctx, []string{m.REST()}, 0, driver, fmt.Sprint("round ", round))
		c.must(err)
		line, err := m.Process().WaitFor(c.ctx, submitted)
		if c.must(err); !strings.HasSuffix(line.Match[1], want) {
			t.Errorf("a driver of Spark %s runs with %s", driver.Version, line.Match[1])
		}
	}
}

var waitingDriver = client.Submission{Version: "4.3.0", Resource: "file:/x/app.jar", MainClass: "org.acme.Main"}

// submitOnce submits a driver with retries, by REST with an idempotency key or, for a quarter of n,
// by Spark's RPC.
func submitOnce(ctx context.Context, n int, bases, sparks []string) (id string, attempts int, err error) {
	if n%4 != 1 {
		return client.SubmitWithRetry(ctx, bases, n, waitingDriver, fmt.Sprint("submission ", n))
	}
	d := waitingDriver.With("spark.app.submitTime", strconv.Itoa(n)) // as spark-submit does: addresses are used again
	return client.SubmitRPCWithRetry(ctx, sparks, d)
}
