package rest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/limits"
)

// Request is a CreateSubmissionRequest.
type Request struct {
	ClientVersion string // clientSparkVersion
	StrictVersion bool   // only that feature release will do; no request of Spark's protocol says so
	AppResource   string // URL of a jar, or of a Python or R program; "" for none
	MainClass     string
	Args          []string
	Environment   map[string]string
	Properties    map[string]string // spark.*
	Unknown       []string          // top-level fields that are not in the protocol, in their order
}

// Driver returns the request without what is specific to this protocol.
func (r *Request) Driver() *driverspec.Request {
	return &driverspec.Request{ClientVersion: r.ClientVersion, StrictVersion: r.StrictVersion,
		AppResource: r.AppResource, MainClass: r.MainClass, Args: r.Args, Environment: r.Environment,
		Properties: r.Properties}
}

// Check returns an error if a property has an invalid value.
func (r *Request) Check() error { return r.Driver().Check() }

// rejection is the error for a request that is refused.
type rejection struct {
	status int
	class  string // the Java exception that the original names
	text   string
	reason string // for users; the original does not tell
}

func (r *rejection) Error() string { return r.class + ": " + r.text }

// asRejection returns the rejection for an error that is the request's fault.
func asRejection(err error) (*rejection, bool) {
	e, ok := errors.AsType[*driverspec.PropertyError](err)
	if !ok {
		return errors.AsType[*rejection](err)
	}
	no := &rejection{status: 500, class: e.Exception, text: e.Message, reason: e.Reason}
	if no.class == driverspec.ProtocolException {
		no.status = 400
	}
	return no, true
}

// Exceptions that clients of the original see by name.
const (
	missingField  = "org.apache.spark.deploy.rest.SubmitRestMissingFieldException"
	jsonParse     = "com.fasterxml.jackson.core.JsonParseException"
	jsonMismatch  = "com.fasterxml.jackson.databind.exc.MismatchedInputException"
	nullPointer   = "java.lang.NullPointerException"
	classNotFound = "java.lang.ClassNotFoundException"
)

// maxShown is how many bytes of a request an error quotes.
const maxShown = 4 << 10

const createAction = "CreateSubmissionRequest"

// otherActions are the protocol's other messages: known, but no request to create anything. Any
// other name makes the original fail to find the class, which is a server error (500).
var otherActions = []string{
	"CreateSubmissionResponse", "KillSubmissionResponse", "KillAllSubmissionResponse", "SubmissionStatusResponse",
	"ClearResponse", "ReadyzResponse", "ErrorResponse",
}

// ParseRequest reads the body of a request to create a submission. What follows the JSON value is
// ignored, as in Spark; numbers and booleans are accepted as text, as Spark's JSON library does.
func ParseRequest(body []byte) (*Request, error) {
	defer limits.Turn(len(body))()
	fields, order, err := topLevel(body)
	if err != nil {
		return nil, err
	}
	action, ok := fields["action"].(string)
	if !ok {
		return nil, &rejection{status: 400, class: missingField, text: "Action field not found in JSON:\n" +
			string(body[:min(len(body), maxShown)])}
	}
	if action != createAction {
		if slices.Contains(otherActions, action) {
			return nil, invalid(action, "expected a CreateSubmissionRequest")
		}
		return nil, &rejection{status: 500, class: classNotFound, text: "org.apache.spark.deploy.rest." + action}
	}
	r, err := read(fields, order)
	if err != nil {
		return nil, err
	}
	if err := complete(fields); err != nil {
		return r, err
	}
	if err := r.Check(); err != nil {
		return r, err
	}
	if fields["mainClass"] == nil {
		return r, &rejection{status: 400, class: missingField, text: "Main class is missing."}
	}
	return r, nil
}

func invalid(action, reason string) *rejection {
	return &rejection{status: 400, class: driverspec.ProtocolException, reason: reason,
		text: "Validation of message " + action + " failed!"}
}

