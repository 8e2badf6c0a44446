package master

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// schemathesisConfig directs operations to objects that exist.
const schemathesisConfig = `
[[operations]]
include-path-regex = "^/v1/(apps/|explain)"
parameters = { id = %q, executor = 0 }
[[operations]]
include-path-regex = "^/v1/drivers/"
parameters = { id = %q }
[[operations]]
include-path-regex = "^/v1/workers/"
parameters = { id = "w1" }
`

var strictDocument = strings.NewReplacer(
	// The document allows keys that later releases add. This release must send only those that it lists.
	`"additionalProperties": true`, `"additionalProperties": false`,
	// An event stream never ends.
	`"name": "follow"`, `"name": "unused"`)

// Schemathesis generates valid and invalid requests from the OpenAPI document, and validates each response
// against it.
func TestAPIConformsToItsDocument(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	cache, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	program := testtool.File(t, filepath.Join(cache, "schemathesis-4.32.5", "bin", "schemathesis"))
	m := openOne(t)
	g := openGuarded(t)
	app := runningApp(t, m, "a log\n")
	for _, c := range []apiCaller{{T: t, url: m.WebURL()}, {t, g.WebURL(), g.token("root", fsm.RoleAdministrator)}} {
		pending := strings.Replace(apiSubmission("etl"), `"spark.app`, `"spark.driver.cores": "99", "spark.app`, 1)
		driver := apiResult[view.Submitted](c, "POST /v1/drivers", pending).Driver
		_, document := c.call("GET /v1/openapi.json", "")
		dir := t.TempDir()
		for name, text := range map[string]string{
			"openapi.json":      strictDocument.Replace(document),
			"schemathesis.toml": fmt.Sprintf(schemathesisConfig, app, driver),
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		// Reads come first, while the objects are still active.
		for _, methods := range []string{"--include-method=GET", "--exclude-method=GET"} {
			cmd := exec.CommandContext(t.Context(), program, "run", "openapi.json", "--url", c.url, methods,
				"--phases=coverage,fuzzing", "--max-examples=5", "--seed=1", "--no-color", "--no-shrink",
				"--suppress-health-check=all", "--generation-database=none",
				"--checks=not_a_server_error,status_code_conformance,content_type_conformance,"+
					"response_schema_conformance")
			if c.token != "" {
				cmd.Args = append(cmd.Args, "--header", "Authorization: Bearer "+c.token)
			}
			cmd.Dir = dir
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Errorf("%v\n%s", err, out)
			} else {
				t.Logf("%s", out)
			}
		}
	}
}
