package gateway

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// newAcceptingCluster returns a cluster whose servers accept every setting but spark.cores.max, like Spark's.
func newAcceptingCluster(t *testing.T) *testCluster {
	c := newTestCluster(t, nil)
	c.handle = func(_ *testServer, request []byte, stream grpc.ServerStream) error {
		var reply []byte
		if bytes.Contains(request, []byte("spark.cores.max")) {
			reply = appendString(nil, warningsField, "Failed to set spark.cores.max to 2 due to [CANNOT_MODIFY_CONFIG]")
		}
		return stream.SendMsg(&reply)
	}
	return c
}

// warnings returns the warnings of a Config call, one in each line.
func (c testClient) warnings(request []byte) string {
	c.Helper()
	var lines []string
	for f := range fields(c.ok(configure, request)) {
		lines = append(lines, string(f.value))
	}
	return strings.Join(lines, "\n")
}

func TestEverySettingIsAppliedOrReported(t *testing.T) {
	const running, host, cluster = "already running", "client's host", "cluster chooses"
	const rejected = "an error"
	for _, s := range []struct{ key, started, first, second string }{
		{"spark.cores.max", "spark.cores.max", "", running},
		{"spark.hadoop.fs.defaultFS", "spark.hadoop.fs.defaultFS", "", rejected},
		{"spark.executorEnv.A", "spark.executorEnv.A", "", rejected},
		{"spark.sql.restrictedMode.enabled", "spark.sql.restrictedMode.enabled", "", rejected},
		{"hive.metastore.uris", "spark.hadoop.hive.metastore.uris", "", rejected},
		{"javax.jdo.option.ConnectionURL", "spark.hadoop.javax.jdo.option.ConnectionURL", "", rejected},
		{"spark.library.x", "spark.library.x", "", ""},
		{"spark.sql.session.timeZone", "", "", ""},
		{"hive.exec.dynamic.partition.mode", "", "", ""},
		{"fs.s3a.endpoint", "", "", ""},
		{"spark.driver.host", "", host, host},
		{"spark.driver.bindAddress", "", host, host},
		{"spark.driver.port", "", host, host},
		{"spark.local.dir", "", host, host},
		{"spark.authenticate.secret", "", cluster, cluster},
		{"spark.connect.grpc.binding.port", "", cluster, cluster},
		{"spark.firesteel.connect.idleTimeout", "", cluster, cluster},
		{"spark.firesteel.storage.dir", "", cluster, cluster},
		{"spark.firesteel.storage.place", "", cluster, cluster},
	} {
		c := newAcceptingCluster(t)
		client := c.client()
		for _, step := range [][2]string{{"1", s.first}, {"2", s.second}} {
			if step[1] == rejected {
				client.fails(configure, setRequest(true, s.key, step[0]), codes.FailedPrecondition, s.key)
				client.ok(executePlan, query)
				continue
			}
			got, want := client.warnings(setRequest(true, s.key, step[0])), step[1]
			if want == "" && got != "" || want != "" && (!strings.HasPrefix(got, "Settings not applied") ||
				!strings.Contains(got, want) || !strings.Contains(got, s.key) || strings.Contains(got, "\n")) {
				t.Errorf("%s=%s: got the warnings %q, want one with %q", s.key, step[0], got, want)
			}
		}
		want := map[string]string{s.started: "1"}
		if delete(want, ""); !maps.Equal(c.all()[0].spec.Properties, want) {
			t.Errorf("%s starts a server with %v", s.key, c.all()[0].spec.Properties)
		}
	}
}

func TestSingleSettingsWithoutEffectAreReported(t *testing.T) {
	client := newAcceptingCluster(t).client()
	if got := client.warnings(setRequest(false, "hive.metastore.uris", "u")); !strings.Contains(got, "not applied") {
		t.Errorf("got the warnings %q", got)
	}
	if got := client.warnings(setRequest(false, "spark.library.x", "1")); got != "" {
		t.Errorf("got the warnings %q", got)
	}
}

// Spark ignores it too, so the program is right without it.
func TestSettingThatALaterBuilderAddsIsReported(t *testing.T) {
	client := newAcceptingCluster(t).client()
	client.ok(executePlan, query)
	if got := client.warnings(setRequest(true, "spark.jars", "a.jar")); !strings.Contains(got, "applied: spark.jars.") {
		t.Errorf("got the warnings %q", got)
	}
}

