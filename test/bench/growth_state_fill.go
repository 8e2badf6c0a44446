package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// queuesFile is in the run's directory.
const queuesFile = "queues.yaml"

// completeApps runs simulated applications. The worker is stopped meanwhile, because it would start their executors.
func (u *user) completeApps(ctx context.Context, scala string, count int) error {
	if err := u.Workers[0].Term(ctx); err != nil {
		return err
	}
	apps, err := traffic.NewPopulationFor(ctx, traffic.ChurnConfig{Masters: survivors(u.Cluster, nil), Scala: scala,
		Auth: auth.Settings{Secrets: []string{u.Secrets.Spark}, Method: auth.CTR1, SkipProbe: true}})
	if err != nil {
		return err
	}
	defer apps.Close()
	if err := fill(0, count, func(int) error { return apps.CompleteApp(ctx) }); err != nil {
		return err
	}
	if _, err := u.WaitState(ctx, "the end of the applications", func(s client.MasterState) error {
		if len(s.ActiveApps) > 0 {
			return fmt.Errorf("%d applications", len(s.ActiveApps))
		}
		return nil
	}); err != nil {
		return err
	}
	return u.Workers[0].Start()
}

// fillState adds a multiple of the usual numbers of queues, users, secrets, schedules and pending drivers.
func (u *user) fillState(ctx context.Context, factor int) error {
	queues, _ := manyQueues(factor*usualQueues-1, factor*usualUsers)
	queues.Queues = append(queues.Queues, fsm.NewQueue("default"))
	err := os.WriteFile(filepath.Join(u.Run.Dir, queuesFile), []byte(queuefile.Format(&queues)), 0o600)
	if err := errors.Join(err, u.run(ctx, "queues", "apply", queuesFile)); err != nil {
		return err
	}
	if err := fill(0, factor*usualUsers, func(i int) error {
		_, err := u.addUserWithSecrets(ctx, fmt.Sprint("user", i))
		return err
	}); err != nil {
		return err
	}
	if err := fill(0, factor*usualSchedules, func(i int) error { return u.addScheduleWithRuns(ctx, i) }); err != nil {
		return err
	}
	if err := u.awaitRuns(ctx); err != nil {
		return err
	}
	return fill(0, factor*usualPendingDrivers, func(i int) error {
		_, err := u.addPendingDriver(ctx, i)
		return err
	})
}

// addUserWithSecrets returns a new managed user.
func (u *user) addUserWithSecrets(ctx context.Context, name string) (*user, error) {
	response, err := u.request(ctx, http.MethodPost, "/v1/users", map[string]any{"name": name})
	if err != nil {
		return nil, err
	}
	var change struct{ Login struct{ Token string } }
	err = json.Unmarshal(response, &change)
	added := *u
	added.token = change.Login.Token
	for i := 0; i < secretsOfEachUser && err == nil; i++ {
		err = added.setSecret(ctx, i)
	}
	return &added, err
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

// addPendingDriver returns the ID of a new driver.
func (u *user) addPendingDriver(ctx context.Context, i int) (string, error) {
	response, err := u.request(ctx, http.MethodPost, "/v1/drivers", oversizedDriver(fmt.Sprint("pending", i)))
	if err != nil {
		return "", err
	}
	var submitted struct{ Driver string }
	err = json.Unmarshal(response, &submitted)
	return submitted.Driver, err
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

// awaitRuns waits until no driver is left.
func (u *user) awaitRuns(ctx context.Context) error {
	_, err := u.WaitState(ctx, "the end of the scheduled runs", func(s client.MasterState) error {
		if len(s.ActiveDrivers) > 0 {
			return fmt.Errorf("%d drivers", len(s.ActiveDrivers))
		}
		return nil
	})
	return err
}
