//go:build realspark

package differential

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// addedJar matches the class path entry of the paths plugin or the loss reporter, and the colon after it. Spark's
// entries always follow.
var addedJar = regexp.MustCompile(`[^:]*/\.firesteel-(writes|loss)\.jar:`)

// driver is a submission in cluster mode: a REST body, or else the arguments of spark-submit.
type driver struct {
	name string
	body string
	args string
	env  []string // of spark-submit
}

// restBody returns a CreateSubmissionRequest for the class Record. The arguments are JSON members.
func restBody(environment, properties string) string {
	return `{"action": "CreateSubmissionRequest", "clientSparkVersion": "{version}", "mainClass": "Record",
		"appResource": "file://{dir}/app.jar", "appArgs": ["two words", "", "größe", "{{REGION}}"],
		"environmentVariables": {` + environment + `},
		"sparkProperties": {"spark.app.name": "record", ` + properties + `}}`
}

func (s *side) sparkSubmit(env []string, args string) (output func(*regexp.Regexp) string) {
	p := s.start("spark-submit", append([]string{"SPARK_CONF_DIR={dir}/client-conf"}, env...),
		append([]string{"{dir}/spark/bin/spark-submit"}, strings.Fields(args)...)...)
	return func(re *regexp.Regexp) string { return must(p.WaitFor(s.ctx, re))(s).Match[1] }
}

var submitted = regexp.MustCompile(`(?:submitted|created) as (\S+?)\.?(?:\s|$)`)

// submit runs a driver to its end, and observes how it was started.
func (s *side) submit(web string, d driver) {
	var id string
	if d.body == "" {
		id = s.sparkSubmit(d.env, "--deploy-mode cluster --class Record "+d.args+" {dir}/app.jar")(submitted)
	} else {
		status, body, err := s.request(s.ctx, http.MethodPost, "http://127.0.0.1:{rest}/v1/submissions/create", d.body)
		s.check(err)
		s.observe(d.name+": status", strconv.Itoa(status))
		if status != http.StatusOK {
			return
		}
		var response struct{ SubmissionID string }
		s.check(json.Unmarshal(body, &response))
		id = response.SubmissionID
	}
	var info client.DriverInfo
	s.check(client.Poll(s.ctx, "the end of "+d.name, func(ctx context.Context) error {
		state, err := client.ReadMaster(ctx, web)
		var ended bool
		if info, ended, _ = state.Driver(id); !ended {
			return errors.Join(err, fmt.Errorf("it is %+v", info))
		}
		return nil
	}))
	s.observe(d.name+": id", id)
	s.observe(d.name+": state", info.State)
	s.observe(d.name+": cores", strconv.Itoa(info.Cores))
	if record, err := os.ReadFile(s.path("records", id)); err == nil {
		s.observeRecord(d.name+": ", strings.Split(strings.TrimSuffix(string(record), "\x00"), "\x00"))
	}
}

// observeRecord takes apart what testdata/java.sh has written.
func (s *side) observeRecord(prefix string, fields []string) {
	names := []string{"java", "directory", "umask", "open files", "CPU time", "nice"}
	for i, name := range names {
		s.observe(prefix+name, fields[i])
	}
	s.observe(prefix+"mode of stdout", must(os.Stat(fields[1]+"/stdout"))(s).Mode().String())
	count, fields := must(strconv.Atoi(fields[len(names)]))(s), fields[len(names)+1:]
	args, env := fields[:count], fields[count:]
	for ; strings.HasPrefix(args[0], "-"); args = args[1:] {
		name, value, _ := strings.Cut(args[0], "=")
		switch {
		case name == "-cp":
			args = args[1:]
			value = addedJar.ReplaceAllString(args[0], "") // the option that names its class shows that difference
		case strings.HasPrefix(name, "-Xmx"):
			name, value = "-Xmx", name[len("-Xmx"):]
		case strings.HasPrefix(name, "--"):
			name, value = args[0], "" // repeatable
		}
		s.observe(prefix+"option "+name, value) // the last one counts, as for the JVM
	}
	s.observe(prefix+"worker URL", args[1]) // the first argument of DriverWrapper
	s.observe(prefix+"arguments", fmt.Sprintf("%q", slices.Concat(args[:1], args[2:])))
	for _, pair := range env {
		name, value, _ := strings.Cut(pair, "=")
		if !incidental.MatchString(name) {
			s.observe(prefix+"env "+name, value)
		}
	}
}

// incidental matches the variables of shells and of this test.
var incidental = regexp.MustCompile(`^(_|SHLVL|OLDPWD|` + proc.Marker + `)$`)

var result = regexp.MustCompile(`^RESULT (.*)`)

// runJob runs testdata/probe.py in client mode.
func (s *side) runJob() {
	var seen map[string]string
	text := s.sparkSubmit(nil, "--conf spark.ui.enabled=false "+s.in.job+" {dir}/probe.py")(result)
	s.check(json.Unmarshal([]byte(text), &seen))
	for name, value := range seen {
		s.observe("executor: "+name, value)
	}
}
