package driverspec

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
)

// ErrUnavailable is returned if this master cannot serve a request now, and another one may.
var ErrUnavailable = errors.New("no leader can be reached")

// Request is the submission of a driver, whether by REST, Spark's RPC, gRPC, HTTP or for an on-demand server.
// Its JSON form identifies the repetitions of a request, also across versions.
type Request struct {
	ClientVersion string // of Spark
	StrictVersion bool   // only that feature release will do
	AppResource   string // URL of a jar, or of a Python or R application; "" for none
	MainClass     string
	Args          []string
	Environment   map[string]string
	Properties    map[string]string
	// Description is the driver as Spark's RPC client has described it; nil for all other clients.
	Description *messages.DriverDescription `json:"-"`
}

// FromProto returns the request of clusterctl or the HTTP API.
func FromProto(r *clusterpb.SubmitDriverRequest) *Request {
	out := &Request{ClientVersion: r.GetSparkVersion(), StrictVersion: true, AppResource: r.GetAppResource(),
		MainClass: r.GetMainClass(), Args: r.GetArgs(), Environment: r.GetEnvironment(), Properties: r.GetProperties()}
	// A request may specify SparkSubmit as the main class of a script. Another script among its
	// arguments is not the application.
	if file := submittedFile(out.Args); IsScript(out.AppResource) && IsScript(file) &&
		path.Base(file) != path.Base(out.AppResource) {
		out.MainClass = ""
	}
	return out
}

// FromDescription returns the request of Spark's RPC client.
func FromDescription(d *messages.DriverDescription) *Request {
	return &Request{Description: d, Environment: d.Command.Environment, Properties: CommandOf(&d.Command).Properties()}
}

// Exceptions that Spark's Master throws for an invalid property.
const (
	ProtocolException = "org.apache.spark.deploy.rest.SubmitRestProtocolException"
	SparkException    = "org.apache.spark.SparkException"
	numberFormat      = "java.lang.NumberFormatException"
)

// PropertyError is the error for an invalid property of a request.
type PropertyError struct {
	Exception, Message string // as Spark's Master reports them
	Reason             string // for users, if Message does not explain it
}

func (e *PropertyError) Error() string { return e.Exception + ": " + e.Message }

func invalid(reason string) error {
	return &PropertyError{Exception: ProtocolException, Reason: reason,
		Message: "Validation of message CreateSubmissionRequest failed!"}
}

// Explain returns why a request was rejected, without the Java exception that Spark's clients expect.
func Explain(err error) string {
	if e, ok := errors.AsType[*PropertyError](err); ok {
		return cmp.Or(e.Reason, e.Message)
	}
	return err.Error()
}

// Check returns an error if a property has an invalid value, as CreateSubmissionRequest.doValidate
// does.
func (r *Request) Check() error {
	checks := []struct {
		key   string
		check func(string) error
	}{
		{appconf.DriverSuperviseKey, isBoolean}, {appconf.DriverCoresKey, isNumber}, {appconf.CoresMaxKey, isNumber},
		{appconf.DriverMemoryKey, isMemory}, {appconf.ExecutorMemoryKey, isMemory},
		{appconf.JobDirKey, r.checkJobDir}, {appconf.PathBaseKey, checkPathBase},
	}
	for _, c := range checks {
		if v, ok := r.Properties[c.key]; ok {
			if err := c.check(v); err != nil {
				return invalid(fmt.Sprintf("its property %s is %q: %v", c.key, v, err))
			}
		}
	}
	return nil
}

func isBoolean(v string) error {
	if !strings.EqualFold(v, "true") && !strings.EqualFold(v, "false") {
		return errors.New("it must be true or false")
	}
	return nil
}

func isNumber(v string) error {
	if _, err := strconv.ParseFloat(strings.TrimSpace(v), 64); err != nil {
		return errors.New("it must be a number")
	}
	return nil
}

func isMemory(v string) error { _, err := config.ParseBytes(v, config.Byte); return err }
