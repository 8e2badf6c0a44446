package oomrank

import "testing"

const gib = 1 << 30

func TestVictimAndCause(t *testing.T) {
	t.Parallel()
	plain := Reservation{Heap: 2 * gib, Native: gib, Elastic: true}
	declared := Reservation{Heap: 2 * gib, Native: 7 * gib, Python: 4 * gib, Elastic: true, Unallocated: 10 * gib}
	large := Reservation{Heap: 12 * gib, Native: gib}
	driver := Reservation{Heap: 2 * gib, Native: gib, Elastic: true, Driver: true}
	tree := func(r Reservation, root, heap, children, shared int64) ranked {
		return ranked{Tree: &Tree{reserved: r}, used: Usage{root * gib, children * gib, shared * gib, heap * gib}}
	}
	for name, c := range map[string]struct {
		spared, victim ranked
		cause          Cause
	}{
		"Python":                      {tree(plain, 3, 2, 0, 0), tree(plain, 1, 2, 3, 0), Children},
		"borrower beside off-heap":    {tree(declared, 8, 2, 3, 0), tree(plain, 4, 4, 0, 0), Heap},
		"off-heap is no loan":         {tree(plain, 4, 4, 0, 0), tree(plain, 6, 2, 0, 0), Native},
		"declared Python is no cause": {tree(plain, 1, 2, 0, 0), tree(declared, 10, 4, 4, 0), Heap},
		"Python in an unused heap":    {tree(plain, 3, 2, 0, 0), tree(large, 1, 12, 10, 0), Children},
		"tmpfs":                       {tree(plain, 3, 2, 0, 0), tree(plain, 1, 2, 1, 4), Shared},
		"overcommitted":               {tree(plain, 3, 2, 0, 0), tree(declared, 8, 2, 4, 0), Within},
		"executor's loan first":       {tree(driver, 8, 8, 0, 0), tree(plain, 4, 4, 0, 0), Heap},
		"driver's loan":               {tree(plain, 1, 2, 3, 0), tree(driver, 8, 8, 0, 0), Heap},
		"driver's Python":             {tree(plain, 4, 4, 0, 0), tree(driver, 1, 2, 7, 0), Children},
	} {
		all := []ranked{c.spared, c.victim}
		rank(all, 15*gib)
		if cause := c.victim.reserved.CauseOf(c.victim.used); all[0].Tree != c.victim.Tree || cause != c.cause {
			t.Errorf("%s: the victim uses %+v; cause %d, want %d", name, all[0].used, cause, c.cause)
		}
	}
}
