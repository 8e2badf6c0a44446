package interfaces

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// bufFile is the name under which scripts/setup --tests installs buf in the cache directory.
const bufFile = "buf-1.75.0"

// protoCheck applies rules of buf breaking to a part of the previous release's protos.
type protoCheck struct {
	manifest string
	filter   []string // arguments of buf build
	rules    []string
}

var protoChecks = []protoCheck{
	// During a rolling upgrade, the programs of both releases call each other.
	{
		manifest: "proto-wire.binpb",
		rules:    []string{"WIRE", "RPC_NO_DELETE", "PACKAGE_SERVICE_NO_DELETE"},
	},
	// docs/reference/json-output.md offers these services to users, so their messages also keep their
	// JSON mapping and their names in generated code.
	{
		manifest: "proto-documented.binpb",
		filter:   []string{"--type", "firesteel.cluster.v1.Admin", "--type", "firesteel.cluster.v1.Quorum"},
		rules:    []string{"PACKAGE"},
	},
}

// compareProtos describes each change by buf's rule and message.
func compareProtos(t *testing.T) (changes []string) {
	cache, err := spark.CacheDir()
	check(t, err)
	buf := testtool.File(t, filepath.Join(cache, bufFile))
	for _, c := range protoChecks {
		changes = append(changes, c.compare(t, buf)...)
	}
	return changes
}

func (c protoCheck) compare(t *testing.T, buf string) (changes []string) {
	image := manifest(t, c.manifest, func() []byte {
		build := slices.Concat([]string{buf, "build", "--exclude-source-info", "-o", "-"}, c.filter)
		return []byte(run(t, previousSource(t), build))
	})
	imageFile := filepath.Join(t.TempDir(), "image.binpb")
	check(t, os.WriteFile(imageFile, image, 0o644))
	config, err := json.Marshal(map[string]any{"version": "v2", "breaking": map[string]any{"use": c.rules}})
	check(t, err)

	const foundChanges = 100 // exit code
	breaking := []string{buf, "breaking", "--against", imageFile, "--config", string(config), "--error-format", "json"}
	for _, line := range lines(run(t, root, breaking, foundChanges)) {
		var change struct{ Type, Message string }
		if err := json.Unmarshal([]byte(line), &change); err != nil {
			t.Fatalf("buf printed %q: %v", line, err)
		}
		changes = append(changes, "proto "+change.Type+" "+change.Message)
	}
	return changes
}
