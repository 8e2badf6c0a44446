package launch

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/worker/workertest"
)

// TestDriverWaitsForItsDependencies in test/e2e has the traces of real Spark.
func TestOnlyAnOutageBeforeTheApplicationIsRetried(t *testing.T) {
	t.Parallel()
	const (
		thrown      = `Exception in thread "main" `
		unavailable = "java.io.IOException: Server returned HTTP response code: 503 for URL: http://h/a.jar"
		unresolved  = thrown + "java.lang.RuntimeException: [unresolved dependency: a#b;1: not found]"
		refusal     = "java.net.ConnectException: Connection refused"
		central     = "\tServer access error at url https://repo1.maven.org/maven2/b.pom (" + refusal + ")\n"
		tunnel      = `java.io.IOException: Unable to tunnel through proxy. Proxy returns "HTTP/1.1 `
		cutPOM      = "\tproblem while downloading module descriptor: http://h/b.pom: Downloaded file size (2) " +
			"doesn't match expected Content Length (9) for http://h/b.pom. Please retry. (48ms)\n"
		throttled = "\tproblem while downloading module descriptor: http://h/b.pom: The HTTP response code for " +
			"http://h/b.pom did not indicate a success. See log for more detail. (9ms)\n"
		handshake    = "\tServer access error at url https://h/b.pom (javax.net.ssl.SSLHandshakeException: "
		slowDown     = "org.apache.hadoop.fs.s3a.AWSServiceThrottledException: getFileStatus on s3a://b/a.jar"
		ofSDK        = "Caused by: software.amazon.awssdk.services.s3.model.S3Exception: "
		badGateway   = "\tSERVER ERROR: Bad Gateway url=http://h\n"
		unknown      = "java.net.UnknownHostException: "
		unknownByIvy = "\tHost localhost not found. url="
		inWrapper    = wrapperSetupFrame + ")" + wrapperMainFrame + ")\n"
		// invoked precedes each exception of the class that DriverWrapper runs.
		invoked = thrown + "java.lang.reflect.InvocationTargetException" +
			"\n\tat java.base/java.lang.reflect.Method.invoke(Method.java:569)" + wrapperMainFrame + ")\nCaused by: "
		submitMain = "\n\tat org.apache.spark.deploy.SparkSubmit$$anon$2.doSubmit(SparkSubmit.scala:1171)" +
			"\n\tat org.apache.spark.deploy.SparkSubmit.main(SparkSubmit.scala)"
		inSubmit   = "\n\tat scala.Option.map(Option.scala:242)" + submitSetupFrame + ")" + submitMain
		inUserCode = "\n\tat Main.main(Main.java)"
		more       = "\n\t... 6 more\n"
	)
	otherLaunch := launchHeader(driverLaunchTitle, "java /work/driver-2/app.jar")
	for name, c := range map[string]struct {
		log, repository   string
		isScript, retried bool
	}{
		"jar":              {log: thrown + unavailable + inWrapper, retried: true},
		"Python files":     {log: invoked + unavailable + inSubmit + more, isScript: true, retried: true},
		"nested exception": {log: thrown + "Error" + inWrapper + "Caused by: " + refusal + "\n", retried: true},
		"repository":       {log: badGateway + unresolved + inWrapper, retried: true},
		"Maven Central":    {log: central + unresolved + inWrapper, retried: true},
		"proxy":            {log: thrown + tunnel + `503 Service Unavailable"` + inWrapper, retried: true},
		"cut response":     {log: thrown + "java.io.IOException: Premature EOF" + inWrapper, retried: true},
		"cut POM":          {log: cutPOM + unresolved + inWrapper, retried: true},
		"throttled":        {log: throttled + unresolved + inWrapper, retried: true},
		"closed handshake": {log: handshake + "Remote host terminated the handshake)\n" + unresolved + inWrapper,
			retried: true},
		"throttled by S3":   {log: thrown + slowDown + inWrapper + ofSDK + "Slow down\n", retried: true},
		"name server":       {log: thrown + unknown + "localhost" + inWrapper, retried: true},
		"repository's name": {log: unknownByIvy + "http://localhost/b.pom\n" + unresolved + inWrapper, retried: true},

		"misspelled host":  {log: thrown + unknown + "a..b" + inWrapper}, // invalid, so no name server is asked
		"isolated network": {log: unknownByIvy + "https://repo1.maven.org/b.pom\n" + unresolved + inWrapper},

		"unknown authority": {log: handshake + "PKIX path building failed)\n" + unresolved + inWrapper},
		"denied by S3":      {log: thrown + "Error" + inWrapper + ofSDK + "(Service: S3, Status Code: 403)\n"},

		"denied by the proxy":           {log: thrown + tunnel + `403 Forbidden"` + inWrapper},
		"misspelled jar":                {log: thrown + "java.io.FileNotFoundException: http://h/a.jar" + inWrapper},
		"misspelled package":            {log: unresolved + inWrapper},
		"misspelled package, offline":   {log: central + unresolved + inWrapper, repository: "http://h"},
		"application":                   {log: invoked + unavailable + inUserCode + more},
		"application calls SparkSubmit": {log: invoked + unavailable + inSubmit + inUserCode + more},
		"script runs spark-submit":      {log: thrown + unavailable + inSubmit + "\n", isScript: true},

		"application shows the log of another driver": {log: otherLaunch + thrown + unavailable + inWrapper},
		"application shows that log after its own": {
			log: strings.Repeat("\n", errorTailBytes) + otherLaunch + thrown + unavailable + inWrapper},
		"application of SparkSubmit calls SparkSubmit": {
			log: invoked + unavailable + inSubmit + inUserCode + submitMain + more, isScript: true},
	} {
		log := filepath.Join(t.TempDir(), "log")
		workertest.WriteFile(t, log, c.log, 0o644)
		f, s := newDrivers(t, `cat "$LOG" >&2; exit 1`, nil), driverSpec(t)
		if c.isScript {
			s.Command.Arguments = submitArguments("etl.py")
		}
		s.Command.Environment = map[string]string{"LOG": log}
		driverspec.CommandOf(&s.Command).Set("spark.jars.repositories", c.repository)
		f.Start(s)
		f.expect(fsm.DriverRunning)
		r := <-f.reports
		if retried := r.State == fsm.DriverError && r.Transient; retried != c.retried {
			t.Errorf("%s: the driver is %s (%s), want retried = %t", name, r.State, r.Message, c.retried)
		}
	}
}
