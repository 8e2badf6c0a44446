package view

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// QueueList is the queues in the order of their configuration. It is empty while queues are disabled.
type QueueList struct {
	Index      uint64     `json:"index"`
	Enabled    bool       `json:"enabled"`
	Revision   uint64     `json:"revision"`   // of the configuration; 0 if there has never been one
	Preemption string     `json:"preemption"` // enforce, observe or none
	Capacity   fsm.Amount `json:"capacity"`   // of the ALIVE workers
	Queues     []Queue    `json:"queues"`
}

// Queue is a queue in JSON.
type Queue struct {
	Name       string         `json:"name"`
	Weight     float64        `json:"weight"`
	Users      []string       `json:"users"` // users and groups are empty if everyone may submit
	Groups     []string       `json:"groups"`
	Guaranteed QueueLimit     `json:"guaranteed"`
	Max        QueueLimit     `json:"max"`
	Settings   []QueueSetting `json:"settings"`
	QueueLoad
	Holders []QueueHolder `json:"holders"`
}

// QueueLimit is a guarantee or a maximum on the current cluster. A resource that it does not cover is null.
type QueueLimit struct {
	Cores    *int64 `json:"cores"`
	MemoryMB *int64 `json:"memoryMb"`
	GPUs     *int64 `json:"gpus"`
}

// QueueSetting is a key of the queue file with its value in YAML.
type QueueSetting struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// QueueLoad is what a queue, or a user in a queue, holds and requests.
type QueueLoad struct {
	Allocated   fsm.Amount `json:"allocated"`
	Pending     fsm.Amount `json:"pending"`
	Unbounded   bool       `json:"unbounded"`   // an application without a core limit would use more than pending
	Share       float64    `json:"share"`       // the fraction of the cluster that it holds, of its dominant resource
	Entitlement float64    `json:"entitlement"` // the share that is fair, given the current demand
	Running     int32      `json:"running"`
	Waiting     int32      `json:"waiting"`
}

// QueueHolder is a user with work in a queue.
type QueueHolder struct {
	User string `json:"user"`
	QueueLoad
}

// QueueDetail is a queue with its pending work.
type QueueDetail struct {
	Index uint64 `json:"index"`
	Queue
	PendingWork []Pending `json:"pendingWork"`
}

// QueueListOf converts a reply to JSON.
func QueueListOf(reply *clusterpb.ListQueuesReply) *QueueList {
	return &QueueList{Index: reply.GetIndex(), Enabled: reply.GetEnabled(), Revision: reply.GetRevision(),
		Preemption: reply.GetPreemption(), Capacity: queueAmountOf(reply.GetCapacity()),
		Queues: each(reply.GetQueues(), queueOf)}
}

// QueueDetailOf converts a reply to JSON.
func QueueDetailOf(reply *clusterpb.ShowQueueReply) *QueueDetail {
	return &QueueDetail{Index: reply.GetIndex(), Queue: queueOf(reply.GetQueue()),
		PendingWork: PendingOf(reply.GetWaiting())}
}

func queueOf(v *clusterpb.QueueView) Queue {
	return Queue{Name: v.GetName(), Weight: v.GetWeight(), Users: list(v.GetUsers()), Groups: list(v.GetGroups()),
		Guaranteed: limitOf(v.GetGuaranteed()), Max: limitOf(v.GetMax()), QueueLoad: loadOf(v.GetLoad()),
		Settings: each(v.GetSettings(), func(s *clusterpb.QueueSetting) QueueSetting {
			return QueueSetting{s.GetKey(), s.GetValue()}
		}),
		Holders: each(v.GetHolders(), func(h *clusterpb.QueueHolder) QueueHolder {
			return QueueHolder{h.GetUser(), loadOf(h.GetLoad())}
		})}
}

func limitOf(l *clusterpb.QueueLimit) QueueLimit {
	if l == nil {
		return QueueLimit{}
	}
	return QueueLimit{l.Cores, l.MemoryMb, l.Gpus}
}

func loadOf(l *clusterpb.QueueLoad) QueueLoad {
	return QueueLoad{Allocated: queueAmountOf(l.GetAllocated()), Pending: queueAmountOf(l.GetPending()),
		Unbounded: l.GetUnbounded(), Share: l.GetShare(), Entitlement: l.GetEntitlement(), Running: l.GetRunning(),
		Waiting: l.GetWaiting()}
}

func queueAmountOf(a *clusterpb.QueueAmount) fsm.Amount {
	return fsm.Amount{Cores: int(a.GetCores()), MemoryMB: int(a.GetMemoryMb()), GPUs: int(a.GetGpus())}
}
