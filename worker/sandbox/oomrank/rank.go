package oomrank

import (
	"cmp"
	"slices"
)

// Reservation is the memory in bytes that a tree may use without being blamed.
type Reservation struct {
	Heap    int64
	Native  int64 // the JVM's overhead and its off-heap memory
	Python  int64
	Elastic bool // the heap can grow beyond Heap
	Driver  bool
	Tasks   bool // there is no JVM, and Heap is the request for its child processes
	// Unallocated is the part of the total that placement has not kept free for the tree.
	Unallocated int64
}

// Total returns the whole reservation.
func (r Reservation) Total() int64 { return r.Heap + r.Native + r.Python }

// Usage is the memory of a tree in bytes that the kernel cannot reclaim.
type Usage struct {
	Root, Children int64 // anonymous memory of the first process, and of all others
	Shared         int64 // files in a tmpfs, and shared memory
	CommittedHeap  int64 // 0 if it is unknown
}

// Total returns the whole usage.
func (u Usage) Total() int64 { return u.Root + u.Children + u.Shared }

// Cause is the kind of memory by which a tree exceeds its reservation most.
type Cause uint8

// The causes. Within means that the tree does not exceed its reservation, nor its children their part.
const (
	Within Cause = iota
	Heap
	Native
	Children
	Shared
)

// CauseOf returns why a usage exceeds the reservation. If the size of an elastic heap is unknown, the heap is
// assumed to hold all that the JVM has in excess.
func (r Reservation) CauseOf(u Usage) Cause {
	if u.Total() <= r.Total() {
		if r.childrenAbove(u) > 0 {
			return Children
		}
		return Within
	}
	jvm, loan := u.Root-r.Heap-r.Native, int64(0)
	if r.Elastic && u.CommittedHeap == 0 {
		loan = max(jvm, 0)
	} else if r.Elastic {
		loan = max(min(u.CommittedHeap, u.Root)-r.Heap, 0)
	}
	excess := []int64{Heap: loan, Native: jvm - loan, Children: u.Children - r.Python, Shared: u.Shared}
	return Cause(slices.Index(excess, slices.Max(excess)))
}

// childrenAbove returns by how much the children of a JVM exceed all that is reserved outside its heap. An
// unused heap can hide that in the total.
func (r Reservation) childrenAbove(u Usage) int64 {
	if r.Tasks {
		return 0
	}
	return u.Children - r.Python - r.Native
}

// ranked is a tree in one pass.
type ranked struct {
	*Tree
	used   Usage
	excess int64 // set by rank; the highest is killed first
}

// borrowerMargin is the least excess with which a borrowing executor goes before a borrowing driver, and the
// distance by which it does.
const borrowerMargin = 192 << 20

// rank sorts at least one tree in the order in which they are to be killed.
func rank(trees []ranked, limit int64) {
	var reserved int64
	allWithin := true
	for i := range trees {
		t := &trees[i]
		t.excess = t.used.Total() - t.reserved.Total()
		reserved, allWithin = reserved+t.reserved.Total(), allWithin && t.excess <= 0
	}
	if allWithin && reserved > limit { // not all reservations can be kept, so those that were allocated are
		for i := range trees {
			t := &trees[i]
			t.excess += t.reserved.Unallocated
			if above := t.reserved.childrenAbove(t.used); above > 0 {
				t.excess = max(t.excess, above)
			}
		}
	}
	byExcess := func(a, b ranked) int { return cmp.Compare(b.excess, a.excess) }
	slices.SortFunc(trees, byExcess)
	borrows := func(t ranked) bool { return t.excess > borrowerMargin && t.reserved.CauseOf(t.used) == Heap }
	executor := slices.IndexFunc(trees, func(t ranked) bool { return borrows(t) && !t.reserved.Driver })
	if executor > 0 && borrows(trees[0]) { // an executor is replaced, whereas a driver's application fails
		trees[executor].excess = trees[0].excess + borrowerMargin
		slices.SortFunc(trees, byExcess)
	}
}

// Score returns the oom_score_adj that gives a process a badness of limit + resident - credit. The kernel's
// badness is resident + adj*limit/1000 (oom_badness). A score is never negative, which needs privileges.
func Score(credit, limit int64) int { return int(min(max(1000*(limit-credit)/limit, 0), 1000)) }
