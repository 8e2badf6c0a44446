package traffic

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
)

func TestDigestsAreCompared(t *testing.T) {
	t.Parallel()
	var problems []string
	r := &Readers{digests: map[uint64]masterDigest{}, Target: Target{Problem: func(format string, args ...any) {
		problems = append(problems, fmt.Sprintf(format, args...))
	}}}
	for _, d := range []struct {
		master string
		index  uint64
		digest string
		equal  bool
	}{
		{"m1", 5, "a", true}, {"m2", 5, "a", true}, {"m2", 6, "b", true}, {"m3", 6, "c", false}, {"m1", 7, "a", true},
		{"m1", 7, "x", false},
	} {
		before := len(problems)
		r.compareDigest(d.master, client.Digest{Index: d.index, Digest: d.digest})
		if equal := len(problems) == before; equal != d.equal {
			t.Errorf("%+v: %v", d, problems)
		}
	}
	if _, compared := r.Summary(); compared != 2 {
		t.Errorf("%d comparisons of two masters", compared)
	}
}
