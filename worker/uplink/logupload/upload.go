package logupload

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"google.golang.org/protobuf/proto"
)

const (
	interval = 10 * time.Second
	// copies is how many masters get the logs.
	copies = 2
	// maxEnd is how much of a log's end is sent at most, in bytes.
	maxEnd = 64 << 10
	// maxRequest is about how much is in one request. There is one at a time.
	maxRequest  = 512 << 10
	sendTimeout = 3 * time.Second
)

// Source is an executor or a run of a driver whose logs are sent.
type Source struct {
	Name  *clusterpb.LogName // without the log's type
	Dir   string             // below the work directory
	Ended bool               // its logs do not change any more
}

// Config of an Uploader.
type Config struct {
	Log      *slog.Logger
	WorkerID string
	Logs     logs.Dir
	// Sources returns all that runs, and what has ended lately.
	Sources func() []Source
	// Masters returns the masters in the order in which they are asked to keep logs, see Order.
	Masters func() []*clusterpb.MasterAddress
	Send    func(ctx context.Context, addr string, r *clusterpb.KeepLogsRequest) (*clusterpb.KeepLogsReply, error)
}

// Uploader sends logs until Run ends.
type Uploader struct {
	cfg  Config
	wake chan struct{} // capacity 1: something has ended
	busy chan struct{} // full while logs are sent; guards what follows

	sent    map[string]map[logKey]position // by the master's id
	failing bool                           // the last time no master took logs
}

// position is what a master has of a log.
type position struct {
	mark  logs.Mark
	final bool // it has all

	// After a refusal nothing is sent before retry. pause is the time from the refusal to it.
	retry time.Time
	pause time.Duration
}

// A master refuses the log of a process that it does not know yet, that the cluster has forgotten,
// or for which it has no room. The pause after a refusal doubles with each, up to lastRetry.
const (
	firstRetry = interval / 2
	lastRetry  = time.Hour
)

// refused returns the position after a refusal.
func (p position) refused() position {
	p.pause = delay.Backoff{First: firstRetry, Max: lastRetry}.After(p.pause)
	p.retry = time.Now().Add(p.pause)
	return p
}

// New returns an Uploader.
func New(cfg Config) *Uploader {
	return &Uploader{cfg: cfg, wake: make(chan struct{}, 1), busy: make(chan struct{}, 1),
		sent: map[string]map[logKey]position{}}
}

// Ended has the logs of ended processes sent now. A nil Uploader does nothing.
func (u *Uploader) Ended() {
	if u == nil {
		return
	}
	mailbox.Signal(u.wake)
}

// Run sends logs until ctx ends.
func (u *Uploader) Run(ctx context.Context) {
	// Workers that were started together do not send together.
	next := time.NewTimer(rand.N(interval))
	defer next.Stop()
	for {
		select {
		case <-next.C:
			u.upload(ctx, false)
			next.Reset(interval)
		case <-u.wake:
			u.upload(ctx, true)
		case <-ctx.Done():
			return
		}
	}
}

// Flush sends what has not been sent of ended processes. It is called when the worker stops.
func (u *Uploader) Flush(ctx context.Context) { u.upload(ctx, true) }

// upload sends all that has changed, or only that of ended processes.
func (u *Uploader) upload(ctx context.Context, endedOnly bool) {
	select {
	case u.busy <- struct{}{}:
		defer func() { <-u.busy }()
	case <-ctx.Done():
		return
	}
	sources := u.cfg.Sources()
	u.forget(sources)
	if endedOnly {
		sources = slices.DeleteFunc(sources, func(s Source) bool { return !s.Ended })
	}
	taken := 0
	var failed []error
	for _, m := range u.cfg.Masters() {
		if taken == copies {
			break
		}
		if err := u.uploadTo(ctx, m, sources); err != nil {
			failed = append(failed, err)
			continue
		}
		taken++
	}
	if ctx.Err() != nil || len(sources) == 0 {
		return
	}
	if taken == 0 && !u.failing {
		u.cfg.Log.Warn("logs not copied to masters, only this machine has them", "error", errors.Join(failed...))
	}
	u.failing = taken == 0
}

// forget drops the positions of logs that are not sent any more.
func (u *Uploader) forget(sources []Source) {
	known := map[logKey]bool{}
	for _, s := range sources {
		for _, n := range logNames(s) {
			known[keyOf(n)] = true
		}
	}
	for _, positions := range u.sent {
		for key := range positions {
			if !known[key] {
				delete(positions, key)
			}
		}
	}
}

