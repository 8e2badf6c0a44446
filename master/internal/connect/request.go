package connect

import (
	"iter"
	"regexp"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// servicePath is the prefix of the paths of all methods.
const servicePath = "/spark.connect.SparkConnectService/"

// Methods that the gateway treats specially.
const (
	executePlan     = "ExecutePlan"
	configure       = "Config"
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
}

var methods = map[string]method{
	executePlan:         {client: 4, observed: 8},
	"AnalyzePlan":       {client: 3, observed: 17},
	configure:           {client: 4, observed: 8},
	"AddArtifacts":      {client: 6, observed: 7},
	"ArtifactStatus":    {client: 3, observed: 5},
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
	user    string // as the client claims
	version string // the client's Spark version; empty if the message does not have it
	// observed is set if a server has responded in this session.
	observed bool
	// truncated is set if the message is longer than the prefix. Fields after the plan are then unknown.
	truncated bool
	// settings are those of SparkSession.builder.config.
	settings map[string]string
	// probe is set if PySpark reads a setting for its own use, and ignores an error.
	probe bool
	// cleanup is set for the command that PySpark sends at exit, even in a session that was never used.
	cleanup bool
}

// probedSettings are read by PySpark before its first plan, and when it handles an error. After a failed
// start they would start another server, without the user's settings.
var probedSettings = []string{
	"spark.connect.session.planCompression.threshold", "spark.sql.connect.serverStacktrace.enabled",
}

var versionOfClient = regexp.MustCompile(`(?:^| )spark/(\d{1,3}\.\d{1,3}\.\d{1,3})`)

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
	switch name {
	case configure:
		r.settings = builderSettings(field(prefix, 3, 1))                         // operation.set
		r.probe = slices.Contains(probedSettings, string(field(prefix, 3, 2, 1))) // operation.get.keys
	case executePlan:
		r.cleanup = field(prefix, 3, 2, 17, 7) != nil // plan.command.ml_command.clean_cache
	}
	return r
}

// builderSettings returns the pairs of a ConfigRequest.Set if it is silent. Only a session builder sends
// such a request; spark.conf.set does not.
func builderSettings(set []byte) map[string]string {
	settings, silent := map[string]string{}, false
	for f := range fields(set) {
		switch {
		case f.number == 1 && f.kind == protowire.BytesType:
			settings[string(field(f.value, 1))] = string(field(f.value, 2))
		case f.number == 2 && f.kind == protowire.VarintType:
			silent = !slices.Equal(f.value, []byte{0})
		}
	}
	if !silent {
		return nil
	}
	return settings
}

// wireField is one field of a protobuf message.
type wireField struct {
	number protowire.Number
	kind   protowire.Type
	value  []byte // without tag and length
	raw    []byte // with them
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
			f := wireField{number, kind, rest[tag : tag+size], rest[:tag+size]}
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

// appendString appends a string field to a message.
func appendString(message []byte, number protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(message, number, protowire.BytesType), value)
}
