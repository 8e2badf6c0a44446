package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// A handover is measured by a stream of registrations: the figure is the longest wait for an
// answer, and the next leader must have every application that was accepted.
const (
	streams        = 4
	beforeHandover = 5  // the fewest registrations of each stream before the handover
	afterHandover  = 10 // and after it
	// streamPause is the time between two registrations of a stream, so that they wait for a leader
	// and not for the CPU.
	streamPause = 25 * time.Millisecond
	// registerRetry is the time between two attempts to register with a master.
	registerRetry = 5 * time.Millisecond
)

// accepted is a registration that a master accepted.
type accepted struct {
	id    string
	began time.Time
	took  time.Duration
	app   *client.App
}

// stream registers drivers one after the other and keeps them connected.
type stream struct {
	mu  sync.Mutex
	all []accepted
}

func (s *stream) run(ctx context.Context, masters []string, enough <-chan struct{}) error {
	for {
		select {
		case <-enough:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		default:
		}
		app, err := client.NewApp(client.AppConfig{})
		if err != nil {
			return err
		}
		began := time.Now()
		id, at, err := app.Register(ctx, "handover", masters, registerRetry)
		if err != nil {
			return errors.Join(err, app.Close())
		}
		s.mu.Lock()
		s.all = append(s.all, accepted{id, began, at.Sub(began), app})
		s.mu.Unlock()
		select {
		case <-enough:
		case <-time.After(streamPause):
		}
	}
}

func (s *stream) since(at time.Time) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, a := range s.all {
		if a.began.After(at) {
			n++
		}
	}
	return n
}

func (s *stream) taken() []accepted {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

// handovers is the outcome of all rounds.
type handovers struct {
	longest  Samples // of each round
	accepted int
	lost     int
}

func handoverRow(ctx context.Context, b *Bench) ([]Line, error) {
	var h handovers
	err := b.withCluster(ctx, cluster.Config{}, func(c *cluster.Cluster) error {
		progress := b.progress(b.Kills)
		for i := range b.Kills {
			if err := h.round(ctx, c); err != nil {
				return fmt.Errorf("round %d: %w", i+1, err)
			}
			progress(i + 1)
		}
		return nil
	})
	lost := Line{
		Subject: "accepted, but unknown to the next leader", Goal: "0", Runs: h.accepted,
		Rating: rating(h.lost == 0 && h.accepted > 0),
		Figure: fmt.Sprintf("%d of %d registrations", h.lost, h.accepted),
		Values: map[string]float64{"lost": float64(h.lost), "accepted": float64(h.accepted)},
	}
	return []Line{h.longest.Line(ours+", the longest wait of a round", handoverBounds), lost}, err
}

func (h *handovers) round(ctx context.Context, c *cluster.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	v, err := c.WaitWhole(ctx)
	if err != nil {
		return err
	}
	// The leader of the previous round has just restarted, and may still be applying its log.
	if err := c.WaitSameState(ctx); err != nil {
		return err
	}
	var masters []string
	for _, m := range c.Masters {
		masters = append(masters, m.Spark())
	}
	began, all, err := handOver(ctx, v.Master, masters)
	defer func() {
		for _, a := range all {
			_ = a.app.Unregister() // it has been counted
			a.app.Close()
		}
	}()
	if err != nil {
		return err
	}
	var longest time.Duration
	for _, a := range all {
		if a.began.Add(a.took).After(began) { // it had no answer yet at the begin of the handover, or came later
			longest = max(longest, a.took)
		}
	}
	h.longest = append(h.longest, longest)
	lost, err := missing(ctx, c, v.Term+1, all)
	h.accepted, h.lost = h.accepted+len(all), h.lost+lost
	if err != nil {
		return err
	}
	return v.Master.Start()
}

// handOver stops the leader during a stream of registrations, and returns when that began and what
// was accepted.
func handOver(ctx context.Context, leader *cluster.Master, masters []string) (began time.Time, all []accepted,
	err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var s stream
	enough := make(chan struct{})
	errs := make(chan error, streams)
	for range streams {
		go func() { errs <- s.run(ctx, masters, enough) }()
	}
	zero := time.Time{}
	err = client.Poll(ctx, "registrations before the handover", atLeast(&s, zero, streams*beforeHandover))
	began = time.Now()
	if err == nil {
		err = leader.Term(ctx)
	}
	if err == nil {
		err = client.Poll(ctx, "registrations after the handover", atLeast(&s, time.Now(), streams*afterHandover))
	}
	close(enough)
	if err != nil {
		cancel()
	}
	for range streams {
		if e := <-errs; err == nil {
			err = e
		}
	}
	return began, s.taken(), err
}

func atLeast(s *stream, since time.Time, n int) func(context.Context) error {
	return func(context.Context) error {
		if got := s.since(since); got < n {
			return fmt.Errorf("%d of %d", got, n)
		}
		return nil
	}
}

// missing returns how many accepted registrations the leader of a later term does not have.
func missing(ctx context.Context, c *cluster.Cluster, term uint64, all []accepted) (int, error) {
	next, err := c.WaitLeader(ctx, term)
	if err != nil {
		return 0, err
	}
	b, err := client.ReadMaster(ctx, next.Master.Web())
	if err != nil {
		return 0, err
	}
	lost := 0
	for _, a := range all {
		_, active := b.Active(a.id)
		if _, done := b.Completed(a.id); !active && !done {
			lost++
		}
	}
	return lost, nil
}
