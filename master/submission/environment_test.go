package submission

import (
	"maps"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestDriverEnvironment(t *testing.T) {
	t.Parallel()
	type env = map[string]string
	given := env{"JAVA_HOME": "/jdk", "SPARK_LOCAL_DIRS": "/scratch", "REGION": "eu"}
	for name, c := range map[string]struct {
		inherited func(string) bool
		options   []string
		want      env
	}{
		"RPC":                  {inheritedByRPC, nil, env{"REGION": "eu"}},
		"handwritten REST":     {inheritedByREST(nil), nil, given},
		"REST by spark-submit": {inheritedByREST(env{submitTime: "1"}), nil, env{"JAVA_HOME": "/jdk", "REGION": "eu"}},
		"the same for executors": {inheritedByRPC, []string{"-Dspark.executorEnv.JAVA_HOME=/jdk",
			"-Dspark.executorEnv.SPARK_LOCAL_DIRS=/other"}, env{"JAVA_HOME": "/jdk", "REGION": "eu"}},
		"set for the driver": {inheritedByRPC, []string{"-Dspark.firesteel.driverEnv.JAVA_HOME=/a=b"},
			env{"JAVA_HOME": "/a=b", "REGION": "eu"}},
	} {
		got := driverEnvironment(messages.Command{Environment: given, JavaOpts: c.options}, c.inherited)
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestDroppedVariablesAreNamed(t *testing.T) {
	t.Parallel()
	type env = map[string]string
	const list, keep = "-Dspark.firesteel.droppedEnv=", "-Dspark.executorEnv.PATH=/bin"
	for name, c := range map[string]struct {
		submitted     env
		options, want []string
	}{
		"names without values": {env{"https_proxy": "http://u:pw@p", "HADOOP_CONF_DIR": "/x", "REGION": "eu"}, nil,
			[]string{list + "HADOOP_CONF_DIR,https_proxy"}},
		"nothing dropped":           {env{"PATH": "/bin"}, []string{keep}, []string{keep}},
		"list of the parent driver": {env{"HOME": "/h"}, []string{list + "PATH"}, []string{list + "HOME"}},
		"control characters":        {env{"XDG_\n\x00": ""}, nil, []string{list + `XDG_\n\x00`}},
	} {
		command := messages.Command{Environment: c.submitted, JavaOpts: c.options}
		command.Environment = driverEnvironment(command, inheritedByRPC)
		nameDropped(driverspec.CommandOf(&command), c.submitted)
		if got := command.JavaOpts; !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
