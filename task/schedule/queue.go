package schedule

// queue has tasks in order. A task may be in several queues; in those that it was not taken from it
// remains, with another state, until it is reached.
type queue struct {
	tasks []*Task
	head  int
}

func (q *queue) push(t *Task) { q.tasks = append(q.tasks, t) }

// peek returns the first task that still waits for its first attempt, or nil.
func (q *queue) peek() *Task {
	for q.head < len(q.tasks) {
		if t := q.tasks[q.head]; t.state == waiting {
			return t
		}
		q.drop()
	}
	return nil
}

// take removes the task that peek returns.
func (q *queue) take() *Task {
	t := q.peek()
	if t != nil {
		q.drop()
	}
	return t
}

// drop removes the first entry, and releases its memory from time to time.
func (q *queue) drop() {
	q.tasks[q.head] = nil
	q.head++
	if q.head >= 1024 && q.head*2 >= len(q.tasks) || q.head == len(q.tasks) {
		n := copy(q.tasks, q.tasks[q.head:])
		clear(q.tasks[n:])
		q.tasks, q.head = q.tasks[:n], 0
	}
}
