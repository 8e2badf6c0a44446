package launch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/process/supervisor"
)

func TestOlderClusterRunsNeitherProjectsNorConnectClients(t *testing.T) {
	t.Parallel()
	plain := DriverSpec{RunID: "run", MemoryMiB: 1, SparkHome: "home", Command: messages.Command{MainClass: "Main"}}
	project, client := plain, plain
	driverspec.CommandOf(&project.Command).Set(appconf.PythonProjectKey, "p")
	client.Client = &ClientSpec{}
	for name, spec := range map[string]DriverSpec{"plain": plain, "project": project, "client": client} {
		if err := spec.validate(); err != nil {
			t.Errorf("%s in a current cluster: %v", name, err)
		}
		spec.InOlderCluster = true
		err := spec.validate()
		isRejected := err != nil && strings.Contains(err.Error(), "older than 0.9.0")
		if isRejected != (name != "plain") {
			t.Errorf("%s in an older cluster: error = %v", name, err)
		}
	}
}

// The driver of a detached job has no application file, so only a missing key identifies an older release.
func TestNoteOfADriverShowsItsRelease(t *testing.T) {
	t.Parallel()
	for wantOlder, stored := range map[bool]map[string]string{true: {"SparkHome": "home"}, false: {"UserJar": ""}} {
		var note driverNote
		if err := supervisor.Decode(supervisor.Encode(stored), &note); err != nil {
			t.Fatal(err)
		}
		if isOlder := note.UserJar == nil; isOlder != wantOlder {
			t.Errorf("note %v counts as older: %t, want %t", stored, isOlder, wantOlder)
		}
	}
}
