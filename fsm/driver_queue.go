package fsm

// Thousands of drivers may wait for resources that the cluster does not have, and a scheduling pass
// must not look at each of them. Therefore waiting drivers are indexed by what they need, and held
// ones by their old worker. Both indexes follow from the records and are not part of snapshots.

// Shape returns what the driver needs from a worker, which is also what it holds there. The driver of a detached job
// and a Connect client may need no core.
func (d *Driver) Shape() Shape {
	s := Shape{Release: d.Release, Cores: d.Cores, MemoryMB: d.MemoryMB, Resources: d.Needs,
		Labels: d.Admission.Labels, Owner: shapeOwner(d.Owner, d.AppName)}
	if d.Client != nil {
		s.Labels = append([]string{connectClientLabel}, s.Labels...)
	} else if d.Workload() == WorkloadServer || d.Uploads != nil || len(d.Admission.Secrets) > 0 || d.Leased() ||
		d.Admission.Catalog != "" {
		s.Labels = append([]string{firesteelWorkerLabel}, s.Labels...) // it sorts before all valid labels
	}
	return s
}

func queueKey(d *Driver) []byte { return append(d.Shape().key(), seqKey(d.Seq)...) }

// enqueue stores a waiting driver in the queues.
func (t *txn) enqueue(d *Driver) {
	t.dequeue(d.Seq)
	t.waitingDrivers.Insert(seqKey(d.Seq), d)
	t.addBacklog(d.QueueUser(), 1, d.backlog())
	if d.FenceMS > 0 {
		t.fencedDrivers.Insert(driverOnKey(d), d)
	} else {
		t.queuedDrivers.Insert(queueKey(d), d)
	}
	if d.requestsPlacement() {
		t.queues.requests.Insert(driverRequestKey(d), d)
		t.countStarting(d.Admission.Queue, 1)
	}
}

// dequeue removes a driver from the queues if it is waiting.
func (t *txn) dequeue(seq uint64) {
	d, ok := t.waitingDrivers.Delete(seqKey(seq))
	if !ok {
		return
	}
	t.addBacklog(d.QueueUser(), -1, d.backlog())
	if d.FenceMS > 0 {
		t.fencedDrivers.Delete(driverOnKey(d))
	} else {
		t.queuedDrivers.Delete(queueKey(d))
	}
	if d.requestsPlacement() {
		t.queues.requests.Delete(driverRequestKey(d))
		t.countStarting(d.Admission.Queue, -1)
	}
}

// DriverQueue has the waiting drivers of one shape, in the order of their submission.
type DriverQueue struct {
	Shape
	// First is the next driver; nil at the end.
	First *Driver
	rest  cursor[*Driver]
}

// Next advances First.
func (q *DriverQueue) Next() { _, q.First, _ = q.rest.Next() }

// DriverQueues returns a queue for each shape of the drivers that may be placed. Its cost does not
// depend on the number of drivers. ok is false if there are more than `most` shapes.
func (s *State) DriverQueues(most int) (queues []DriverQueue, ok bool) {
	it := s.queuedDrivers.sorted().ascending(nil)
	for _, d, more := it.Next(); more; _, d, more = it.Next() {
		if len(queues) == most {
			return nil, false
		}
		q := DriverQueue{Shape: d.Shape()}
		key := q.key()
		q.rest = s.queuedDrivers.sorted().ascending(key)
		q.Next()
		queues = append(queues, q)
		it = s.queuedDrivers.sorted().from(append(key, lastSeq...))
	}
	return queues, true
}

// lastSeq sorts after every seqKey.
var lastSeq = append(seqKey(1<<64-1), 0)
