//go:build realspark

package differential

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// observations are the results of an installation by name, with placeholders for what varies.
type observations map[string]string

// side is an installation that runs on stock Spark or on Firesteel.
type side struct {
	*testing.T
	ctx     context.Context
	in      installation
	release spark.Release
	binary  string // clusterd; "" for stock Spark
	run     *proc.Run
	values  map[string]string // of the placeholders
	seen    observations
}

// portNames are the placeholders of free ports. The port after {busy} is {next}.
var portNames = []string{"{master}", "{web}", "{rest}", "{worker}", "{workerweb}", "{unused}", "{rpc}", "{gossip}"}

func must[T any](value T, err error) func(*side) T {
	return func(s *side) T {
		s.Helper()
		s.check(err)
		return value
	}
}

func (s *side) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// install creates a Spark home with the installation's files, and two Java homes.
func (s *side) install() {
	s.run = must(proc.NewRun(s.TempDir()))(s)
	s.Cleanup(func() { s.run.Sweep() })
	s.run.FailOnCrash(s)
	s.seen = observations{}
	s.values = map[string]string{"{dir}": s.run.Dir, "{version}": s.release.Version, "{python}": s.release.Python}
	for i, port := range must(proc.Ports(len(portNames)))(s) {
		s.values[portNames[i]] = strconv.Itoa(port)
	}
	s.occupyPort()
	s.write("app.jar", "")
	s.write("probe.py", string(must(os.ReadFile("testdata/probe.py"))(s)))
	for _, dir := range []string{"spark", "records", "tmp", "client-conf"} {
		s.check(os.MkdirAll(s.path(dir), 0o755))
	}
	for _, name := range []string{"bin", "jars", "python"} {
		s.check(os.Symlink(filepath.Join(s.release.Home, name), s.path("spark", name)))
	}
	for _, jdk := range []string{"jdk", "other-jdk"} {
		s.write(jdk+"/bin/java", string(must(os.ReadFile("testdata/java.sh"))(s)))
		s.check(os.Symlink(filepath.Join(must(spark.JavaHome())(s), "bin", "java"), s.path(jdk, "real")))
	}
	for name, text := range s.in.files {
		s.write(name, s.fill(text))
	}
}

// occupyPort holds {busy}, whose successor {next} is free.
func (s *side) occupyPort() {
	for range 100 {
		port := must(proc.Ports(1))(s)[0]
		next, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port+1))
		if err != nil {
			continue
		}
		next.Close()
		busy := must(net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port)))(s)
		s.Cleanup(func() { busy.Close() })
		s.values["{busy}"], s.values["{next}"] = strconv.Itoa(port), strconv.Itoa(port+1)
		return
	}
	s.Fatal("no two free ports in a row")
}

func (s *side) path(parts ...string) string { return filepath.Join(s.run.Dir, filepath.Join(parts...)) }

func (s *side) write(name, text string) {
	s.check(os.MkdirAll(filepath.Dir(s.path(name)), 0o755))
	s.check(os.WriteFile(s.path(name), []byte(text), 0o755))
}

// fill replaces the placeholders.
func (s *side) fill(text string) string {
	for name, value := range s.values {
		text = strings.ReplaceAll(text, name, value)
	}
	return text
}

var (
	timestamp = regexp.MustCompile(`\d{13,14}`)
	number    = regexp.MustCompile(`\b\d{5}\b`)
	generated = regexp.MustCompile(`resource-[a-z]+-\d+`)
)

// observe records a result, with the placeholders put back.
func (s *side) observe(name, value string) {
	value = strings.NewReplacer(s.run.Dir, "{dir}", s.release.Home, "{dir}/spark").Replace(value)
	value = number.ReplaceAllStringFunc(value, func(port string) string {
		for name, value := range s.values {
			if value == port {
				return name
			}
		}
		return port
	})
	s.seen[name] = timestamp.ReplaceAllString(generated.ReplaceAllString(value, "resource"), "{time}")
}

