package hoststorage

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
)

func TestLocalStorageIsSharedByWorkersAndSurvivesANewClusterID(t *testing.T) {
	t.Parallel()
	base, links := filepath.Join(t.TempDir(), "storage"), t.TempDir()
	open := func(cluster, worker string) string {
		t.Helper()
		dir, err := openLocalStorage(filepath.Join(base, cluster), filepath.Join(links, worker))
		if err != nil {
			t.Fatal(err)
		}
		return dir
	}
	first := open("c1", "w1")
	for _, c := range [][2]string{{"c1", "w1"}, {"c1", "w2"}, {"restored", "w1"}, {"restored", "w3"}} {
		if got := open(c[0], c[1]); got != first {
			t.Errorf("worker %s of cluster %s uses %s, want %s", c[1], c[0], got, first)
		}
	}
	if open("other", "w4") == first {
		t.Error("two clusters share a directory")
	}
}

func TestMissingStorageIsLogged(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	log, dir := slog.New(slog.NewTextHandler(&out, nil)), t.TempDir()
	WarnIfMissing(log, "")
	if WarnIfMissing(log, dir); out.Len() > 0 {
		t.Errorf("unexpected warning: %s", &out)
	}
	WarnIfMissing(log, dir+"/misspelt")
	for _, want := range []string{"WARN", "not found: " + dir + "/misspelt", "spark.firesteel.storage.dir"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing from %q", want, &out)
		}
	}
}
