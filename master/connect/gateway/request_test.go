package gateway

import (
	"bytes"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	sessionID  = "6f1f6a1e-0d0b-4c57-9a55-3f2f1d0c9b7a"
	clientType = "_SPARK_CONNECT_PYTHON spark/4.3.0 os/linux python/3.11.7"
	// warningsField is the field number of ConfigResponse.warnings.
	warningsField = 3
)

// nested returns a message that has a value at a path of field numbers.
func nested(value string, path ...protowire.Number) []byte {
	for _, number := range slices.Backward(path) {
		value = string(appendString(nil, number, value))
	}
	return []byte(value)
}

// message returns a request of ana's session with further fields.
func message(more ...[]byte) []byte {
	return slices.Concat(nested(sessionID, 1), nested("ana", 2, 1), slices.Concat(more...))
}

// setRequest returns a ConfigRequest that sets keys to values.
func setRequest(silent bool, pairs ...string) []byte {
	var set []byte
	for pair := range slices.Chunk(pairs, 2) {
		set = appendString(set, 1, string(slices.Concat(nested(pair[0], 1), nested(pair[1], 2))))
	}
	set = protowire.AppendVarint(protowire.AppendTag(set, 2, protowire.VarintType), protowire.EncodeBool(silent))
	return message(nested(string(set), 3, 1), nested(clientType, 4))
}

var (
	query    = message(nested("plan", 3, 1), nested(clientType, 4))
	observed = nested("server-side-id", 8)
	probe    = message(nested("spark.connect.session.planCompression.threshold", 3, 2, 1))
	cleanup  = message(nested("", 3, 2, 17, 7))
)

func TestParseRequest(t *testing.T) {
	a := map[string]string{"a": "1"}
	for _, c := range []struct {
		method string
		prefix []byte
		want   request
	}{
		{executePlan, query, request{version: "4.3.0"}},
		{executePlan, slices.Concat(query, observed), request{version: "4.3.0", observed: true}},
		{executePlan, message(nested(strings.Repeat("x", 999), 3), observed)[:200], request{}},
		{executePlan, cleanup, request{cleanup: true}},
		{configure, probe, request{probe: planProbe}},
		{configure, setRequest(true, "a", "1"), request{version: "4.3.0", settings: a, builder: true, warns: true}},
		{configure, setRequest(false, "a", "1"), request{version: "4.3.0", settings: a, warns: true}},
		{reattachExecute, message(nested("response-id", 5)), request{observed: true}},
		{"OfALaterVersion", slices.Concat(query, observed), request{}},
	} {
		c.want.method, c.want.session, c.want.user = c.method, sessionID, "ana"
		if c.want.version != "" {
			c.want.python = "3.11"
		}
		if got := parseRequest(c.method, c.prefix, false); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q: got %+v, want %+v", c.prefix, got, c.want)
		}
	}
}

// FuzzParseRequest: no input panics, a prefix never shows another user or session than the whole message,
// and any text of it is valid in the headers of an error.
func FuzzParseRequest(f *testing.F) {
	huge := protowire.AppendVarint(protowire.AppendTag(nil, 2, protowire.BytesType), 1<<62)
	groups := bytes.Repeat(protowire.AppendTag(nil, 3, protowire.StartGroupType), 1_000_000)
	for _, seed := range [][]byte{query, probe, cleanup, setRequest(true, "spark.a", "\xff\n"), huge, groups, nil} {
		f.Add(seed, uint16(50))
	}
	f.Fuzz(func(t *testing.T, input []byte, length uint16) {
		for name := range methods {
			whole := parseRequest(name, input, false)
			part := parseRequest(name, input[:min(len(input), int(length))], true)
			if part.user != "" && part.user != whole.user || part.session != "" && part.session != whole.session {
				t.Errorf("%s: the prefix has %+v, the message %+v", name, part, whole)
			}
			editWarnings(input, func(all []string) []string {
				return reviseWarnings(all, whole, nil, servers.Server{})
			})
		}
		header := http.Header{}
		setStatus(header, "", failure(9, "%s", input))
		text, details := header.Get("Grpc-Message"), header.Get("Grpc-Status-Details-Bin")
		if len(text)+len(details) > 7000 || details == "" ||
			strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
			t.Errorf("invalid headers %q", header)
		}
	})
}

func TestServerSettings(t *testing.T) {
	want := map[string]string{"spark.executor.memory": "2g", "spark.sql.extensions": "E"}
	all := map[string]string{"spark.sql.shuffle.partitions": "4", "spark.app.name": "a", "fs.s3a.endpoint": "e"}
	maps.Copy(all, want)
	if got := appconf.ServerSettings(all); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestQuotedLogsCauseNoRetry(t *testing.T) {
	for _, class := range []string{
		"INVALID_CURSOR.DISCONNECTED", "INVALID_HANDLE.SESSION_NOT_FOUND", "INVALID_HANDLE.OPERATION_NOT_FOUND",
	} {
		header := http.Header{}
		setStatus(header, "", sessionLost(&servers.EndedError{LogTail: "SparkSQLException: [" + class + "]"}))
		if text := header.Get("Grpc-Message"); strings.Contains(text, class) {
			t.Errorf("clients would retry after %q", text)
		}
	}
}

// appendString appends a string field to a message.
func appendString(message []byte, number protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(message, number, protowire.BytesType), value)
}