func TestBuilderThatCannotConfigureAServerFailsItsSession(t *testing.T) {
	for _, agent := range []string{"_SPARK_CONNECT_PYTHON spark/3.5.9 python/3.11.2", "scala spark/4.3.0 jvm/17"} {
		set := func(key string) []byte {
			pair := string(slices.Concat(nested(key, 1), nested("prod", 2)))
			return message(nested(pair, 3, 1, 1), nested(agent, 4))
		}
		early := newAcceptingCluster(t).client()
		early.ok(configure, set("spark.sql.session.timeZone"))
		early.ok(configure, set("spark.executor.memory"))
		early.fails(configure, set("spark.executorEnv.A"), codes.FailedPrecondition, ";conf1=spark.executorEnv.A:VALUE")
		early.ok(configure, setRequest(false, "spark.firesteel.catalog", ""))
		early.fails(executePlan, query, codes.FailedPrecondition, "settings not applied: spark.executorEnv.A.")

		late := newAcceptingCluster(t).client()
		late.ok(executePlan, query)
		if got := late.warnings(set("spark.executorEnv.A")); !strings.Contains(got, "not applied") {
			t.Errorf("%s: after a query, got the warnings %q", agent, got)
		}
		late.ok(executePlan, query)
	}
}

func TestSessionCannotChangeTheCatalog(t *testing.T) {
	const key = "spark.firesteel.catalog"
	c := newAcceptingCluster(t)
	client := c.client()
	if got := client.warnings(setRequest(true, key, "sales")); got != "" || c.all()[0].spec.Properties[key] != "sales" {
		t.Errorf("started with %v and the warnings %q", c.all()[0].spec.Properties, got)
	}
	client.fails(configure, setRequest(true, key, "other"), codes.FailedPrecondition, "team catalog not selected")

	full := newAcceptingCluster(t)
	full.startErr = errors.New("no capacity")
	full.client().fails(configure, setRequest(true, key, "sales"), codes.FailedPrecondition, "no capacity")
	full.mu.Lock()
	full.startErr = nil
	full.mu.Unlock()
	full.client().fails(executePlan, query, codes.FailedPrecondition, "no capacity")

	private := newAcceptingCluster(t).client()
	private.ok(executePlan, query)
	private.fails(configure, setRequest(false, key, "sales"), codes.FailedPrecondition, "team catalog not selected")
	private.fails(executePlan, query, codes.FailedPrecondition, "team catalog not selected")
}

func TestURLConfiguresAServer(t *testing.T) {
	c := newAcceptingCluster(t)
	client := c.client().with("spark.driver.maxResultSize", "2g", "conf", "fs.defaultFS:hdfs://a:1",
		"conf2", "spark.executor.extraJavaOptions:-Da%3Db%3B", "conf3", "spark.my.Share:50%",
		"spark.driver.host", "laptop", "configuration", "not ours")
	client.ok(executePlan, query)
	want := map[string]string{"spark.driver.maxResultSize": "2g", "spark.hadoop.fs.defaultFS": "hdfs://a:1",
		"spark.executor.extraJavaOptions": "-Da=b;", "spark.my.Share": "50%"}
	if got := c.all()[0].spec.Properties; !maps.Equal(got, want) {
		t.Errorf("started with %v, want %v", got, want)
	}
	if got := client.warnings(setRequest(false, "a", "1")); !strings.Contains(got, "applied: spark.driver.host.") {
		t.Errorf("got the warnings %q", got)
	}
	second := slices.Concat(nested("another session", 1), nested("ana", 2, 1))
	c.client().with("spark.driver.maxResultSize", "4g").
		fails(executePlan, second, codes.FailedPrecondition, "Settings not applied: spark.driver.maxResultSize.")
	client.ok(executePlan, second)
	client.with("spark.my.Key", "1").fails(executePlan, query, codes.InvalidArgument, ";conf1=NAME:VALUE")
	client.with("conf9", "no colon").fails(executePlan, query, codes.InvalidArgument, ";conf9=NAME:VALUE")
	client.with("conf9", "spark.my.Share:1").fails(executePlan, query, codes.InvalidArgument, "two values")
}

