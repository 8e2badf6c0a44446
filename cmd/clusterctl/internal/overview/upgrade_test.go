package overview

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
)

func TestUnfinishedUpgradeNamesOldMasters(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		formats      []int32
		inForce, own int32
		want         string // empty: no error
	}{
		"finished":             {[]int32{4, 4, 4}, 4, 4, ""},
		"finished, gossip lag": {[]int32{4, 3, 0}, 4, 4, ""},
		"two old masters":      {[]int32{3, 3, 4}, 3, 4, ": m1 (v3), m2 (v3). "},
		"no master upgraded":   {[]int32{3, 3, 3}, 3, 4, ": m1 (v3), m2 (v3), m3 (v3). "},
		"older clusterctl":     {[]int32{5, 4, 5}, 4, 4, ": m2 (v4). "},
		"upgraded meanwhile":   {[]int32{4, 4, 4}, 3, 4, "meanwhile"},
	} {
		masters := []Master{{ID: "outsider", Format: 9}, {ID: "removed", Format: 2}}
		for i, format := range c.formats {
			masters = append(masters, Master{ID: fmt.Sprint("m", i+1), Member: true,
				Version: fmt.Sprint("v", format), Format: format})
		}
		err := UnfinishedUpgrade(masters, c.inForce, c.own)
		if (err == nil) != (c.want == "") ||
			err != nil && (exit.Code(err) != exit.Failed || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
