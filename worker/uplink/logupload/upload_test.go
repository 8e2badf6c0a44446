package logupload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/master/logs/logstore"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/logs"
)

// cluster is a worker with one executor, and masters that keep its logs.
type cluster struct {
	*testing.T
	uploader *Uploader
	work     string
	ended    atomic.Bool
	unknown  atomic.Bool                 // the masters know nothing of the executor
	masters  map[string]*logstore.Server // by address; nil: does not answer
	sent     []int                       // bytes of text of each request
}

func newCluster(t *testing.T, masters ...string) *cluster {
	t.Helper()
	c := &cluster{T: t, work: t.TempDir(), masters: map[string]*logstore.Server{}}
	var list []*clusterpb.MasterAddress
	for _, id := range masters {
		c.masters[id+":7078"] = c.master(t.TempDir())
		list = append(list, &clusterpb.MasterAddress{Id: id, Rpc: id + ":7078"})
	}
	if err := os.MkdirAll(filepath.Join(c.work, "app-1/0"), 0o755); err != nil {
		t.Fatal(err)
	}
	root, err := os.OpenRoot(c.work)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	c.uploader = New(Config{
		Log: slog.New(slog.DiscardHandler), WorkerID: "w1", Logs: logs.Dir{Root: root},
		Sources: func() []Source {
			return []Source{{Name: &clusterpb.LogName{AppId: "app-1"}, Dir: "app-1/0", Ended: c.ended.Load()}}
		},
		Masters: func() []*clusterpb.MasterAddress { return list },
		Send: func(ctx context.Context, addr string, r *clusterpb.KeepLogsRequest) (*clusterpb.KeepLogsReply, error) {
			if c.masters[addr] == nil {
				return nil, errors.New("no answer")
			}
			bytes := 0
			for _, p := range r.GetLogs() {
				bytes += len(p.GetText())
			}
			c.sent = append(c.sent, bytes)
			return c.masters[addr].KeepLogs(ctx, r)
		},
	})
	return c
}

func (c *cluster) master(dir string) *logstore.Server {
	c.Helper()
	store, err := logstore.Open(logstore.Config{Dir: dir, Log: slog.New(slog.DiscardHandler), MaxBytes: 1 << 30})
	if err != nil {
		c.Fatal(err)
	}
	return logstore.New(logstore.Deps{Log: slog.New(slog.DiscardHandler), Store: store,
		Ran: func(worker string, n *clusterpb.LogName) bool {
			return worker == "w1" && n.GetAppId() == "app-1" && !c.unknown.Load()
		}})
}

