package utilization

// QueueShares is how the queues shared the cluster at one moment. It must not be changed.
type QueueShares []QueueShare

// QueueShare is what a queue held and what it was entitled to, as fractions of the cluster's capacity
// of the queue's dominant resource.
type QueueShare struct {
	Queue       string  `json:"queue"`
	Share       float32 `json:"share"`
	Entitlement float32 `json:"entitlement"`
}

// Of returns the share of a queue. Queues that held and requested nothing are not listed: theirs is 0.
func (q QueueShares) Of(queue string) QueueShare {
	for _, s := range q {
		if s.Queue == queue {
			return s
		}
	}
	return QueueShare{Queue: queue}
}
