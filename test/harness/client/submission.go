package client

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/spark/messages"
)

// Submission describes a cluster-mode driver to submit.
type Submission struct {
	Version   string // of the client's Spark, such as 4.3.0
	Resource  string // URL of a jar or program, or ""
	MainClass string
	Args      []string
	// Environment is added to the driver's; Properties are Spark's, such as spark.driver.memory.
	Environment, Properties map[string]string
}

// Supervised returns a copy whose driver is run again when it fails.
func (d Submission) Supervised() Submission { return d.With("spark.driver.supervise", "true") }

// With returns a copy with one more property.
func (d Submission) With(property, value string) Submission {
	d.Properties = maps.Clone(d.Properties)
	if d.Properties == nil {
		d.Properties = map[string]string{}
	}
	d.Properties[property] = value
	return d
}

// JSON returns the body of a CreateSubmissionRequest.
func (d Submission) JSON() ([]byte, error) {
	args := d.Args
	if args == nil {
		args = []string{}
	}
	environment := d.Environment
	if environment == nil {
		environment = map[string]string{}
	}
	properties := maps.Clone(d.Properties)
	if properties == nil {
		properties = map[string]string{}
	}
	if properties["spark.app.name"] == "" {
		properties["spark.app.name"] = d.MainClass
	}
	return json.Marshal(map[string]any{
		"action": "CreateSubmissionRequest", "clientSparkVersion": d.Version, "appResource": d.Resource,
		"mainClass": d.MainClass,
		"appArgs":   args, "environmentVariables": environment, "sparkProperties": properties,
	})
}

// description returns what Spark's RPC client sends for it (ClientEndpoint.onStart).
func (d Submission) description() *messages.DriverDescription {
	var options []string
	for _, k := range slices.Sorted(maps.Keys(d.Properties)) {
		options = append(options, "-D"+k+"="+d.Properties[k])
	}
	for _, name := range slices.Sorted(maps.Keys(d.Environment)) { // they are meant for the driver, not inherited
		options = append(options, "-Dspark.firesteel.driverEnv."+name+"="+d.Environment[name])
	}
	number := func(property string, otherwise int) int {
		n, err := strconv.Atoi(strings.TrimSuffix(d.Properties[property], "m"))
		if err != nil {
			return otherwise
		}
		return n
	}
	return &messages.DriverDescription{
		JarURL: d.Resource, MemoryMB: number("spark.driver.memory", 128), Cores: number("spark.driver.cores", 1),
		Supervise: d.Properties["spark.driver.supervise"] == "true",
		Command: messages.Command{
			MainClass:   "org.apache.spark.deploy.worker.DriverWrapper",
			Arguments:   append([]string{"{{WORKER_URL}}", "{{USER_JAR}}", d.MainClass}, d.Args...),
			Environment: d.Environment, JavaOpts: options,
		},
	}
}