func (c *cluster) write(text string) {
	c.Helper()
	f, err := os.OpenFile(filepath.Join(c.work, "app-1/0/stderr"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err == nil {
		_, err = f.WriteString(text)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		c.Fatal(err)
	}
}

// kept checks the end that a master has; want is the whole log, "" for nothing.
func (c *cluster) kept(id, want string) {
	c.Helper()
	k, err := c.masters[id+":7078"].ReadKeptLog(c.Context(), &clusterpb.ReadKeptLogRequest{
		Name: &clusterpb.LogName{AppId: "app-1", LogType: "stderr"}})
	if want == "" {
		if err == nil {
			c.Errorf("%s has %d bytes", id, len(k.GetText()))
		}
		return
	}
	end := k.GetStart() + int64(len(k.GetText()))
	if err != nil || end != int64(len(want)) || !strings.HasSuffix(want, string(k.GetText())) ||
		len(k.GetText()) < min(len(want), maxEnd) {
		c.Errorf("%s has %d bytes up to %d of %d, %v", id, len(k.GetText()), end, len(want), err)
	}
}

// Two masters get what is new. One that fails is replaced by another, and gets all that it lacks
// when it is back; so does one that has lost its disk.
func TestUpload(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "m1", "m2", "m3")
	u := func() { c.uploader.upload(t.Context(), false) }
	u()
	if len(c.sent) != 0 {
		t.Errorf("sent %v without a log", c.sent)
	}
	text := "began\n"
	c.write(text)
	u()
	u()
	c.kept("m1", text)
	c.kept("m2", text)
	c.kept("m3", "")
	more := strings.Repeat("a line\n", 1000)
	c.write(more)
	text += more
	u()
	if want := []int{6, 6, len(more), len(more)}; !slices.Equal(c.sent, want) {
		t.Errorf("sent %v bytes, want %v", c.sent, want)
	}

	m1 := c.masters["m1:7078"]
	c.masters["m1:7078"] = nil
	c.write(more)
	text += more
	u()
	c.kept("m2", text)
	c.kept("m3", text)
	c.masters["m1:7078"] = m1
	u()
	c.kept("m1", text)
	c.masters["m2:7078"] = c.master(t.TempDir())
	c.write("last\n")
	text += "last\n"
	u()
	c.kept("m1", text)
	c.kept("m2", text)

	c.sent = nil
	long := strings.Repeat("0123456789", 100_000)
	c.write(long)
	text += long
	u()
	c.kept("m1", text)
	if want := []int{maxEnd, maxEnd}; !slices.Equal(c.sent, want) {
		t.Errorf("sent %v bytes of a long log, want %v", c.sent, want)
	}

	c.write("exit\n")
	text += "exit\n"
	c.ended.Store(true)
	c.uploader.Flush(t.Context())
	c.kept("m1", text)
	c.kept("m2", text)
	c.sent = nil
	c.write("late") // no process of this executor is left
	u()
	if len(c.sent) != 0 {
		t.Errorf("sent %v after the end", c.sent)
	}
}

// Changes are sent within 10 s, those of a process that has ended at once.
func TestRun(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "m1", "m2")
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		c.write("running\n")
		go c.uploader.Run(ctx)
		time.Sleep(interval)
		synctest.Wait()
		c.kept("m1", "running\n")
		c.write("failed\n")
		c.ended.Store(true)
		c.uploader.Ended()
		synctest.Wait()
		c.kept("m1", "running\nfailed\n")
		c.kept("m2", "running\nfailed\n")
		stop()
		synctest.Wait()
	})
}

// A master refuses what it does not know: an executor that has just begun, and one that the cluster
// has forgotten. The first is sent again soon, the second more and more seldom.
func TestRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "m1")
		c.unknown.Store(true)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		c.write("failed\n")
		c.ended.Store(true)
		go c.uploader.Run(ctx)
		time.Sleep(interval)
		synctest.Wait()
		c.unknown.Store(false)
		time.Sleep(interval)
		synctest.Wait()
		c.kept("m1", "failed\n")

		stop()
		synctest.Wait()
		c.masters["m1:7078"], c.sent = c.master(t.TempDir()), nil
		c.uploader.sent = map[string]map[logKey]position{}
		c.unknown.Store(true)
		ctx, stop = context.WithCancel(t.Context())
		defer stop()
		go c.uploader.Run(ctx)
		time.Sleep(24 * time.Hour)
		synctest.Wait()
		if n := len(c.sent); n < 10 || n > 40 {
			t.Errorf("a forgotten log was sent %d times in a day", n)
		}
		stop()
		synctest.Wait()
	})
}

// A worker that stops does not wait for masters that do not answer.
func TestFlushEndsInTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "m1", "m2", "m3")
		c.write("running\n")
		c.uploader.cfg.Send = func(ctx context.Context, _ string, _ *clusterpb.KeepLogsRequest) (
			*clusterpb.KeepLogsReply, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go c.uploader.upload(ctx, false)
		synctest.Wait()
		begin := time.Now()
		const limit = time.Second
		flush, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		c.uploader.Flush(flush)
		if took := time.Since(begin); took > limit {
			t.Errorf("took %s", took)
		}
		stop()
		synctest.Wait()
	})
}

// Workers share the masters, and prefer those on other machines.
func TestOrder(t *testing.T) {
	t.Parallel()
	list := []*clusterpb.MasterAddress{
		{Id: "m1", Rpc: "a:1"},
		{Id: "m2", Rpc: "b:1"},
		{Id: "m3", Rpc: "c:1"},
		{Id: "m4"},
	}
	first := map[string]int{}
	for i := range 300 {
		got := Order(list, fmt.Sprint("worker-", i), "a")
		if len(got) != 3 || got[2].GetId() != "m1" {
			t.Fatalf("got %v", got)
		}
		first[got[0].GetId()]++
	}
	if first["m2"] < 100 || first["m3"] < 100 {
		t.Errorf("first are %v", first)
	}
}