// start runs a command with a minimal environment and further variables.
func (s *side) start(name string, env []string, command ...string) *proc.Process {
	var all []string
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); name != proc.Marker {
			all = append(all, name) // removes it
		}
	}
	all = append(all, "PATH=/usr/bin:/bin", "HOME={dir}", "LANG=C.UTF-8", "SPARK_HOME={dir}/spark",
		"JAVA_HOME={dir}/jdk", "SPARK_LOCAL_IP=127.0.0.1", "PYSPARK_PYTHON={python}", "FIRESTEEL_CLASS_DATA=false")
	all, command = append(all, env...), slices.Clone(command)
	for _, list := range [][]string{all, command} {
		for i := range list {
			list[i] = s.fill(list[i])
		}
	}
	p := must(s.run.Start(proc.Config{Name: name, Path: command[0], Args: command[1:], Env: all}))(s)
	s.Cleanup(func() {
		if s.Failed() {
			s.Logf("%s printed:\n%s", name, p.Tail(8))
		}
	})
	return p
}

var (
	masterURL   = regexp.MustCompile(`(spark://.*)`) // as batch scripts read it from the log
	masterPages = regexp.MustCompile(`(?:started at |pages=)http://[^:\s]+:(\d+)`)
	workerReady = regexp.MustCompile(`Bound WorkerWebUI|worker ready`)
)

// daemon starts a master or worker, and reports whether it has come up.
func (s *side) daemon(role, class, flags string, ready *regexp.Regexp, own ...string) (*proc.Process, bool) {
	command := []string{"{dir}/spark/bin/spark-class", "org.apache.spark.deploy." + class}
	if s.binary != "" {
		command = append([]string{s.binary, role}, own...)
	}
	p := s.start(role, s.in.env, append(command, strings.Fields(flags)...)...)
	_, err := p.WaitFor(s.ctx, ready)
	if !errors.Is(err, proc.ErrEnded) {
		s.check(err)
	}
	s.observe(role+" starts", strconv.FormatBool(err == nil))
	return p, err == nil
}

// operate starts the daemons, submits the applications, and observes the results.
func (s *side) operate() {
	if s.in.master == "" {
		s.daemon("worker", "worker.Worker", s.in.worker, workerReady)
		return
	}
	master, up := s.daemon("master", "master.Master", s.in.master, masterPages, "--id", "m1", "--data-dir",
		"{dir}/data", "--bootstrap-expect", "1", "--rpc-port", "{rpc}", "--gossip-port", "{gossip}")
	if !up {
		return
	}
	s.observe("master URL in the log", master.Find(masterURL)[0].Match[1])
	web := "http://127.0.0.1:" + master.Find(masterPages)[0].Match[1]
	s.observe("master web UI", web)
	if s.in.worker == "" {
		return
	}
	if _, up := s.daemon("worker", "worker.Worker", s.in.worker, workerReady); !up {
		return
	}
	s.observeWorker(web)
	for _, d := range s.in.drivers {
		s.submit(web, d)
	}
	if s.in.job != "" {
		s.runJob()
	}
}

func (s *side) request(ctx context.Context, method, url, body string) (status int, response []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, s.fill(url), strings.NewReader(s.fill(body)))
	if err != nil {
		return 0, nil, err
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	response, err = io.ReadAll(resp.Body)
	return resp.StatusCode, response, err
}

func (s *side) observeWorker(web string) {
	var state struct{ Workers []map[string]any }
	s.check(client.Poll(s.ctx, "the worker's registration", func(ctx context.Context) error {
		_, body, err := s.request(ctx, http.MethodGet, web+"/json/", "")
		if err = errors.Join(err, json.Unmarshal(body, &state)); err == nil && len(state.Workers) == 0 {
			return errors.New("no worker")
		}
		return err
	}))
	for _, key := range []string{"id", "host", "port", "webuiaddress", "cores", "memory", "resources", "state"} {
		s.observe("worker "+key, fmt.Sprint(state.Workers[0][key]))
	}
}
