package workers

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

// spark.master.useDriverIdAsAppName.enabled names applications after their drivers: that of a class
// by its JVM's options, that of a script also by the arguments of the inner spark-submit.
func TestApplicationNamedAfterDriver(t *testing.T) {
	t.Parallel()
	const submit = "org.apache.spark.deploy.SparkSubmit"
	tables := releases.Tables()
	for name, c := range map[string]struct{ args, want []string }{
		"class": {[]string{"url", "jar", "Main", "--conf", "spark.app.name=of the program"},
			[]string{"url", "jar", "Main", "--conf", "spark.app.name=of the program"}},
		"script with a name": {[]string{"url", "jar", submit, "--conf", "a=b", "--conf", "spark.app.name=x", "p.py"},
			[]string{"url", "jar", submit, "--conf", "a=b", "--conf", "spark.app.name=driver-1", "p.py"}},
		"script without one": {[]string{"url", "jar", submit, "p.py"},
			[]string{"url", "jar", submit, "--conf", "spark.app.name=driver-1", "p.py"}},
	} {
		description, err := messages.EncodeDriverDescription(&messages.DriverDescription{JarURL: "file:/x", Cores: 1,
			MemoryMB: 512, Command: messages.Command{MainClass: "Wrapper", Arguments: c.args,
				JavaOpts: []string{"-Dspark.app.name=x", "-Da=b"}}}, messages.Env{Classes: tables[0]})
		if err != nil {
			t.Fatal(err)
		}
		sent := make(chan *clusterpb.LaunchDriver, 1)
		conn := newGoWorkerConn(t.Context(), 1, slog.New(slog.DiscardHandler), &fakeStream{send: func(
			m *clusterpb.MasterMessage) error {
			sent <- m.GetLaunchDriver()
			return nil
		}})
		conn.nameAfterDriver, conn.state = true, fsmtest.New(t).State
		conn.LaunchDriver(&fsm.Driver{ID: "driver-1", RunID: "driver-1-2", Description: description})
		launch := <-sent
		conn.Close()
		got, err := messages.DecodeDriverDescription(launch.GetDriverDescription(), javaser.DefaultLimits())
		if err != nil || launch.GetAppName() != "driver-1" || !slices.Equal(got.Command.Arguments, c.want) ||
			!slices.Equal(got.Command.JavaOpts, []string{"-Da=b", "-Dspark.app.name=driver-1"}) {
			t.Errorf("%s: %q, arguments %q, options %q, %v", name, launch.GetAppName(), got.Command.Arguments,
				got.Command.JavaOpts, err)
		}
	}
}