// FuzzParameters: no header panics, and every value arrives unchanged if it is encoded.
func FuzzParameters(f *testing.F) {
	f.Add("Conf1", "spark.a:%zz")
	f.Add("Spark.Driver.Memory", "a=b; ü%41")
	f.Add(strings.Repeat("spark.", 1_000_000), "")
	f.Fuzz(func(t *testing.T, name, value string) {
		_, _ = takeParameters(http.Header{name: {value}})
		p, err := takeParameters(http.Header{"Conf": {"spark.a:" + url.PathEscape(value)}})
		if err != nil || p.properties()["spark.a"] != value {
			t.Errorf("got %v, %v", p, err)
		}
	})
}

func TestNoticesReachEverySessionOnce(t *testing.T) {
	c := newAcceptingCluster(t)
	c.notices = []servers.Notice{{Text: "no storage"}}
	client := c.client()
	get := nested("spark.a", 3, 2, 1)
	jvm := slices.Concat(nested("another session", 1), nested("ana", 2, 1), get, nested("x spark/4.3.0 jvm/17", 4))
	for i, step := range []struct {
		request []byte
		want    string
	}{
		{message(get, nested(clientType, 4)), ""}, // PySpark would not display it
		{setRequest(true, "a", "1"), "no storage"}, {setRequest(false, "a", "1"), ""}, {jvm, "no storage"}, {jvm, ""},
	} {
		if got := client.warnings(step.request); got != step.want {
			t.Errorf("call %d: got the warnings %q, want %q", i, got, step.want)
		}
	}
}

func TestNoticeExplainsAnError(t *testing.T) {
	c := newTestCluster(t, nil)
	c.notices = []servers.Notice{{Text: "no storage", Explains: "/nowhere ü"}}
	c.handle = func(_ *testServer, request []byte, stream grpc.ServerStream) error {
		if bytes.Equal(request, query) {
			_ = stream.SendMsg(&request)
		} else if bytes.Equal(request, probe) {
			return status.Error(codes.Internal, "unrelated")
		}
		return status.Error(codes.Internal, "cannot create /nowhere ü")
	}
	client := c.client()
	client.fails("AnalyzePlan", message(), codes.FailedPrecondition, "no storage (cannot create")
	client.is(client.stream()(), codes.FailedPrecondition, "no storage (cannot create")
	client.fails(configure, probe, codes.Internal, "unrelated")
}

func TestErrorsOfResourceProfilesNameTheDefault(t *testing.T) {
	for setting, fromSpark := range map[string]string{
		"dynamicAllocation.enabled": "No executor resource configs were specified for the following task configs: gpu",
		"executor.cores":            "cores per executor (=1) has to be >= the number of cpus per task = 2.",
	} {
		t.Run(setting, func(t *testing.T) {
			c := newTestCluster(t, nil)
			c.handle = func(*testServer, []byte, grpc.ServerStream) error {
				return status.Error(codes.Internal, fromSpark)
			}
			c.client().fails("AnalyzePlan", message(), codes.FailedPrecondition, setting)
		})
	}
}

func TestReattachAfterALostFirstQuery(t *testing.T) {
	c := newTestCluster(t, nil)
	client := c.client()
	if client.fails(reattachExecute, message(), codes.Internal, "INVALID_HANDLE.SESSION_NOT_FOUND") ||
		len(c.all()) > 0 {
		t.Error("the session was closed, or a server was started")
	}
	client.ok(executePlan, query)
}

func TestPlanProbeStartsTheServer(t *testing.T) {
	c := newTestCluster(t, nil)
	c.client().ok(configure, probe)

	c = newTestCluster(t, nil)
	c.startErr = &servers.UnplacedError{Reason: "no capacity"}
	client := c.client()
	client.fails(configure, probe, codes.ResourceExhausted, "no capacity")
	c.mu.Lock()
	c.startErr = nil
	c.mu.Unlock()
	client.fails(configure, probe, codes.FailedPrecondition, "no Spark Connect server")
	client.fails(executePlan, query, codes.ResourceExhausted, "no capacity") // without a second wait
	client.ok(executePlan, query)
}
