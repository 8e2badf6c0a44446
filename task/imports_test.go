package task_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestImports keeps the dependencies of users' programs small: they need neither Spark's protocol and crypto,
// nor the scheduler, nor any further third-party module.
func TestImports(t *testing.T) {
	t.Parallel()
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if .Module}}{{.ImportPath}}{{end}}", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	forbidden := regexp.MustCompile(`^(spark|scheduler|master|worker|raftnode|internal/(config|convert|web))(/|$)`)
	allowed := regexp.MustCompile(`^(google.golang.org/(grpc|protobuf|genproto)|golang.org/x/(net|sys|text)/|` +
		`github.com/(fxamacker/cbor|x448/float16|hashicorp/(go-immutable-radix|golang-lru)))`)
	if !strings.Contains(string(out), "/internal/client\n") {
		t.Fatalf("the shared client is not among the dependencies:\n%s", out)
	}
	for _, path := range strings.Fields(string(out)) {
		own, ours := strings.CutPrefix(path, "github.com/firesteel/firesteel/")
		if ours && forbidden.MatchString(own) || !ours && !allowed.MatchString(path) {
			t.Errorf("package task depends on %s", path)
		}
	}
}
