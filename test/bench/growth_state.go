package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// The usual size of a cluster's state.
const (
	usualPendingDrivers = 500
	usualRetainedApps   = 200
	usualUsers          = 100
	usualQueues         = 100
	usualSchedules      = 100
	runsOfEachSchedule  = 10
	secretsOfEachUser   = 2
)

// pendingID stands for the ID of the last pending driver.
const pendingID = "ID"

// stateReads are commands of clusterctl, and paths of the HTTP API and the web UI.
var stateReads = []string{
	"status", "doctor", "explain " + pendingID, "driver list", "app list --all", "users list", "tokens list",
	"queues list", "queues show team1", "schedule list", "usage", "events", "audit",
	"/v1/cluster", "/v1/drivers", "/v1/apps?all=true", "/v1/explain?id=" + pendingID, "/v1/waiting", "/v1/users",
	"/v1/queues", "/v1/schedules", "/v1/events", "/v1/audit", "/metrics", "/json/",
	"/", "/drivers/", "/apps/", "/users/", "/me/", "/queues/", "/schedules/", "/usage/", "/events/", "/audit/",
	"/find/?q=user1",
}

// stateGrowthRow counts the CPU time of the leader of a secured cluster, which serves all requests.
func stateGrowthRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	config := cluster.Config{Secure: true, Workers: 1, Properties: map[string]string{
		"spark.deploy.retainedApplications": fmt.Sprint(growthFactor * usualRetainedApps)}}
	var operations []operation
	var failures []error
	costs := map[string][]cost{}
	for _, factor := range []int{1, growthFactor} {
		err := b.withUser(ctx, config, func(u *user) error {
			if err := u.completeApps(ctx, b.scala(), factor*usualRetainedApps); err != nil {
				return err
			}
			if err := u.fillState(ctx, factor); err != nil {
				return err
			}
			b.Say("    the state has %d times the usual size", factor)
			if operations, err = u.stateOperations(ctx); err != nil {
				return err
			}
			for _, o := range operations {
				one, err := costOf(growthRuns, []int{u.at.Process().PID()}, o.run)
				if err != nil {
					failures = append(failures, err)
				}
				b.Say("    %s: %s ms of CPU", o.name, millis(one.cpu))
				costs[o.name] = append(costs[o.name], one)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, o := range operations {
		if both := costs[o.name]; both[0].cpu > 0 && both[1].cpu > 0 {
			lines = append(lines, costLine(o.name, both, linearGrowth, growthRuns))
		}
	}
	return lines, errors.Join(failures...)
}

// operation is a request that is timed.
type operation struct {
	name string
	run  func() error
}

// stateOperations returns stateReads, and a change of each kind.
func (u *user) stateOperations(ctx context.Context) ([]operation, error) {
	owner, ownerErr := u.addUserWithSecrets(ctx, "owner")
	driver, driverErr := u.addPendingDriver(ctx, 0)
	if err := errors.Join(ownerErr, driverErr); err != nil {
		return nil, err
	}
	all := []operation{owner.reading(ctx, "secrets list", driver), owner.reading(ctx, "/v1/secrets", driver)}
	for _, read := range stateReads {
		all = append(all, u.reading(ctx, read, driver))
	}
	added := 0
	return append(all,
		operation{name: "POST /v1/drivers", run: func() error {
			_, err := u.addPendingDriver(ctx, 0)
			return err
		}},
		operation{name: "PUT /v1/secrets", run: func() error { return owner.setSecret(ctx, 0) }},
		operation{name: "clusterctl users add", run: func() error {
			added++
			return u.run(ctx, "users", "add", fmt.Sprint("added", added))
		}},
		operation{name: "clusterctl queues apply", run: func() error {
			return u.run(ctx, "queues", "apply", queuesFile)
		}}), nil
}

// reading returns the operation for an element of stateReads.
func (u *user) reading(ctx context.Context, read, driver string) operation {
	complete := strings.Replace(read, pendingID, driver, 1)
	if !strings.HasPrefix(read, "/") {
		return operation{name: "clusterctl " + read,
			run: func() error { return u.run(ctx, strings.Fields(complete)...) }}
	}
	return operation{name: "GET " + read, run: func() error {
		_, err := u.request(ctx, http.MethodGet, complete, nil)
		return err
	}}
}
