package telemetry

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// testCluster is what a History asks for.
type testCluster struct {
	leaderless atomic.Bool
	others     map[string]*History
}

func (c *testCluster) deps(file string, log *strings.Builder) HistoryDeps {
	d := HistoryDeps{
		File: file, Log: slog.New(slog.DiscardHandler),
		Sample: func(_ context.Context, at time.Time) (utilization.Sample, bool) {
			return utilization.Sample{
					At:      at.UnixMilli(),
					Workers: 3,
					Cores:   12,
					Used:    &utilization.Amount{Cores: 1.5, MemoryBytes: 7},
				},
				!c.leaderless.Load()
		},
		OtherMasters: func() []string {
			var ids []string
			for id := range c.others {
				ids = append(ids, id)
			}
			return ids
		},
		Ask: func(ctx context.Context, id string, since time.Time) (*clusterpb.GetHistoryReply, error) {
			if c.others[id] == nil {
				return nil, errors.New("no answer")
			}
			r := NewReader(Deps{History: c.others[id]})
			return r.GetHistory(ctx, &clusterpb.GetHistoryRequest{SinceMs: since.UnixMilli()})
		},
	}
	if log != nil {
		d.Log = slog.New(slog.NewTextHandler(log, nil))
	}
	return d
}

// run runs a History for a while, as a master's process would.
func run(d HistoryDeps, times ...func()) *History {
	h := OpenHistory(d)
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.Run(ctx)
	}()
	for _, f := range times {
		f()
	}
	stop()
	<-done
	return h
}

func minutes(n int) func() { return func() { time.Sleep(time.Duration(n) * time.Minute) } }

// A sample a minute, none while no master leads, and all of it again after a restart. Samples that this
// master has missed come from another one.
func TestHistory(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "history")
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{}
		start := time.Now()
		time.Sleep(30 * time.Second) // what follows is between two samples
		h := run(c.deps(file, nil), minutes(3), func() { c.leaderless.Store(true) }, minutes(5),
			func() { c.leaderless.Store(false) }, minutes(2))
		want := []int{1, 2, 3, 9, 10}
		if got := since(start, h); !slices.Equal(got, want) {
			t.Fatalf("samples at minutes %v, want %v", got, want)
		}
		if s := h.Samples()[4]; s.Used == nil || *s.Used != (utilization.Amount{Cores: 1.5, MemoryBytes: 7}) ||
			s.Cores != 12 {
			t.Errorf("got %+v", s)
		}
		again := OpenHistory(c.deps(file, nil))
		if got := since(start, again); !slices.Equal(got, want) || *again.Samples()[0].Used != *h.Samples()[0].Used {
			t.Fatalf("after a restart there are samples at minutes %v, want %v", got, want)
		}
		other := run(c.deps("", nil), minutes(4)) // while this master does not run
		c.others = map[string]*History{"m2": other, "m3": nil}
		h = run(c.deps(file, nil), minutes(1))
		if got, want := since(start, h), append(want, 11, 12, 13, 14, 15); !slices.Equal(got, want) {
			t.Errorf("samples at minutes %v, want %v", got, want)
		}
		if got, want := since(start, OpenHistory(c.deps(file, nil))), since(start, h); !slices.Equal(got, want) {
			t.Errorf("what came from another master is not in the file: %v", got)
		}
	})
}

// since returns the minutes of the samples.
func since(start time.Time, h *History) (out []int) {
	for _, s := range h.Samples() {
		out = append(out, int(time.UnixMilli(s.At).Sub(start)/time.Minute))
	}
	return out
}

// After weeks the file has as many samples as after the first.
func TestHistoryIsBounded(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "history")
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	h := OpenHistory((&testCluster{}).deps(file, nil))
	const days, daily = 20, 24 * 60
	for day := range days {
		var samples []utilization.Sample
		for i := range daily {
			at := now.Add(time.Duration(day*daily+i) * time.Minute)
			samples = append(samples, utilization.Sample{At: at.UnixMilli()})
		}
		h.add(now.Add(time.Duration((day+1)*daily)*time.Minute), samples, true)
	}
	info, err := os.Stat(file)
	if err != nil || info.Size() > int64(1+slots)*recordSize {
		t.Errorf("the file has %d bytes, %v", info.Size(), err)
	}
	_, samples, err := openHistory(file)
	if err != nil || len(samples) != slots || len(h.Samples()) > slots || len(h.Samples()) < slots-1 {
		t.Errorf("%d samples in the file, %d in memory, want %d; %v", len(samples), len(h.Samples()), slots, err)
	}
}

// A damaged file is put aside, its whole samples are kept, and a warning names both.
func TestDamagedHistory(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		damage func(text []byte) []byte
		left   int
	}{
		"one sample":  {func(b []byte) []byte { b[len(b)-5]++; return b }, 2},
		"cut":         {func(b []byte) []byte { return b[:len(b)-5] }, 2},
		"other file":  {func([]byte) []byte { return []byte("{}") }, 0},
		"much longer": {func(b []byte) []byte { return append(b, make([]byte, 2*slots*recordSize)...) }, 0},
	} {
		file := filepath.Join(t.TempDir(), "history")
		now := time.Now()
		h, _, _, err := openOrReplace(file)
		if err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			if err := h.write(utilization.Sample{At: now.Add(time.Duration(i) * time.Minute).UnixMilli()}); err != nil {
				t.Fatal(err)
			}
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		damaged := c.damage(text)
		if err := os.WriteFile(file, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		_, samples, damage, err := openOrReplace(file)
		aside, _ := os.ReadFile(file + ".damaged")
		if err != nil || !errors.Is(damage, errDamaged) || len(samples) != c.left || string(aside) != string(damaged) {
			t.Errorf(
				"%s: %d samples, damage %v, error %v; %d bytes put aside",
				name,
				len(samples),
				damage,
				err,
				len(aside),
			)
		}
		if _, samples, err := openHistory(file); err != nil || len(samples) != c.left {
			t.Errorf("%s: the new file has %d samples, %v", name, len(samples), err)
		}
	}
	file := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(file, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	log := &strings.Builder{}
	OpenHistory((&testCluster{}).deps(file, log))
	if text := log.String(); !strings.Contains(text, "damaged usage history renamed") ||
		!strings.Contains(text, file+".damaged") {
		t.Errorf("logged: %s", log)
	}
}

func FuzzHistory(f *testing.F) {
	whole := append(append([]byte{}, historyHeader...), make([]byte, recordSize-len(historyHeader))...)
	f.Add(append(whole, encodeSample(utilization.Sample{})...))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, text []byte) {
		samples, err := decodeHistory(text)
		if err == nil && len(samples) > slots {
			t.Errorf("%d samples", len(samples))
		}
	})
}
