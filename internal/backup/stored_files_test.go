package backup

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestBackupHasOnlyTheUploadsOfDrivers(t *testing.T) {
	m := fsmtest.New(t)
	m.Do(&fsm.SetCluster{ID: "c", Format: fsm.NewestFormat()}, nil)
	m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-", Width: 4}, Driver: fsm.Driver{Cores: 1, MemoryMB: 1,
		Uploads: &fsm.Uploads{Owner: "ana", SHA256: []string{"aa"}}}}, nil)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"job-a/0-0-0":            "request",
		"upload-used/file.json":  `{"owner": "ana", "sha256": "aa"}`,
		"upload-used/0-0-0":      "script",
		"upload-other/file.json": `{"owner": "bob", "sha256": "aa"}`,
		"upload-old/file.json":   `{"owner": "ana", "sha256": "bb"}`,
		"upload-partial/0-0-0":   "half",
		"eventlog-a/file.json":   `{"sha256": "cc"}`,
	} {
		layouttest.Write(t, filepath.Join(dir, JobsDir, name), text)
	}
	var got []string
	err := Files(dir, m.State(), nil)(func(name string, _ []byte) error {
		got = append(got, name)
		return nil
	})
	want := []string{"jobs/job-a/0-0-0", "jobs/upload-used/0-0-0", "jobs/upload-used/file.json"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}
