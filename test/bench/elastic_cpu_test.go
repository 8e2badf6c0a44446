package bench

import (
	"math"
	"testing"
)

func TestPairedRatio(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		measured, base []float64
		ratio, margin  float64
	}{
		{"noise that both share", []float64{2, 4, 6, 20}, []float64{1, 2, 3, 10}, 2, 0},
		// The standard deviation is the square root of 4/3, and the t quantile for 3 degrees of freedom is 3.182.
		{"a constant base", []float64{9, 11, 9, 11}, []float64{10, 10, 10, 10}, 1, 0.1837},
	} {
		ratio, margin := pairedRatio(c.measured, c.base)
		if math.Abs(ratio-c.ratio) > 1e-9 || math.Abs(margin-c.margin) > 0.002 {
			t.Errorf("%s: %v +- %v, want %v +- %v", c.name, ratio, margin, c.ratio, c.margin)
		}
	}
}
