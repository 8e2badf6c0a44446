package filestore

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/eventlog"
)

func TestLargestOwnerLosesEventLogsFirst(t *testing.T) {
	t.Parallel()
	p := retentionPolicy{limits: config.Files{EventLogBytes: 4 * minCharge}}
	// Logs of equal size, oldest first. The letter is the owner.
	for stored, want := range map[string]string{
		"a1 b1 b2 b3":          "a1 b1 b2 b3",
		"a1 b1 b2 b3 b4 b5":    "a1 b3 b4 b5",
		"a1 a2 a3 b1 b2 b3 b4": "a2 a3 b3 b4",
		"a1 b1 c1 d1 e1":       "b1 c1 d1 e1",
	} {
		var records []fileRecord
		for i, name := range slices.Backward(strings.Fields(stored)) {
			records = append(records, fileRecord{Folder: fmt.Sprint(eventLog, i), Name: name, UsedMS: int64(i),
				Labels: map[string]string{eventlog.OwnerLabel: name[:1]}})
		}
		var names []string
		for key := range p.kept(records) {
			names = append(names, key.name)
		}
		if slices.Sort(names); strings.Join(names, " ") != want {
			t.Errorf("of %s, kept %v, want %s", stored, names, want)
		}
	}
}
