package launch

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/traceback"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/worker/starterror"
)

// Spark fetches packages and most dependencies in the driver's JVM, before it calls the application. If that fails,
// the JVM exits like a failed application. Only its stack trace shows that none of the user's code has run, so this
// file turns the trace into a typed error.

const (
	causeSeparator   = "\nCaused by: "
	framePrefix      = "\n\tat "
	wrapperMainFrame = framePrefix + driverspec.DriverWrapper + ".main("
	// wrapperSetupFrame and submitSetupFrame are the methods that fetch.
	wrapperSetupFrame = framePrefix + driverspec.DriverWrapper + "$.setupDependencies("
	submitSetupFrame  = framePrefix + driverspec.SparkSubmit + ".prepareSubmitEnvironment("
)

var (
	outageException = regexp.MustCompile(`\.(` + strings.Join(starterror.JavaExceptions, "|") + `)\b`)
	// outageWrapper matches such an exception anywhere in a trace. S3A wraps the exceptions of the AWS SDK in its own.
	outageWrapper = regexp.MustCompile(`(?m)^(?:Exception in thread "main"|Caused by:) ([\w.]+` +
		outageException.String() + `.{0,500})`)
	// failedTransfer matches a cut response, and Ivy's words for a file that a repository has but does not deliver.
	// Ivy omits the status, which is usually 429.
	failedTransfer = regexp.MustCompile(
		`Premature EOF|doesn't match expected Content Length|HTTP response code for \S+ did not indicate a success`)
	// closedTLS matches a TLS connection that the peer has closed. Its exceptions are also those of a wrong
	// certificate, and Ivy does not show their causes.
	closedTLS = regexp.MustCompile(`Remote host (terminated the|closed connection during handshake)|` +
		`SSL peer shut down incorrectly|\.SSL\w*Exception: .*(Connection reset|Broken pipe)`)
	// httpStatus matches the words of Java and of the AWS SDK.
	httpStatus = regexp.MustCompile(
		`(?:Server returned HTTP response code:|Proxy returns "HTTP/\S+|Status Code:) (\d+)`)
	// unknownHost matches Java's and Ivy's words.
	unknownHost = regexp.MustCompile(`(?:\.UnknownHostException:|^Host) ([\w.-]+)`)
	// ivyFailure is Spark's message for any package that Ivy has not delivered. The cause is in Ivy's summary.
	ivyFailure = regexp.MustCompile(`\[(unresolved dependency|download failed): `)
	ivyProblem = regexp.MustCompile(`(?m)^\s*(SERVER ERROR: |Server access error at url |Host \S+ not found\. |` +
		`problem while downloading module descriptor: |\[FAILED +\] ).*$`)
	// defaultRepository matches the repositories that Spark always tries, even on a network without access to them.
	defaultRepository = regexp.MustCompile(`https://(repo1\.maven\.org|repos\.spark-packages\.org)/`)
)

// setupOutage returns a transient error if the stderr log of a driver's JVM shows that it has exited before the
// application began, because a source was unavailable. Otherwise it returns nil.
func setupOutage(ctx context.Context, c *driverspec.Command, stderr []byte) error {
	trace, found := traceback.Last(nil, stderr)
	if !found || !isInSetup(c, trace.Text) {
		return nil
	}
	cause := ""
	if showsOutage(trace.Cause) || showsDNSOutage(ctx, trace.Cause) {
		cause = trace.Cause
	} else if wrapper := outageWrapper.FindStringSubmatch(trace.Text); wrapper != nil {
		cause = wrapper[1]
	} else if ivyFailure.MatchString(trace.Cause) {
		cause = repositoryOutage(ctx, c, string(stderr))
	}
	if cause == "" {
		return nil
	}
	return starterror.Mark(fmt.Errorf("dependencies not fetched by Spark: %s", redact.URLs(redact.Text(cause))))
}

// driverLaunchTitle precedes the command line at the beginning of a driver's stderr log.
const driverLaunchTitle = "Launch Command"

// isOnlyOfRun reports whether the text of a stderr log has the launch of a run, and no other. An application that
// waits for another driver copies the log of that driver, with the traces of its failed starts.
func isOnlyOfRun(log, runID string) bool {
	launches := strings.Split(log, driverLaunchTitle+": ")[1:]
	if len(launches) != 1 {
		return false
	}
	command, _, _ := strings.Cut(launches[0], "\n"+launchHeaderRule)
	return strings.Contains(command, runID)
}

// isInSetup reports whether a stack trace is that of the driver's own JVM while Spark fetches its dependencies. An
// application may call spark-submit itself, in the same process or in another one.
func isInSetup(c *driverspec.Command, trace string) bool {
	outermost, causes, _ := strings.Cut(trace, causeSeparator)
	if !strings.Contains(outermost, wrapperMainFrame) {
		return false
	}
	// DriverWrapper calls SparkSubmit by reflection, so the exception of SparkSubmit is the first cause.
	invoked, _, _ := strings.Cut(causes, causeSeparator)
	return strings.Contains(outermost, wrapperSetupFrame) || c.RunsSparkSubmit() && isInSubmitSetup(invoked)
}

// isInSubmitSetup reports whether an exception is from the setup of a SparkSubmit that no application has called.
func isInSubmitSetup(exception string) bool {
	_, callers, found := strings.Cut(exception, submitSetupFrame)
	return found && strings.Count(callers, framePrefix) == strings.Count(callers, framePrefix+driverspec.SparkSubmit)
}

// showsOutage reports whether the text of a Java exception is that of an unavailable source.
func showsOutage(exception string) bool {
	if match := httpStatus.FindStringSubmatch(exception); match != nil {
		code, _ := strconv.Atoi(match[1]) // a number out of range is no status
		return starterror.IsStatus(code)
	}
	return outageException.MatchString(exception) || failedTransfer.MatchString(exception) ||
		closedTLS.MatchString(exception)
}

// showsDNSOutage reports whether the text of a Java exception is that of an unknown host that may exist. Java reports
// a silent name server like a misspelled name, so the name is looked up again.
func showsDNSOutage(ctx context.Context, exception string) bool {
	match := unknownHost.FindStringSubmatch(exception)
	if match == nil {
		return false
	}
	_, err := net.DefaultResolver.LookupHost(ctx, match[1])
	return !starterror.IsNotFound(err)
}

// repositoryOutage returns the first line in which Ivy reports an unavailable repository, or "".
func repositoryOutage(ctx context.Context, c *driverspec.Command, log string) string {
	hasOwnRepository := c.Get(appconf.JarsRepositoriesKey) != ""
	for _, line := range ivyProblem.FindAllString(log, -1) {
		isDefault := defaultRepository.MatchString(line)
		if hasOwnRepository && isDefault {
			continue
		}
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "SERVER ERROR: ") || showsOutage(line) { // Ivy's words for a status from 500 on
			return line
		}
		// On an isolated network, the names of the default repositories never resolve.
		if !isDefault && showsDNSOutage(ctx, line) {
			return line
		}
	}
	return ""
}
