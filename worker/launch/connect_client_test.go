package launch

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/worker/workertest"
)

// clientOf returns a Connect client with a script, and a Spark home with the source of its session module.
func clientOf(t *testing.T, script, session string, properties map[string]string, args ...string) DriverSpec {
	spec, path := driverSpec(t), filepath.Join(t.TempDir(), "etl.py")
	workertest.WriteFile(t, path, script, 0o644)
	pyspark := filepath.Join(spec.SparkHome, "python", "pyspark")
	if err := os.MkdirAll(filepath.Join(pyspark, "sql", "connect"), 0o755); err != nil {
		t.Fatal(err)
	}
	workertest.WriteFile(t, filepath.Join(pyspark, "__init__.py"), "", 0o644)
	workertest.WriteFile(t, filepath.Join(pyspark, "sql", "connect", "session.py"), session, 0o644)
	d, err := (&driverspec.Request{AppResource: "file:" + path, Args: args, Properties: properties}).Describe("m", nil)
	if err != nil {
		t.Fatal(err)
	}
	spec.Resource, spec.Command, spec.Client = d.JarURL, d.Command, &ClientSpec{Token: "t0ken", Bind: "127.0.0.1",
		DialGateway: func(context.Context) (net.Conn, <-chan struct{}, error) {
			return nil, nil, errors.New("no gateway")
		}}
	driverspec.CommandOf(&spec.Command).Set(appconf.ConnectClientKey, "etl")
	return spec
}

func TestConnectClientRunsItsScriptWithoutJava(t *testing.T) {
	t.Parallel()
	f, helper := newDrivers(t, "exit 9", nil), filepath.Join(t.TempDir(), "helper.py")
	workertest.WriteFile(t, helper, "NAME = 'module'", 0o644)
	// The script also plays the gateway. test/e2e runs the real one, with PySpark.
	spec := clientOf(t, `import helper, http.client, os, subprocess, sys, tarfile
authorization, port = os.environ["SPARK_REMOTE"].split("/;")[1].split(";workerport=")
def post(path, body="", token="t0ken"):
    connection = http.client.HTTPConnection("127.0.0.1", int(port))
    connection.request("POST", path, body, {"Authorization": "Bearer " + token})
    return connection.getresponse()
print(__name__, sys.argv[1:], helper.NAME, authorization, "MASTER" in os.environ)
subprocess.run([sys.executable, "-c", "import helper; print('child', helper.NAME)"])
print([(f.name, f.size) for f in tarfile.open(fileobj=post("/files"), mode="r|")], post("/files", token="x").status)
post("/warnings", '["Settings not applied", "Settings not applied"]')
os.remove(helper.__file__)
os.mkfifo(helper.__file__)
print(post("/files").status)
`, "", map[string]string{"spark.submit.pyFiles": "file:" + helper, "day": "5"}, "--conf", "private")
	spec.Command.Environment["MASTER"] = "spark://m:7077"
	f.Start(spec)
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverFinished)
	want := "__main__ ['--conf', 'private'] module authorization=Bearer%20t0ken False\nchild module\n" +
		"[('pyfiles/helper.py', 15)] 403\n409\n"
	if got := workertest.ReadFile(t, filepath.Join(f.work, spec.RunID, "stdout")); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	header := workertest.ReadFile(t, filepath.Join(f.work, spec.RunID, "stderr"))
	if strings.Contains(header, "t0ken") || strings.Contains(header, "private") ||
		strings.Count(header, "WARN Firesteel: Settings not applied") != 1 ||
		!strings.Contains(header, "Settings not applied: day.") ||
		!strings.Contains(header, "client of the Spark Connect server etl") {
		t.Errorf("stderr is %q", header)
	}
}

func TestConnectClientFailsWithItsCause(t *testing.T) {
	t.Parallel()
	withoutToken := clientOf(t, "", "", nil)
	withoutToken.Client = nil
	for want, c := range map[string]struct {
		spec  DriverSpec
		state fsm.DriverState
	}{
		"exit code 1: KeyError: 'day'":            {clientOf(t, "{}['day']", "", nil), fsm.DriverFailed},
		"exit code 1: no":                         {clientOf(t, "exit('no')", "", nil), fsm.DriverFailed},
		"exit code 1: SyntaxError":                {clientOf(t, "def", "", nil), fsm.DriverFailed},
		"Spark Connect client packages not found": {clientOf(t, "", "import no_grpc", nil), fsm.DriverFailed},
		"the master sent no token":                {withoutToken, fsm.DriverError},
		"cannot read file:/no/a.jar of spark.jars": {
			clientOf(t, "", "", map[string]string{"spark.jars": "file:/no/a.jar"}), fsm.DriverError},
	} {
		f := newDrivers(t, "exit 9", nil)
		f.Start(c.spec)
		f.expect(fsm.DriverRunning)
		if r := f.expect(c.state); !strings.Contains(r.Message, want) {
			t.Errorf("got %q, want %q", r.Message, want)
		}
	}
}

// The script reconnects when the leader's session ends, and exits with 0 on SIGTERM.
func TestConnectClientFollowsTheLeaderUntilItIsKilled(t *testing.T) {
	t.Parallel()
	f, spec := newDrivers(t, "exit 9", nil), clientOf(t, `import os, signal, socket, sys, urllib.parse
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
url = urllib.parse.urlparse(os.environ["SPARK_REMOTE"])
while True:
    with socket.create_connection((url.hostname, url.port)) as relay:
        relay.send(b"hello")
        relay.recv(1)
`, "", nil)
	type gateway struct {
		net.Conn
		ended chan struct{}
	}
	dialed := make(chan gateway, 10)
	spec.Client.DialGateway = func(context.Context) (net.Conn, <-chan struct{}, error) {
		near, far := net.Pipe()
		ended := make(chan struct{})
		dialed <- gateway{far, ended}
		return near, ended, nil
	}
	f.Start(spec)
	f.expect(fsm.DriverRunning)
	for leader := range 2 {
		g, got := <-dialed, make([]byte, 5)
		if _, err := io.ReadFull(g, got); err != nil || string(got) != "hello" {
			t.Fatalf("leader %d got %q: %v", leader, got, err)
		}
		if leader == 0 {
			close(g.ended)
		}
	}
	f.Kill(spec.RunID, StopRequested)
	f.expect(fsm.DriverKilled)
}
