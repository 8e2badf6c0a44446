package scheduler

// heap is a binary min-heap whose top element is changed in place.
type heap[T any] struct {
	items   []T
	compare func(a, b T) int
}

func (h *heap[T]) empty() bool { return len(h.items) == 0 }
func (h *heap[T]) top() T      { return h.items[0] }

// init restores the order after any changes.
func (h *heap[T]) init() {
	for i := len(h.items)/2 - 1; i >= 0; i-- {
		h.down(i)
	}
}

func (h *heap[T]) push(x T) {
	h.items = append(h.items, x)
	for i := len(h.items) - 1; i > 0 && h.compare(h.items[i], h.items[(i-1)/2]) < 0; i = (i - 1) / 2 {
		h.items[i], h.items[(i-1)/2] = h.items[(i-1)/2], h.items[i]
	}
}

// settle restores the order after the top element has changed, or removes that element.
func (h *heap[T]) settle(remove bool) {
	if remove {
		last := len(h.items) - 1
		h.items[0], h.items = h.items[last], h.items[:last]
	}
	h.down(0)
}

func (h *heap[T]) down(i int) {
	for child := 2*i + 1; child < len(h.items); i, child = child, 2*child+1 {
		if child+1 < len(h.items) && h.compare(h.items[child+1], h.items[child]) < 0 {
			child++
		}
		if h.compare(h.items[child], h.items[i]) >= 0 {
			return
		}
		h.items[i], h.items[child] = h.items[child], h.items[i]
	}
}
