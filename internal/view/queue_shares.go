package view

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

// ListQueues returns all queues.
func (r *Reader) ListQueues() *clusterpb.ListQueuesReply {
	settings := r.state.QueueSettings()
	return &clusterpb.ListQueuesReply{Index: r.state.Index(), Enabled: settings.Enabled, Revision: settings.Revision,
		Preemption: settings.Config.Preemption.Mode.String(), Capacity: amountView(r.state.Capacity()),
		Queues: each(scheduler.Shares(r.state), r.queue)}
}

// QueueShares returns the shares for a sample of the usage history; nil while queues are disabled.
func (r *Reader) QueueShares() *utilization.QueueShares {
	if r.state.QueueConfig() == nil {
		return nil
	}
	shares := utilization.QueueShares{}
	for _, q := range scheduler.Shares(r.state) {
		if q.Share > 0 || q.Entitlement > 0 {
			shares = append(shares,
				utilization.QueueShare{Queue: q.Name, Share: float32(q.Share), Entitlement: float32(q.Entitlement)})
		}
	}
	return &shares
}

// ShowQueue returns a queue with its pending work.
func (r *Reader) ShowQueue(name string) (*clusterpb.ShowQueueReply, bool) {
	for _, share := range scheduler.Shares(r.state) {
		if share.Name == name {
			return &clusterpb.ShowQueueReply{Index: r.state.Index(), Queue: r.queue(share),
				Waiting: each(r.queueWaits(name), waitingView)}, true
		}
	}
	return nil, false
}

// queueWaits returns the pending drivers and applications of a queue.
func (r *Reader) queueWaits(queue string) (waits []Wait) {
	for _, w := range r.Waits() {
		if r.queueOfWait(w) == queue {
			waits = append(waits, w)
		}
	}
	return waits
}

func (r *Reader) queueOfWait(w Wait) string {
	if d, ok := r.state.Driver(w.Driver); ok {
		return d.Admission.Queue
	}
	if a, ok := r.state.App(w.App); ok {
		return a.Admission.Queue
	}
	return ""
}

func (r *Reader) queue(share scheduler.QueueShare) *clusterpb.QueueView {
	q := r.state.Queue(share.Name)
	v := &clusterpb.QueueView{Name: q.Name, Weight: q.Weight, Guaranteed: r.limitView(q.Guaranteed, r.state.Capacity()),
		Max: r.limitView(q.Max, r.state.MaxCapacity()), Load: loadView(share.Usage)}
	if !slices.Contains(q.Users, "*") {
		v.Users, v.Groups = q.Users, q.Groups
	}
	for _, s := range queuefile.Settings(q) {
		v.Settings = append(v.Settings, &clusterpb.QueueSetting{Key: s.Key, Value: s.Value})
	}
	for _, u := range share.Users {
		v.Holders = append(v.Holders, &clusterpb.QueueHolder{User: u.Name, Load: loadView(u.Usage)})
	}
	return v
}

func (r *Reader) limitView(q fsm.Quota, capacity fsm.Amount) *clusterpb.QueueLimit {
	covered := func(n int) *int64 {
		if n >= fsm.NoLimit {
			return nil
		}
		amount := int64(n)
		return &amount
	}
	a := q.Of(capacity)
	return &clusterpb.QueueLimit{Cores: covered(a.Cores), MemoryMb: covered(a.MemoryMB), Gpus: covered(a.GPUs)}
}

func loadView(u scheduler.Usage) *clusterpb.QueueLoad {
	return &clusterpb.QueueLoad{Allocated: amountView(u.Used), Pending: amountView(u.Pending), Unbounded: u.Unbounded,
		Share: u.Share, Entitlement: u.Entitlement, Running: int32(u.Running), Waiting: int32(u.Waiting)}
}

func amountView(a fsm.Amount) *clusterpb.QueueAmount {
	return &clusterpb.QueueAmount{Cores: int64(a.Cores), MemoryMb: int64(a.MemoryMB), Gpus: int64(a.GPUs)}
}