// topLevel decodes one JSON value. fields is empty where that is not an object.
func topLevel(body []byte) (fields map[string]any, order []string, err error) {
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	start, err := d.Token()
	switch {
	case errors.Is(err, io.EOF):
		return nil, nil, &rejection{status: 400, class: jsonMismatch, text: "No content to map due to end-of-input"}
	case err != nil:
		return nil, nil, notJSON(err)
	case start != json.Delim('{'):
		return nil, nil, nil
	}
	fields = map[string]any{}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return nil, nil, notJSON(err)
		}
		var v any
		if err := d.Decode(&v); err != nil {
			return nil, nil, notJSON(err)
		}
		name, _ := key.(string)
		if _, again := fields[name]; !again {
			order = append(order, name)
		}
		fields[name] = v
	}
	if _, err := d.Token(); err != nil {
		return nil, nil, notJSON(err)
	}
	return fields, order, nil
}

func notJSON(err error) error {
	return &rejection{status: 400, class: jsonParse, text: "the body is not JSON: " + err.Error()}
}

func read(fields map[string]any, order []string) (*Request, error) {
	r := &Request{}
	var err error
	take := func(name string, f func(any) error) {
		if v, ok := fields[name]; ok && v != nil && err == nil {
			e := f(v)
			if no := new(rejection); errors.As(e, &no) {
				err = no
			} else if e != nil {
				err = &rejection{status: 400, class: jsonMismatch, text: fmt.Sprintf("field %q: %v", name, e)}
			}
		}
	}
	text := func(into *string) func(any) error {
		return func(v any) (err error) { *into, err = scalar(v); return err }
	}
	var ignored string
	take("clientSparkVersion", text(&r.ClientVersion))
	take("appResource", text(&r.AppResource))
	take("mainClass", text(&r.MainClass))
	take("message", text(&ignored))
	take("serverSparkVersion", text(&ignored))
	take("appArgs", func(v any) (err error) { r.Args, err = list(v); return err })
	take("environmentVariables", func(v any) (err error) { r.Environment, err = dictionary(v); return err })
	take("sparkProperties", func(v any) (err error) { r.Properties, err = dictionary(v); return err })
	if err != nil {
		return nil, err
	}
	known := []string{"action", "clientSparkVersion", "appResource", "mainClass", "message", "serverSparkVersion",
		"appArgs", "environmentVariables", "sparkProperties"}
	for _, name := range order {
		if !slices.Contains(known, name) {
			r.Unknown = append(r.Unknown, name)
		}
	}
	return r, nil
}

var errNoText = errors.New("expected a string")

func scalar(v any) (string, error) {
	switch v := v.(type) {
	case string:
		return v, nil
	case json.Number:
		return v.String(), nil
	case bool:
		return strconv.FormatBool(v), nil
	}
	return "", errNoText
}

func list(v any) ([]string, error) {
	values, ok := v.([]any)
	if !ok {
		return nil, errors.New("expected an array of strings")
	}
	out := make([]string, 0, len(values))
	for _, v := range values {
		s, err := scalar(v)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

func dictionary(v any) (map[string]string, error) {
	values, ok := v.(map[string]any)
	if !ok {
		return nil, errors.New("expected an object with string values")
	}
	out := make(map[string]string, len(values))
	for k, v := range values {
		if v == nil {
			// The original takes it, and then fails with this.
			return nil, &rejection{status: 500, class: nullPointer, text: "null value for " + k}
		}
		s, err := scalar(v)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", k, err)
		}
		out[k] = s
	}
	return out, nil
}

// complete returns an error if a field is missing that CreateSubmissionRequest.doValidate asks for.
func complete(fields map[string]any) error {
	for _, name := range []string{"clientSparkVersion", "appResource", "sparkProperties"} {
		if fields[name] == nil {
			return invalid(createAction, "its field "+name+" is missing")
		}
	}
	return nil
}
