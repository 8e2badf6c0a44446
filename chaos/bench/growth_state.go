package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/chaos/client"
	"github.com/firesteel/firesteel/chaos/cluster"
	"github.com/firesteel/firesteel/chaos/traffic"
	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/spark/auth"
)

// The usual size of a cluster's state.
const (
	usualPendingDrivers = 500
	usualRetainedApps   = 200
	usualUsers          = 100
	usualQueues         = 100
	usualSecrets        = 20
	usualSchedules      = 100
	runsOfEachSchedule  = 10
	stateWorkers        = 10
)

// stateReads are commands of clusterctl, and paths of the HTTP API and the web UI.
var stateReads = []string{
	"status", "doctor", "explain", "driver list", "app list --all", "users list", "tokens list", "secrets list",
	"queues list", "queues show team1", "schedule list", "usage", "events", "audit",
	"/v1/cluster", "/v1/drivers", "/v1/apps?all=true", "/v1/explain", "/v1/waiting", "/v1/users", "/v1/secrets",
	"/v1/queues", "/v1/schedules", "/v1/events", "/v1/audit", "/metrics", "/json/",
	"/", "/drivers/", "/apps/", "/users/", "/me/", "/queues/", "/schedules/", "/usage/", "/events/", "/audit/",
	"/find/?q=user1",
}

// stateGrowthRow counts the CPU time of the leader of a secured cluster, which serves all requests.
func stateGrowthRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	config := cluster.Config{Secure: true, Properties: map[string]string{
		"spark.firesteel.authenticate.sparkWorkers": "true",
		"spark.deploy.retainedApplications":         fmt.Sprint(2 * growthFactor * usualRetainedApps)}}
	err = b.withUser(ctx, config, func(u *user) error {
		workers, err := traffic.NewPopulationFor(ctx, traffic.ChurnConfig{Masters: survivors(u.Cluster, nil),
			Scala: b.scala(), Workers: stateWorkers,
			Auth: auth.Settings{Secrets: []string{u.Secrets.Spark}, Method: auth.CTR1, SkipProbe: true}})
		if err != nil {
			return err
		}
		defer workers.Close()
		operations := u.stateOperations(ctx)
		costs := map[string][]cost{}
		filled := 0
		for _, factor := range []int{1, growthFactor} {
			if err := u.growState(ctx, workers, filled, factor); err != nil {
				return err
			}
			filled = factor
			for _, o := range operations {
				one, err := costOf(growthRuns, []int{u.at.Process().PID()}, o.run)
				if err != nil {
					return err
				}
				costs[o.name] = append(costs[o.name], one)
			}
		}
		for _, o := range operations {
			lines = append(lines, costLine(o.name, costs[o.name], linearGrowth, growthRuns))
		}
		return nil
	})
	return lines, err
}

// operation is a request that is timed.
type operation struct {
	name string
	run  func() error
}

// stateOperations returns stateReads, and a change of each kind.
func (u *user) stateOperations(ctx context.Context) []operation {
	var all []operation
	for _, read := range stateReads {
		o := operation{name: "clusterctl " + read, run: func() error { return u.run(ctx, strings.Fields(read)...) }}
		if strings.HasPrefix(read, "/") {
			o.name = "GET " + read
			o.run = func() error {
				_, err := u.request(ctx, http.MethodGet, read, nil)
				return err
			}
		}
		all = append(all, o)
	}
	added := 0
	return append(all,
		operation{name: "POST /v1/drivers", run: func() error { return u.addPendingDriver(ctx, 0) }},
		operation{name: "PUT /v1/secrets", run: func() error { return u.setSecret(ctx, 0) }},
		operation{name: "clusterctl users add", run: func() error {
			added++
			return u.run(ctx, "users", "add", fmt.Sprint("added", added))
		}},
		operation{name: "clusterctl queues apply", run: func() error {
			return u.run(ctx, "queues", "apply", queuesFile)
		}})
}

// queuesFile is in the run's directory.
const queuesFile = "queues.yaml"

// growState adds to the state until it has a multiple of the usual size.
func (u *user) growState(ctx context.Context, workers *traffic.Population, from, to int) error {
	queues, _ := manyQueues(to*usualQueues-1, to*usualUsers) // the default queue is added
	err := os.WriteFile(filepath.Join(u.Run.Dir, queuesFile), []byte(queuefile.Format(&queues)), 0o600)
	if err := errors.Join(err, u.run(ctx, "queues", "apply", queuesFile)); err != nil {
		return err
	}
	completeApp := func(int) error { return workers.CompleteApp(ctx) }
	if err := fill(from*usualRetainedApps, to*usualRetainedApps, completeApp); err != nil {
		return err
	}
	for _, kind := range []struct {
		usual int
		add   func(context.Context, int) error
	}{
		{usual: usualUsers, add: u.addUser},
		{usual: usualSecrets, add: u.setSecret},
		{usual: usualSchedules, add: u.addScheduleWithRuns},
	} {
		if err := fill(from*kind.usual, to*kind.usual, func(i int) error { return kind.add(ctx, i) }); err != nil {
			return err
		}
	}
	if err := u.awaitRuns(ctx); err != nil {
		return err
	}
	return fill(from*usualPendingDrivers, to*usualPendingDrivers, func(i int) error {
		return u.addPendingDriver(ctx, i)
	})
}

func (u *user) addUser(ctx context.Context, i int) error {
	_, err := u.request(ctx, http.MethodPost, "/v1/users", map[string]any{"name": fmt.Sprint("user", i)})
	return err
}

func (u *user) setSecret(ctx context.Context, i int) error {
	_, err := u.request(ctx, http.MethodPut, fmt.Sprint("/v1/secrets/secret", i), []byte("a value"))
	return err
}

// oversizedDriver returns a submission that fits no worker.
func oversizedDriver(name string) map[string]any {
	return map[string]any{"appResource": "local:/etl.jar", "mainClass": "X",
		"properties": map[string]string{"spark.driver.cores": "1000", "spark.app.name": name}}
}

func (u *user) addPendingDriver(ctx context.Context, i int) error {
	u.pendingDrivers.Add(1)
	_, err := u.request(ctx, http.MethodPost, "/v1/drivers", oversizedDriver(fmt.Sprint("pending", i)))
	return err
}

// addScheduleWithRuns starts runs that end at their time limit.
func (u *user) addScheduleWithRuns(ctx context.Context, i int) error {
	name := fmt.Sprint("s", i)
	_, err := u.request(ctx, http.MethodPost, "/v1/schedules", map[string]any{"name": name, "cron": neverDue,
		"timeLimitMs": 1000, "allowOverlap": true, "driver": oversizedDriver(name)})
	for day := 1; day <= runsOfEachSchedule && err == nil; day++ {
		_, err = u.request(ctx, http.MethodPost, "/v1/schedules/"+name+"/run",
			map[string]any{"date": fmt.Sprintf("2026-03-%02d", day)})
	}
	return err
}

// awaitRuns waits until only the pending drivers of addPendingDriver are left.
func (u *user) awaitRuns(ctx context.Context) error {
	_, err := u.WaitState(ctx, "the end of the scheduled runs", func(s client.MasterState) error {
		if len(s.ActiveDrivers) > int(u.pendingDrivers.Load()) {
			return fmt.Errorf("%d drivers", len(s.ActiveDrivers))
		}
		return nil
	})
	return err
}
