package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// fractions are parts of the cluster's cores, memory and GPUs.
type fractions [3]float64

func (b *accounts) fractions(a fsm.Amount) (f fractions) {
	for i, part := range [...]fsm.Amount{{Cores: a.Cores}, {MemoryMB: a.MemoryMB}, {GPUs: a.GPUs}} {
		f[i] = part.Share(b.capacity)
	}
	return f
}

func (f fractions) dominant() float64 { return max(f[0], f[1], f[2]) }

func (f fractions) plus(g fractions) fractions {
	return fractions{f[0] + g[0], f[1] + g[1], f[2] + g[2]}
}

// scaledTo returns the same proportions with another dominant share.
func (f fractions) scaledTo(share float64) fractions {
	if d := f.dominant(); d > 0 {
		return fractions{f[0] * share / d, f[1] * share / d, f[2] * share / d}
	}
	return f
}

// within returns the same proportions, reduced so that no resource exceeds a limit.
func (f fractions) within(limit fractions) fractions {
	for i := range f {
		if f[i] > limit[i] {
			f = f.scaledTo(f.dominant() * limit[i] / f[i])
		}
	}
	return f
}

// guaranteed returns the dominant share at which a demand has reached the guarantee for one resource.
func (f fractions) guaranteed(guarantee fractions) float64 {
	covered := false
	for i := range f {
		if guarantee[i] == 0 {
			guarantee[i] = f[i]
		} else if f[i] > 0 {
			covered = true
		}
	}
	if !covered {
		return 0
	}
	return f.within(guarantee).dominant()
}

// bidder is a queue or a user in the computation of entitlements.
type bidder struct {
	demand            fractions
	weight, guarantee float64
	share             float64 // the result
}

// shareAt returns the bidder's share at a level. Levels up to 1 fill the guarantees, higher ones go by weight.
func (b *bidder) shareAt(level float64) float64 {
	return min(max(min(level, 1)*b.guarantee, (level-1)*b.weight), b.demand.dominant())
}

// fill computes dominant-resource fair shares by progressive filling: all shares rise together until a
// resource reaches the limit, and then those go on that do not need it.
func fill(bidders []*bidder, limit float64) {
	const slack = 1e-9
	var settled fractions
	rising, high := slices.Clone(bidders), 1.0
	for _, b := range rising {
		high = max(high, 1+2*limit/b.weight)
	}
	usedAt := func(level float64) fractions {
		sum := settled
		for _, b := range rising {
			sum = sum.plus(b.demand.scaledTo(b.shareAt(level)))
		}
		return sum
	}
	low := 0.0
	for range len(settled) {
		for step, top := 0, high; step < 64; step++ {
			if mid := (low + top) / 2; usedAt(mid).dominant() <= limit*(1+slack*slack) {
				low = mid
			} else {
				top = mid
			}
		}
		used := usedAt(low)
		rising = slices.DeleteFunc(rising, func(b *bidder) bool {
			b.share = b.shareAt(low)
			for i := range used {
				if b.demand[i] > 0 && used[i] >= limit*(1-slack) {
					settled = settled.plus(b.demand.scaledTo(b.share))
					return true
				}
			}
			return false
		})
	}
}
