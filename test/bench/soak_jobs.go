package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	adminclient "github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// soakJava stands in for the JVM: drivers exit at once, and executors wait to be killed.
const soakJava = `#!/bin/sh
case "$*" in
  -version) echo 'openjdk version "17.0.12"' >&2 ;;
  *DriverWrapper*) echo done ;;
  *) echo started; exec sleep 600 ;;
esac
`

const (
	soakSchedule = "soak"
	soakJobLimit = 5 * time.Minute
)

// soakJobs runs jobs of every kind on a cluster.
type soakJobs struct {
	cluster *cluster.Cluster
	masters *adminclient.Client
	control string // the path of clusterctl
	app     client.AppConfig
	driver  *clusterpb.SubmitDriverRequest
}

func newSoakJobs(ctx context.Context, c *cluster.Cluster, scala string) (*soakJobs, error) {
	home := filepath.Join(c.Run.Dir, "java")
	java := filepath.Join(home, "bin", "java")
	if err := os.MkdirAll(filepath.Dir(java), 0o755); err != nil {
		return nil, err
	}
	if err := writeScript(java, soakJava); err != nil {
		return nil, err
	}
	jar := filepath.Join(c.Run.Dir, "soak.jar")
	if err := os.WriteFile(jar, []byte("not read"), 0o644); err != nil {
		return nil, err
	}
	control, err := cluster.BuildControl(ctx, c.Run.Dir)
	if err != nil {
		return nil, err
	}
	table, err := traffic.TableOf(scala)
	if err != nil {
		return nil, err
	}
	env := map[string]string{"JAVA_HOME": home}
	j := &soakJobs{cluster: c, control: control, app: client.AppConfig{Table: table, Cores: 1, Environment: env},
		driver:  &clusterpb.SubmitDriverRequest{AppResource: "file:" + jar, MainClass: "Soak", Environment: env},
		masters: adminclient.New(adminclient.Config{Addresses: []string{c.Masters[0].RPC()}, Timeout: time.Minute})}
	_, err = clusterpb.NewSchedulesClient(j.masters).PutSchedules(ctx, &clusterpb.PutSchedulesRequest{
		Schedules: []*clusterpb.ScheduleDefinition{{Name: soakSchedule, Cron: "* * * * *", AllowOverlap: true,
			Driver: j.driver}}})
	if err != nil {
		j.masters.Close()
		return nil, err
	}
	return j, nil
}

// run runs job number n, and returns an error unless it succeeds. Of 20 jobs, 9 are cluster-mode
// drivers and 8 applications; one each is a scheduled run, a command and a detached job.
func (j *soakJobs) run(ctx context.Context, n int) (err error) {
	ctx, cancel := context.WithTimeout(ctx, soakJobLimit)
	defer cancel()
	switch {
	case n%20 == 0:
		err = j.runSchedule(ctx)
	case n%20 == 6:
		_, err = j.clusterctl(ctx, "run", "--", "echo", "done")
	case n%20 == 13:
		err = j.runDetached(ctx)
	case n%2 == 0:
		err = j.runApplication(ctx, fmt.Sprint("soak-", n))
	default:
		err = j.runDriver(ctx)
	}
	if err != nil {
		return fmt.Errorf("job %d: %w", n, err)
	}
	return nil
}

func (j *soakJobs) runApplication(ctx context.Context, name string) error {
	app, err := client.NewApp(j.app)
	if err != nil {
		return err
	}
	defer app.Close()
	var masters []string
	for _, m := range j.cluster.Masters {
		masters = append(masters, m.Spark())
	}
	if _, _, err := app.Register(ctx, name, masters, 20*time.Second); err != nil {
		return err
	}
	if err := app.WaitRunning(ctx); err != nil {
		return err
	}
	return app.Unregister()
}

func (j *soakJobs) runDriver(ctx context.Context) error {
	reply, err := j.masters.Admin().SubmitDriver(ctx, j.driver)
	if err != nil {
		return err
	}
	return j.awaitDriver(ctx, reply.GetDriverId())
}

func (j *soakJobs) runDetached(ctx context.Context) error {
	id, err := j.clusterctl(ctx, "run", "--detach", "--", "echo", "done")
	if err != nil {
		return err
	}
	return j.awaitDriver(ctx, id)
}

func (j *soakJobs) runSchedule(ctx context.Context) error {
	schedules := clusterpb.NewSchedulesClient(j.masters)
	started, err := schedules.RunSchedule(ctx, &clusterpb.RunScheduleRequest{Name: soakSchedule})
	if err != nil {
		return err
	}
	var driver string
	err = client.Poll(ctx, "the driver of a scheduled run", func(ctx context.Context) error {
		shown, err := schedules.ShowSchedule(ctx, &clusterpb.ShowScheduleRequest{Name: soakSchedule})
		if err != nil {
			return err
		}
		for _, r := range shown.GetSchedule().GetRuns() {
			if r.GetNumber() == started.GetNumber() && len(r.GetDrivers()) > 0 {
				driver = r.GetDrivers()[0]
				return nil
			}
		}
		return fmt.Errorf("run %d has no driver", started.GetNumber())
	})
	if err != nil {
		return err
	}
	return j.awaitDriver(ctx, driver)
}

func (j *soakJobs) awaitDriver(ctx context.Context, id string) error {
	return client.Poll(ctx, id+" to finish", func(ctx context.Context) error {
		shown, err := j.masters.Admin().ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: id})
		switch d := shown.GetDriver(); {
		case err != nil || d.GetState() == "FINISHED":
			return err
		case d.GetEndedMs() != 0:
			return fmt.Errorf("%w: it is %s: %s", client.ErrImpossible, d.GetState(), d.GetException())
		default:
			return fmt.Errorf("it is %s", d.GetState())
		}
	})
}

// clusterctl returns the standard output of a command.
func (j *soakJobs) clusterctl(ctx context.Context, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, j.control, args...)
	cmd.Env, cmd.Stderr = tasks.Env(j.cluster, j.cluster.Masters[0]), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("clusterctl %s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
