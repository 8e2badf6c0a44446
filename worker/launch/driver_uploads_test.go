package launch

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/worker/fetch"
)

func TestUploadsBecomeLocalFiles(t *testing.T) {
	t.Parallel()
	stored := map[string]string{}
	upload := func(text, name string) string {
		digest := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
		stored["driver-1"+digest] = text
		return "upload://" + digest + "/" + name
	}
	read := func(_ context.Context, runID, digest string, w io.Writer) error {
		_, err := io.WriteString(w, stored[runID+digest])
		return err
	}
	s, cfg, dir := driverSpec(t), DriversConfig{Fetch: fetch.New(fetch.Config{ReadUpload: read}).Fetch}, t.TempDir()
	app := upload("app", "app.jar")
	files := "spark.files=" + upload("1", "a%20b.txt") + ",hdfs://nn/c," + upload("2", "stdout")
	s.RunID, s.Resource = "driver-1", app
	s.Command.JavaOpts = []string{"-Dspark.jars=" + app, "-D" + files,
		"-Dspark.archives=" + upload("3", "env.tgz#env")}
	s.Command.Arguments = submitArguments("--conf", files, app)
	p := preparationOf(t, s, cfg, dir)
	if err := errors.Join(fetchApplication(p), localizeUploads(p)); err != nil {
		t.Fatal(err)
	}
	const local = "spark.files=file:DIR/.uploads/6b86b273ff34fce1/a%20b.txt,hdfs://nn/c," +
		"file:DIR/.uploads/d4735e3a265e16ee/stdout"
	want := "DIR/app.jar -Dspark.jars=file:DIR/app.jar -D" + local +
		" -Dspark.archives=file:DIR/.uploads/4e07408562bedb8b/env.tgz#env --conf " + local + " " + app
	got := strings.Join(slices.Concat([]string{p.userJar}, p.command.JavaOpts, p.command.Arguments[3:]), " ")
	if got = strings.ReplaceAll(got, dir, "DIR"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if text, err := os.ReadFile(filepath.Join(dir, "a b.txt")); string(text) != "1" {
		t.Errorf("the working directory has %q, %v", text, err)
	}
	if _, err := os.Lstat(filepath.Join(dir, "stdout")); err == nil {
		t.Error("a file has taken the place of the log")
	}
	p.cleanUp()
	if _, err := os.Stat(filepath.Join(dir, uploadsDir)); err == nil {
		t.Error("the copies are left")
	}
	s.RunID = "driver-2" // gets other bytes
	if err := localizeUploads(preparationOf(t, s, cfg, t.TempDir())); err == nil ||
		!strings.Contains(err.Error(), "checksum") {
		t.Errorf("corrupt content: %v", err)
	}
}
