package historyserver

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/web/proxy"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// world stands for the servers and the store, in virtual time. Real History Servers run in test/e2e.
type world struct {
	*History
	startup time.Duration
	reply   string              // to a command that loads a log; "": the connection is closed
	end     *servers.EndedError // of the server

	mu       sync.Mutex
	starts   int
	commands []string
	labels   map[string]string // of the stored log; nil: there is none
}

const storedLog = "zipped"

func newWorld(t *testing.T) *world {
	w := &world{reply: "ok"}
	m := fsmtest.New(t)
	w.History = New(t.Context(), Deps{Log: slog.New(slog.DiscardHandler), State: m.State, Servers: w, Store: w})
	t.Cleanup(w.Wait)
	return w
}

func (w *world) Ensure(context.Context, servers.Spec) (servers.Server, error) {
	time.Sleep(w.startup)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.starts++
	return servers.Server{ID: "driver-9", Token: "token", Ready: true}, nil
}

func (w *world) Find(fsm.ServerKey) (servers.Server, bool) {
	return servers.Server{ID: "driver-9"}, true
}

func (w *world) Pending(servers.Server) string { return "" }

func (w *world) Ended(context.Context, servers.Server) error {
	if w.end == nil {
		return context.DeadlineExceeded
	}
	return w.end
}

func (w *world) Dial(context.Context, servers.Server) (net.Conn, error) {
	master, server := net.Pipe()
	go func() {
		defer server.Close()
		in := bufio.NewReader(server)
		line, _ := in.ReadString('\n')
		if words := strings.Fields(line); words[1] == "put" {
			size, _ := strconv.ParseInt(words[5], 10, 64)
			body, _ := io.ReadAll(io.LimitReader(in, size))
			line += string(body)
		}
		w.mu.Lock()
		w.commands = append(w.commands, line)
		w.mu.Unlock()
		if w.reply != "" {
			_, _ = io.WriteString(server, w.reply+"\n")
		}
	}()
	return master, nil
}

func (w *world) EventLog(_ context.Context, name string) (*clusterpb.StoredFile, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return &clusterpb.StoredFile{Name: name, Size: int64(len(storedLog)), Labels: w.labels},
		w.labels != nil && name == "driver-1/app-1"
}

func (w *world) ReadEventLog(_ context.Context, _ string, to io.Writer) error {
	_, err := io.WriteString(to, storedLog)
	return err
}

func (w *world) open(a *fsm.App, wait time.Duration) error {
	ctx, cancel := context.WithTimeout(w.ctx, wait)
	defer cancel()
	_, err := w.Open(ctx, a)
	return err
}

const workerDir = "file:/work/driver-1/" + eventlog.WorkerDir

func justEnded(dir, driver string) *fsm.App {
	return &fsm.App{Seq: 7, ID: "app-1", Owner: "ana", DriverID: driver, EventLogDir: dir,
		Ended: time.Now().UnixMilli()}
}

func TestRequestsShareOneAttempt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, a := newWorld(t), justEnded(workerDir, "driver-1")
		w.startup = 20 * time.Second
		if err := w.open(a, time.Second); !errors.Is(err, proxy.Preparing(stepFind)) {
			t.Errorf("before the upload: %v", err)
		}
		w.mu.Lock()
		w.labels = map[string]string{eventlog.OwnerLabel: "ana"}
		w.mu.Unlock()
		if err := w.open(a, time.Second); !errors.Is(err, proxy.Preparing(stepStart)) {
			t.Errorf("during the start: %v", err)
		}
		err := errors.Join(w.open(a, time.Minute), w.open(a, time.Second))
		if want := "token put 7-0 app-1 app-1 6\n" + storedLog; err != nil || strings.Join(w.commands, "") != want {
			t.Errorf("sent %q, want %q: %v", w.commands, want, err)
		}
	})
}

func TestFailuresAreExplained(t *testing.T) {
	t.Parallel()
	crash := &servers.EndedError{ID: "driver-9", State: fsm.DriverFailed, Reason: "exit code 3", LogTail: "private"}
	for _, c := range []struct {
		name, dir, driver, owner, reply string
		end                             *servers.EndedError
		noLog                           bool
		starts                          int
		want                            string
	}{
		{name: "client mode", noLog: true, want: "spark.firesteel.eventLog.dir"},
		{name: "disabled", driver: "driver-1", noLog: true, want: "spark.eventLog.enabled=false"},
		{name: "evicted", dir: workerDir, driver: "driver-1", noLog: true, want: "spark.firesteel.eventLog.maxSize"},
		{name: "of another owner", dir: workerDir, driver: "driver-1", owner: "bob", noLog: true, want: "do not have"},
		{name: "claimed by a client", dir: workerDir, owner: "ana", noLog: true, want: "do not have"},
		{name: "deleted", dir: "s3a://key:private@b/", reply: "missing", noLog: true, starts: 1,
			want: "s3a://key:xxxxx@b/"},
		{name: "unreadable", dir: "hdfs:/e", reply: "error Permission denied", starts: 1, want: "hdfs:/e: Permission"},
		{name: "out of memory", dir: "hdfs:/e", end: crash, starts: 1, want: "spark.firesteel.history.memory"},
		{name: "idle", dir: "hdfs:/e", end: &servers.EndedError{State: fsm.DriverFinished, Reason: "it was idle"},
			starts: 2, want: "it was idle"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, a := newWorld(t), justEnded(c.dir, c.driver)
			if w.reply, w.end = c.reply, c.end; c.owner != "" {
				w.labels = map[string]string{eventlog.OwnerLabel: c.owner}
			}
			_ = w.open(a, time.Hour)
			err := w.open(a, time.Second) // starts nothing
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "private") ||
				errors.As(err, new(proxy.NoEventLog)) != c.noLog || w.starts != c.starts {
				t.Errorf("%s: %d starts, %T %[3]v", c.name, w.starts, err)
			}
		})
	}
}

func TestFailedAttemptIsRepeatedLater(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, a := newWorld(t), justEnded("hdfs:/e", "")
		w.reply = "error safe mode"
		if w.open(a, time.Minute) == nil {
			t.Fatal("no error")
		}
		time.Sleep(resultLifetime + time.Second)
		w.reply = "ok"
		if err := w.open(a, time.Minute); err != nil {
			t.Error(err)
		}
	})
}

func FuzzReadReply(f *testing.F) {
	f.Add("ok\nHTTP/1.1")
	f.Add("error " + strings.Repeat("x", 2*maxReply))
	f.Fuzz(func(t *testing.T, text string) {
		r := strings.NewReader(text)
		err := readReply(r)
		if read := len(text) - r.Len(); (err == nil) != strings.HasPrefix(text, "ok\n") || err == nil && read != 3 ||
			read > maxReply+1 {
			t.Errorf("read %d bytes: %v", read, err)
		}
	})
}