func logNames(s Source) []*clusterpb.LogName {
	var out []*clusterpb.LogName
	for _, t := range []string{"stderr", "stdout"} {
		n := proto.CloneOf(s.Name)
		n.LogType = t
		out = append(out, n)
	}
	return out
}

// logKey identifies a log.
type logKey struct {
	app      string
	executor int32
	run      string
	logType  string
}

func keyOf(n *clusterpb.LogName) logKey {
	return logKey{n.GetAppId(), n.GetExecutorId(), n.GetRunId(), n.GetLogType()}
}

// piece is a part of a log that is being sent.
type piece struct {
	source Source
	name   *clusterpb.LogName
	next   position // if it is kept
	*clusterpb.LogPiece
}

// uploadTo sends to one master what it lacks.
func (u *Uploader) uploadTo(ctx context.Context, m *clusterpb.MasterAddress, sources []Source) error {
	positions := u.sent[m.GetId()]
	if positions == nil {
		positions = map[logKey]position{}
		u.sent[m.GetId()] = positions
	}
	var batch []piece
	size := 0
	for _, s := range sources {
		for _, name := range logNames(s) {
			p := u.read(s, name, positions)
			if p == nil {
				continue
			}
			batch, size = append(batch, *p), size+len(p.GetText())
			if size >= maxRequest {
				if err := u.send(ctx, m, batch, positions); err != nil {
					return err
				}
				batch, size = nil, 0
			}
		}
	}
	return u.send(ctx, m, batch, positions)
}

// read returns what a master lacks of a log, or nil if that is nothing.
func (u *Uploader) read(s Source, name *clusterpb.LogName, positions map[logKey]position) *piece {
	key := keyOf(name)
	at := positions[key]
	if at.final || time.Now().Before(at.retry) {
		return nil
	}
	r, continues, now, err := u.cfg.Logs.ReadChanges(s.Dir, name.GetLogType(), at.mark, maxEnd)
	if err != nil && !errors.Is(err, logs.ErrDir) { // ErrDir: it was not begun, or is removed already
		u.cfg.Log.Debug("log not read", "dir", s.Dir, "error", err)
		return nil
	}
	if r == nil {
		positions[key] = position{mark: now, final: s.Ended}
		return nil
	}
	return &piece{source: s, name: name, next: position{mark: now, final: s.Ended},
		LogPiece: &clusterpb.LogPiece{Name: name, Start: r.Start, Text: r.Text, Continues: continues}}
}

// send sends pieces. Those that do not continue what the master has are sent again with all of the
// end.
func (u *Uploader) send(ctx context.Context, m *clusterpb.MasterAddress, batch []piece,
	positions map[logKey]position) error {
	for len(batch) > 0 {
		r := &clusterpb.KeepLogsRequest{WorkerId: u.cfg.WorkerID}
		for _, p := range batch {
			r.Logs = append(r.Logs, p.LogPiece)
		}
		ctx, cancel := context.WithTimeout(ctx, sendTimeout)
		reply, err := u.cfg.Send(ctx, m.GetRpc(), r)
		cancel()
		if err != nil {
			return err
		}
		var again []piece
		for i, p := range batch[:min(len(batch), len(reply.GetResults()))] {
			key := keyOf(p.name)
			switch reply.GetResults()[i] {
			case clusterpb.KeepResult_KEEP_RESULT_KEPT:
				positions[key] = p.next
			case clusterpb.KeepResult_KEEP_RESULT_NOT_CONTINUED:
				delete(positions, key)
				if whole := u.read(p.source, p.name, positions); whole != nil && p.GetContinues() {
					again = append(again, *whole)
				}
			default:
				positions[key] = positions[key].refused()
			}
		}
		batch = again
	}
	return nil
}

// Order returns the masters whose gRPC address is known, in the order in which a worker prefers them
// for its logs: those on other machines first, and for each worker another one, so that the masters
// share the work.
func Order(masters []*clusterpb.MasterAddress, workerID, host string) []*clusterpb.MasterAddress {
	type candidate struct {
		*clusterpb.MasterAddress
		here int // 1 on the worker's own machine
		rank []byte
	}
	var all []candidate
	for _, m := range masters {
		if m.GetRpc() == "" {
			continue
		}
		sum := sha256.Sum256([]byte(workerID + "\x00" + m.GetId()))
		c := candidate{m, 0, sum[:]}
		if at, _, err := net.SplitHostPort(m.GetRpc()); err == nil && at == host {
			c.here = 1
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Or(a.here-b.here, bytes.Compare(a.rank, b.rank)) })
	out := make([]*clusterpb.MasterAddress, len(all))
	for i, c := range all {
		out[i] = c.MasterAddress
	}
	return out
}
