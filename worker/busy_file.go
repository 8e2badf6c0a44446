package worker

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// busyInterval is the time between updates of Config.BusyFile.
const busyInterval = 500 * time.Millisecond

// mayHaveWork reports whether the worker has an executor, a command or a driver, or can still get one.
func (w *Worker) mayHaveWork() bool {
	connected := w.leader.connected()
	w.drain.mu.Lock()
	accepts := !w.drain.on || connected && w.drain.requests > w.drain.granted
	w.drain.mu.Unlock()
	return accepts || w.running() > 0
}

// startBusyFile maintains Config.BusyFile. The file exists from before the first session, so whoever
// drains the worker can wait for its deletion without a race.
func (w *Worker) startBusyFile() {
	if w.cfg.BusyFile == "" {
		return
	}
	busy := w.mayHaveWork()
	w.setBusyFile(busy)
	w.wg.Go(func() {
		for delay.For(w.ctx, busyInterval) {
			if now := w.mayHaveWork(); now != busy {
				busy = now
				w.setBusyFile(busy)
			}
		}
	})
}

func (w *Worker) setBusyFile(busy bool) {
	var err error
	if busy {
		err = os.WriteFile(w.cfg.BusyFile, nil, 0o644)
	} else if err = os.Remove(w.cfg.BusyFile); errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		w.log.Warn("busy file not updated", "error", err)
	}
}
