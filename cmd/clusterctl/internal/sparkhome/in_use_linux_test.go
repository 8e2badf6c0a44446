package sparkhome

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/libraries"
)

func TestNoJarIsDeletedUnderAProcess(t *testing.T) {
	f := newFixture(t)
	f.add(f.set("kafka", "client:1.0"))
	link := filepath.Join(t.TempDir(), "spark")
	f.must(os.Symlink(f.Dir, link))
	jvm := exec.Command("sh", "-c", "echo; read line; true", "-cp", "/etc:"+link+"/jars/*",
		"driver-20260101000000-0007")
	stdin, err := jvm.StdinPipe()
	f.must(err)
	stdout, err := jvm.StdoutPipe()
	f.must(err)
	f.must(jvm.Start())
	_, err = stdout.Read(make([]byte, 1)) // it has its command line now
	f.must(err)

	f.add(f.set("delta", "table:1.0"))
	before := f.contents()
	_, removal := f.Remove([]string{"kafka"})
	_, update := f.Add(t.Context(), []libraries.Set{f.set("kafka", "client:2.0")})
	want := fmt.Sprintf("process %d of driver-20260101000000-0007", jvm.Process.Pid)
	for _, err := range []error{removal, update} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error that names %s", err, want)
		}
	}
	if !maps.Equal(f.contents(), before) {
		t.Error("the home has changed")
	}
	f.must(stdin.Close())
	f.must(jvm.Wait())
	f.remove("kafka")
}
