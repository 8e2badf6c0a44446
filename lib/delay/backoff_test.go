package delay

import (
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := Backoff{First: time.Second, Max: 5 * time.Second}
		for range 2 {
			for _, seconds := range []time.Duration{1, 2, 4, 5, 5} {
				began := time.Now()
				if !b.Wait(t.Context()) || time.Since(began) != seconds*time.Second {
					t.Errorf("waited %s, want %d s", time.Since(began), seconds)
				}
			}
			b.Reset()
		}
	})
}

func TestBackoffDoesNotOverflow(t *testing.T) {
	t.Parallel()
	if got := (Backoff{First: 1, Max: math.MaxInt64}).After(math.MaxInt64 - 1); got != math.MaxInt64 {
		t.Errorf("got %d", got)
	}
}
