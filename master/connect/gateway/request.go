package gateway

import (
	"bytes"
	"iter"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/connect/connectpb"
	"google.golang.org/protobuf/encoding/protowire"
)

// servicePath is the prefix of the paths of all methods.
const servicePath = connectpb.ServicePath

// Methods that the gateway treats specially.
const (
	executePlan     = "ExecutePlan"
	configure       = "Config"
	artifactStatus  = "ArtifactStatus"
	reattachExecute = "ReattachExecute"
	releaseExecute  = "ReleaseExecute"
	releaseSession  = "ReleaseSession"
)

// method describes a method of the service. The zero value suits a method of a later Spark version.
type method struct {
	// client and observed are the field numbers of client_type and of
	// client_observed_server_side_session_id in its request.
	client, observed protowire.Number
	// continues is set if it only continues or ends earlier work, and so needs no leader.
	continues bool
	// streams is set if a call can have several request messages.
	streams bool
}

var methods = map[string]method{
	executePlan:         {client: 4, observed: 8},
	"AnalyzePlan":       {client: 3, observed: 17},
	configure:           {client: 4, observed: 8},
	"AddArtifacts":      {client: 6, observed: 7, streams: true},
	artifactStatus:      {client: 3, observed: 5},
	"CloneSession":      {client: 3, observed: 5},
	"Interrupt":         {client: 3, observed: 7, continues: true},
	reattachExecute:     {client: 4, observed: 6, continues: true},
	releaseExecute:      {client: 4, observed: 7, continues: true},
	releaseSession:      {client: 3, continues: true},
	"FetchErrorDetails": {client: 4, observed: 5, continues: true},
	"GetStatus":         {client: 3, observed: 4, continues: true},
}

// request is what routing needs from the first message of a call.
type request struct {
	method  string
	session string
	user    string      // as the client claims
	run     *fsm.Driver // whose token the call has; nil for a user's
	version string      // the client's Spark version; empty if the message does not have it
	python  string      // its minor Python version; empty if the message does not have it
	url     parameters
	// submitted has the settings of the run's submission.
	submitted map[string]string
	// observed is set if a server has responded in this session.
	observed bool
	// truncated is set if the message is longer than the prefix. Fields after the plan are then unknown.
	truncated bool
	// settings are the properties that it sets. builder is set if they are all those of PySpark's builder.config.
	settings map[string]string
	builder  bool
	// hasPlainBuilder is set if the client's builder sends its settings like spark.conf.set, and ignores errors.
	hasPlainBuilder bool
	// warns is set if the client displays the warnings in the response.
	warns bool
	// probe is the setting that a client reads for its own use, ignoring an error; empty for other requests.
	probe string
	// cleanup is set for the command that PySpark sends at exit, even in a session that was never used.
	cleanup bool
}

// The settings that clients probe.
const (
	// planProbe precedes the first plan. If it fails, the session never compresses its plans.
	planProbe = "spark.connect.session.planCompression.threshold"
	// errorProbe follows an error.
	errorProbe = "spark.sql.connect.serverStacktrace.enabled"
)

var versionOfClient = regexp.MustCompile(`(?:^| )spark/(\d{1,3}\.\d{1,3}\.\d{1,3})`)

var pythonOfClient = regexp.MustCompile(` python/(3\.\d{1,3})\.\S*$`)

// parseRequest decodes the prefix of a request. Invalid input is left for the server to reject.
func parseRequest(name string, prefix []byte, truncated bool) request {
	m := methods[name]
	r := request{
		method: name, session: string(field(prefix, 1)), user: string(field(prefix, 2, 1)),
		observed: len(field(prefix, m.observed)) > 0, truncated: truncated,
	}
	if match := versionOfClient.FindSubmatch(field(prefix, m.client)); match != nil {
		r.version = string(match[1])
	}
	if match := pythonOfClient.FindSubmatch(field(prefix, m.client)); match != nil {
		r.python = string(match[1])
	}
	switch name {
	case configure:
		// operation.set and operation.get.keys
		r.settings, r.builder = parseSet(field(prefix, 3, 1))
		if key := string(field(prefix, 3, 2, 1)); key == planProbe || key == errorProbe {
			r.probe = key
		}
		isJVM := bytes.Contains(field(prefix, m.client), []byte(" jvm/"))
		r.warns = r.settings != nil || isJVM
		r.hasPlainBuilder = isJVM || strings.HasPrefix(r.version, "3.")
	case reattachExecute:
		r.observed = r.observed || len(field(prefix, 5)) > 0 // last_response_id
	case executePlan:
		r.cleanup = field(prefix, 3, 2, 17, 7) != nil // plan.command.ml_command.clean_cache
	}
	return r
}

// parseSet returns the pairs of a ConfigRequest.Set, which may be nil. Only PySpark's session builder sends a
// silent one; spark.conf.set and the builders of other clients do not.
func parseSet(set []byte) (settings map[string]string, silent bool) {
	if set == nil {
		return nil, false
	}
	settings = map[string]string{}
	for f := range fields(set) {
		switch {
		case f.number == 1 && f.kind == protowire.BytesType:
			settings[string(field(f.value, 1))] = string(field(f.value, 2))
		case f.number == 2 && f.kind == protowire.VarintType:
			silent = !slices.Equal(f.value, []byte{0})
		}
	}
	return settings, silent
}

// wireField is one field of a protobuf message.
type wireField struct {
	number protowire.Number
	kind   protowire.Type
	value  []byte // without tag and length
}

// fields iterates over the fields of a message, up to the first that is invalid or incomplete.
func fields(message []byte) iter.Seq[wireField] {
	return func(yield func(wireField) bool) {
		for rest := message; len(rest) > 0; {
			number, kind, tag := protowire.ConsumeTag(rest)
			if tag < 0 || kind == protowire.StartGroupType { // proto3 has no groups, and they nest
				return
			}
			size := protowire.ConsumeFieldValue(number, kind, rest[tag:])
			if size < 0 {
				return
			}
			f := wireField{number, kind, rest[tag : tag+size]}
			if kind == protowire.BytesType {
				f.value, _ = protowire.ConsumeBytes(f.value)
			}
			if !yield(f) {
				return
			}
			rest = rest[tag+size:]
		}
	}
}

// field returns the string or message at a path of field numbers, or nil if it is absent.
func field(message []byte, path ...protowire.Number) []byte {
	if len(path) == 0 {
		return message
	}
	for f := range fields(message) {
		if f.number == path[0] && f.kind == protowire.BytesType {
			return field(f.value, path[1:]...)
		}
	}
	return nil
}
