package submission

import (
	"bytes"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// A submitter takes its settings from the file that masters and workers have, with the secret.
// What is stored of the driver, and becomes its command line, is without it.
func TestStoredDriverHasNoSecret(t *testing.T) {
	const secret = "the secret"
	t.Setenv("_SPARK_AUTH_SECRET", secret)
	t.Setenv("OTHER", "of the master")
	t.Setenv("AWS_ACCESS_KEY_ID", secret)
	t.Setenv("DB_URL", "jdbc:x?password="+secret)
	s := newServer(t)
	options := `-Da="b \"c" "-Dspark.authenticate.secret=` + secret + `"`
	for _, program := range []string{"file:/x/job.py", "file:/x/job.jar"} {
		request := &driverspec.Request{AppResource: program, MainClass: "org.acme.Main", Args: []string{"1"},
			Environment: map[string]string{
				"_SPARK_AUTH_SECRET":          secret,
				"_SPARK_SSL_RPC_KEY_PASSWORD": secret,
				"FIRESTEEL_TOKEN":             secret,
				"B":                           "{{_SPARK_AUTH_SECRET}}",
				"SPARK_LAUNCHER_OPTS":         `-Dhttp.agent="fs-user-` + secret + `"`,
				"SPARK_SUBMIT_OPTS":           "-Xmx1g -Dhttp.agent=fs-user-" + secret,

				"SPARK_CONNECT_AUTHENTICATE_TOKEN": "fs-user-" + secret,
			},
			Properties: map[string]string{
				"spark.authenticate": "true", "spark.authenticate.secret": secret, "spark.x": "{{_SPARK_AUTH_SECRET}}",
				"spark.y": "{{OTHER}}", "spark.z": "{{AWS_ACCESS_KEY_ID}}",
				"spark.executor.extraJavaOptions":             "-Dhttp.agent=fs-user-" + secret,
				"spark.db":                                    "{{DB_URL}}",
				"spark.firesteel.authenticate.previousSecret": secret,
				"spark.executorEnv._SPARK_AUTH_SECRET":        secret,
				"spark.ssl.rpc.keyStorePassword":              secret,
				"spark.driver.extraJavaOptions":               options,
			}}
		d, err := request.Describe("spark://m1:7077", s.variable)
		if err != nil {
			t.Fatal(err)
		}
		cmd, err := s.driverCommand(submittedDriver{driver: d, label: "build",
			table: newestTable()})
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(cmd.Driver.Description, []byte(secret)) {
			t.Errorf("%s: the secret is stored: %q", program, cmd.Driver.Description)
		}
		kept, err := messages.DecodeDriverDescription(cmd.Driver.Description, javaser.DefaultLimits())
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"-Dspark.authenticate=true", "-Dspark.authenticate.secret=see-environment",
			"-Dspark.y=of the master",
			"-Dspark.z={{AWS_ACCESS_KEY_ID}}", "-Dspark.db={{DB_URL}}", `-Da=b "c`,
			`-Dspark.driver.extraJavaOptions="-Da=b \"c" "-Dspark.authenticate.secret=see-environment"`} {
			if !slices.Contains(kept.Command.JavaOpts, want) {
				t.Errorf("%s: no %s in %q", program, want, kept.Command.JavaOpts)
			}
		}
	}
}

// The arguments of a program are its own, whatever they say.
func TestArgumentsOfAProgramStay(t *testing.T) {
	t.Parallel()
	c := messages.Command{Arguments: []string{"org.acme.Main", "--conf", "spark.authenticate.secret=x"}}
	hideSecret(&c)
	if c.Arguments[2] != "spark.authenticate.secret=x" {
		t.Errorf("%q", c.Arguments)
	}
}
