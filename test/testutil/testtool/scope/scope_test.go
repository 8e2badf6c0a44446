package scope

import (
	"fmt"
	"testing"
)

func TestAllCleanupsRunAfterFailures(t *testing.T) {
	failures := Run(t.Context(), nil, func(s T) {
		s.Cleanup(func() { s.Error(s.Context().Err()) })
		s.Cleanup(func() { s.Fatal(s.Failed()) })
		s.Fatalf("step %d", 1)
		s.Error("not reached")
	})
	if got, want := fmt.Sprint(failures), "[step 1 true context canceled]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
