package telemetry

import (
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/internal/utilization"
)

func TestHistoryLayout(t *testing.T) {
	const released = "cbcfa6750100000002000000030000000400000005000000060000000000c03f" +
		"0700000000000000080000000000000009000000000000000a00000000000000"
	want := utilization.Sample{At: 60_000, Workers: 2, AppsRunning: 3, AppsWaiting: 4, Cores: 5, CoresAllocated: 6,
		MemoryMB: 7, MemoryAllocatedMB: 8, CoresWaited: 9, Used: &utilization.Amount{Cores: 1.5, MemoryBytes: 10}}
	if got := hex.EncodeToString(encodeSample(want)); got != released {
		t.Errorf("encoded as %s", got)
	}
	file := make([]byte, 2*64) // the header, and the empty record of minute 0
	copy(file, "firesteel usage history 1\n")
	file, _ = hex.AppendDecode(file, []byte(released))
	if got, err := decodeHistory(file); err != nil || !reflect.DeepEqual(got, []utilization.Sample{want}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestHistoryOfNewerReleaseIsKept(t *testing.T) {
	const text = "firesteel usage history 2\nanother layout"
	path := filepath.Join(t.TempDir(), "usage.history")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	file, _, damage, err := openOrReplace(path)
	if file != nil || damage != nil || !errors.Is(err, errNewerHistory) {
		t.Errorf("file %v, damage %v, error %v", file, damage, err)
	}
	if got, _ := os.ReadFile(path); string(got) != text {
		t.Errorf("the file now has %q", got)
	}
}
