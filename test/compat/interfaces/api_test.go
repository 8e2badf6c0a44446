package interfaces

import (
	"strings"
	"testing"
)

// compareAPI compares the operations, parameters and objects in the reference of the HTTP API.
// Unlike compareResponses, it sees every operation, and the keys that appear only in rare states.
func compareAPI(t *testing.T) []string {
	old := recorded(t, "api", func() set { return describeAPI(t, previousSource(t)) })
	return removed(t, old, describeAPI(t, root))
}

func describeAPI(t *testing.T, source string) set {
	t.Helper()
	const parametersColumn, keysColumn = 3, 1
	found := set{}
	for _, row := range referenceRows(t, source, "http-api.md") {
		if isOperation := strings.HasPrefix(row[0], "`"); isOperation {
			route := "route " + unquote(row[0])
			found[route] = true
			for _, parameter := range codeSpans(row[parametersColumn]) {
				found[route+" parameter "+parameter] = true
			}
			continue
		}
		for _, key := range codeSpans(row[keysColumn]) {
			found[jsonKey(key, "object "+row[0])] = true
		}
	}
	return found
}
