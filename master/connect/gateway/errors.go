package gateway

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// callError is an error of the gateway as a client receives it.
type callError struct {
	code  codes.Code
	text  string
	class string // Spark's error class, to which clients react; may be empty
	// outage is set if the call has not reached the server, and may succeed when a fault has ended.
	outage bool
}

func (e *callError) Error() string { return e.text }

func failure(code codes.Code, format string, args ...any) *callError {
	return &callError{code: code, text: fmt.Sprintf(format, args...)}
}

// outageTrailer marks the status of an outage. firesteel.session() shows its text, and repeats the call.
const outageTrailer = "Firesteel-Outage"

// outage returns the error of a call that has waited in vain for a leader or for its server.
func outage(format string, args ...any) *callError {
	e := failure(codes.FailedPrecondition, format, args...)
	e.outage = true
	return e
}

// Spark's error classes.
const (
	// sessionChanged makes a client close its session, so that getOrCreate creates a new one.
	sessionChanged = "INVALID_HANDLE.SESSION_CHANGED"
	// sessionNotFound makes a client that reattaches send its plan again. It must also be in the text.
	sessionNotFound = "INVALID_HANDLE.SESSION_NOT_FOUND"
)

// errSessionNotFound is the error of a reattach whose query has not reached a server.
var errSessionNotFound = &callError{code: codes.Internal, class: sessionNotFound,
	text: "[" + sessionNotFound + "] The session has no Spark Connect server yet."}

// sessionLost returns the error of a session whose server has exited. cause may be nil.
func sessionLost(cause error) *callError {
	reason := "its server is no longer running"
	if cause != nil {
		reason = cause.Error()
	}
	return &callError{code: codes.Internal, class: sessionChanged,
		text: "Spark Connect session lost, create a new one with getOrCreate() or firesteel.session(): " + reason}
}

// retryTriggers defuses Spark's error classes in a text, which may quote a server's log. Clients search
// errors for them, and then retry silently or send their plan again.
var retryTriggers = strings.NewReplacer("INVALID_CURSOR.", "INVALID_CURSOR: ", "INVALID_HANDLE.", "INVALID_HANDLE: ")

// maxErrorText keeps the headers of an error, which have its text twice, below the clients' limit of 8 KiB.
const maxErrorText = 1400

// setStatus sets the gRPC status of an error in headers whose names begin with prefix. With an ErrorInfo,
// clients print only the text instead of a dump of the call.
func setStatus(h http.Header, prefix string, err error) {
	e, ok := errors.AsType[*callError](err)
	if !ok {
		e = failure(codes.Unavailable, "%v", err)
	}
	text := e.text
	if e.class != sessionNotFound {
		text = retryTriggers.Replace(text)
	}
	if len(text) > maxErrorText { // a log tail ends with its most useful lines
		text = text[:maxErrorText/2] + " ... " + text[len(text)-maxErrorText/2:]
	}
	text = strings.ToValidUTF8(text, "?")
	h.Set(prefix+"Grpc-Status", strconv.Itoa(int(e.code)))
	h.Set(prefix+"Grpc-Message", percentEncode(text))
	if e.outage {
		h.Set(prefix+outageTrailer, "true")
	}
	if e.code == codes.Unavailable { // with details, PySpark would double its retries
		return
	}
	info := &errdetails.ErrorInfo{Reason: "Firesteel", Domain: "org.apache.spark",
		Metadata: map[string]string{"classes": `["org.apache.spark.SparkException"]`}}
	if e.class != "" {
		info.Metadata["errorClass"] = e.class
	}
	if detailed, err := status.New(e.code, text).WithDetails(info); err == nil {
		if encoded, err := proto.Marshal(detailed.Proto()); err == nil {
			h.Set(prefix+"Grpc-Status-Details-Bin", base64.RawStdEncoding.EncodeToString(encoded))
		}
	}
}

// percentEncode encodes a text for the header grpc-message.
func percentEncode(text string) string {
	var b strings.Builder
	for i, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '%' || c == ' ' && (i == 0 || i == len(text)-1) {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}
