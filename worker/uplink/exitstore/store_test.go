package exitstore

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

func TestExitsStayUntilAcknowledged(t *testing.T) {
	t.Parallel()
	dir, log := filepath.Join(t.TempDir(), "exits"), slog.New(slog.DiscardHandler)
	kept := &clusterpb.DriverReport{RunId: "../a", WorkerId: "w", State: clusterpb.DriverState_DRIVER_STATE_FINISHED}
	s := Open(dir, log)
	s.Put(kept)
	s.Put(&clusterpb.DriverReport{RunId: "b", WorkerId: "w"})
	s.Acknowledge("b")
	s.Flush()
	if got := s.Earlier(); len(got) != 0 {
		t.Errorf("its own exits count as earlier ones: %v", got)
	}
	s = Open(dir, log)
	if got := s.Earlier(); len(got) != 1 || !proto.Equal(got[0], kept) {
		t.Errorf("after a restart: %v", got)
	}
	s.Acknowledge("../a")
	s.Flush()
	if left, err := os.ReadDir(dir); err != nil || len(left)+len(s.Earlier()) != 0 {
		t.Errorf("left are %v and %v: %v", left, s.Earlier(), err)
	}
}

func TestFileVersions(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{
		`{"version":1,"report":"CgFhkgQBdw=="}`: "",
		`{"version":2,"report":[]}`:             "written by a newer release",
		`{"version":1,"rep`:                     "corrupt file",
		`{}`:                                    "corrupt file",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "a.json"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		var log bytes.Buffer
		got := Open(dir, slog.New(slog.NewTextHandler(&log, nil))).Earlier()
		read := len(got) == 1 && got[0].GetRunId() == "a" && got[0].GetWorkerId() == "w"
		if read != (want == "") || !strings.Contains(log.String(), want) {
			t.Errorf("%s: read %v, logged %q", content, got, &log)
		}
	}
}
