package check

import "slices"

// read is one linearizable read of all applications or all drivers.
type read[S any] struct {
	call, ret Time
	byName    map[string][]S
}

// newRead returns a read that began at call and ended at ret.
func newRead[S any](call, ret Time, seen []S, name func(S) string) read[S] {
	r := read[S]{call: call, ret: ret, byName: map[string][]S{}}
	for _, s := range seen {
		r.byName[name(s)] = append(r.byName[name(s)], s)
	}
	return r
}

// repeats is how many successive reads with the same result are kept: more would only make the
// check slower.
const repeats = 3

// readsOf returns the reads that could have shown an application or driver whose first operation
// began at first. in makes them operations.
func readsOf[S comparable](name string, reads []read[S], first Time, in func([]S) any) (ops []op) {
	same, last := 0, []S(nil)
	for _, r := range reads {
		seen := r.byName[name]
		if r.ret < first && len(seen) == 0 {
			continue
		}
		if !slices.Equal(seen, last) {
			same, last = 0, seen
		}
		if same++; same <= repeats {
			ops = append(ops, op{r.call, r.ret, in(seen)})
		}
	}
	return ops
}

// callOf returns when the operation at index i began, or 0 if i is negative.
func callOf(ops []op, i int) Time {
	if i < 0 {
		return 0
	}
	return ops[i].call
}
