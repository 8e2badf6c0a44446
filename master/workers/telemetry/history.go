package telemetry

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// HistoryDeps is what a History needs from its master.
type HistoryDeps struct {
	Log  *slog.Logger
	File string // "": the samples are lost with the process
	// QueueFile stores the queue shares of the samples in File. If it is empty, they are not stored.
	QueueFile string

	// Sample returns the cluster as it is now; false while no master leads.
	Sample func(ctx context.Context, at time.Time) (utilization.Sample, bool)
	// OtherMasters returns the ids of the other members, and Ask what one of them has since a time.
	OtherMasters func() []string
	Ask          func(ctx context.Context, id string, since time.Time) (*clusterpb.GetHistoryReply, error)
}

// History takes a sample of the cluster each minute and keeps those of the last 7 days, also in a
// file. What it has missed because this master was not running it gets from another one.
type History struct {
	deps   HistoryDeps
	file   *historyFile // nil without one
	queues *queueFile   // nil without one

	mu      sync.Mutex
	samples map[int64]utilization.Sample // by minute; at most slots
	list    utilization.History          // the same, replaced at each change
	failing bool                         // the last sample was not written
}

// OpenHistory reads the file. A failure does not stop the master: errors are logged,
// and the samples are kept in memory only.
func OpenHistory(d HistoryDeps) *History {
	h := &History{deps: d, samples: map[int64]utilization.Sample{}}
	if d.File == "" {
		return h
	}
	file, samples, damage, err := openOrReplace(d.File)
	if damage != nil {
		d.Log.Warn("damaged usage history renamed", "file", d.File, "kept_as", d.File+".damaged", "error", damage,
			"samples_saved", len(samples))
	}
	if err != nil {
		d.Log.Warn("usage history cannot be written, it ends with this process", "file", d.File, "error", err)
	}
	h.file = file
	h.addQueueShares(samples)
	h.add(time.Now(), samples, false)
	return h
}

// addQueueShares opens the queue file and completes the stored samples from it.
func (h *History) addQueueShares(samples []utilization.Sample) {
	if h.deps.QueueFile == "" {
		return
	}
	file, shares, err := openQueueFile(h.deps.QueueFile)
	if err != nil {
		h.deps.Log.Warn("queue history cannot be read, keeping it in memory only", "file", h.deps.QueueFile,
			"error", err)
	}
	h.queues = file
	for i := range samples {
		samples[i].Queues = shares[minuteOf(samples[i].At)]
	}
}

// Run takes the samples until ctx ends, then closes the file.
func (h *History) Run(ctx context.Context) {
	defer func() {
		if h.file != nil {
			_ = h.file.f.Close() // nothing is buffered
		}
	}()
	filled := false
	for {
		now := time.Now()
		if !delay.For(ctx, now.Truncate(time.Minute).Add(time.Minute).Sub(now)) {
			return
		}
		now = time.Now()
		s, ok := h.deps.Sample(ctx, now.Truncate(time.Minute))
		if !ok {
			filled = false // it may be only this master that knows of no leader
			continue
		}
		if !filled {
			filled = h.fill(ctx)
		}
		h.add(now, []utilization.Sample{s}, true)
	}
}

// Samples returns what this master has.
func (h *History) Samples() utilization.History {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.list
}

// fill gets the samples that the other masters took while this one could not. It reports whether one
// of them has answered, or there is none.
func (h *History) fill(ctx context.Context) bool {
	const timeout = 5 * time.Second
	others := h.deps.OtherMasters()
	answered := len(others) == 0
	for _, id := range others {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		reply, err := h.deps.Ask(ctx, id, time.Now().Add(-utilization.Kept))
		cancel()
		if err != nil {
			h.deps.Log.Debug("usage history not received", "master", id, "error", err)
			continue
		}
		answered = true
		h.add(time.Now(), samplesFromProto(reply), true)
	}
	return answered
}

// add takes samples of minutes that have none, and removes old ones.
func (h *History) add(now time.Time, samples []utilization.Sample, write bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	newest := minuteOf(now.UnixMilli())
	oldest := newest - int64(slots) + 1
	var added []utilization.Sample
	for _, s := range samples {
		m := minuteOf(s.At)
		if _, known := h.samples[m]; known || m < oldest || m > newest {
			continue
		}
		h.samples[m] = s
		added = append(added, s)
	}
	list := make(utilization.History, 0, len(h.samples))
	for m, s := range h.samples {
		if m < oldest || m > newest { // newest: the clock was set back
			delete(h.samples, m)
			continue
		}
		if s.Queues != nil && m < newest-detailedMinutes && m%coarseMinutes != 0 {
			s.Queues = nil
			h.samples[m] = s
		}
		list = append(list, s)
	}
	slices.SortFunc(list, func(a, b utilization.Sample) int { return int(a.At - b.At) })
	h.list = list
	if write && h.file != nil && len(added) > 0 {
		h.written(h.write(added))
	}
}

// write stores new samples.
func (h *History) write(added []utilization.Sample) error {
	for _, s := range added {
		if err := h.file.write(s); err != nil {
			return err
		}
	}
	if h.queues == nil {
		return nil
	}
	return h.queues.write(added, h.list)
}

// written logs the first failure of several.
func (h *History) written(err error) {
	if err != nil && !h.failing {
		h.deps.Log.Warn("usage history not written, it is in memory only", "file", h.deps.File, "error", err)
	}
	h.failing = err != nil
}
