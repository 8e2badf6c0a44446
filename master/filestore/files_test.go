package filestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/filestore"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// trio is three masters with one state, whose stores are connected by gRPC.
type trio struct {
	*testing.T
	*fsmtest.Machine
	servers   []*Server
	ports     []*grpc.Server
	addresses []string
	down      [3]atomic.Bool // the others cannot reach it
	// checked counts the files about which masters were asked over the network, and hung makes one time out.
	checked atomic.Int64
	hung    [3]atomic.Bool
}

func newTrio(t *testing.T, limits config.Files) *trio {
	c := &trio{T: t, Machine: fsmtest.New(t)}
	c.Do(&fsm.SetCluster{ID: "c", Format: fsm.NewestFormat()}, nil)
	pool := rpc.NewPool()
	t.Cleanup(pool.Close)
	ids := []string{"m0", "m1", "m2"}
	var listeners []net.Listener
	var voters []raftnode.Server
	for _, id := range ids {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		c.must(err)
		listeners, c.addresses = append(listeners, ln), append(c.addresses, ln.Addr().String())
		voters = append(voters, raftnode.Server{ID: id, Voter: true})
	}
	dir, err := os.MkdirTemp("", "stores") // not TempDir: the third copy of a write may outlast the test
	c.must(err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	for i, id := range ids {
		deps := alone(t)
		deps.MasterID = id
		deps.Limits = limits
		deps.Dir = filepath.Join(dir, id)
		fsmtest.Override(&deps.Replica).OnState = c.State
		deps.Servers = func() []raftnode.Server { return slices.Clone(voters) }
		deps.OtherMasters = func() []string { return slices.Delete(slices.Clone(ids), i, i+1) }
		deps.Conn = func(id string) (*grpc.ClientConn, error) {
			if n := slices.Index(ids, id); !c.down[n].Load() {
				return pool.Conn(c.addresses[n])
			}
			return nil, errors.New("down")
		}
		s, port := New(deps), grpc.NewServer(grpc.WaitForHandlers(true), grpc.UnaryInterceptor(c.observeChecks(i)))
		clusterpb.RegisterJobsServer(port, s)
		go func() { _ = port.Serve(listeners[i]) }()
		t.Cleanup(port.Stop)
		c.servers, c.ports = append(c.servers, s), append(c.ports, port)
	}
	return c
}

func (c *trio) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *trio) expect(err error, code codes.Code, text string) {
	c.Helper()
	if status.Code(err) != code || err != nil && !strings.Contains(err.Error(), text) {
		c.Errorf("got %v, want %s with %q", err, code, text)
	}
}

func (c *trio) as(user string) context.Context {
	return history.WithOrigin(c.Context(), &history.Origin{User: user, Checked: true})
}

func (c *trio) client() filestore.Client {
	masters := client.New(client.Config{Addresses: c.addresses, Timeout: time.Minute})
	c.Cleanup(masters.Close)
	return filestore.Client{Masters: masters}
}

// content returns different bytes for each size.
func content(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size), byte(size >> 8), byte(size >> 16)}).Read(data)
	return data
}

func (c *trio) upload(user string, size int) (string, error) {
	f, err := c.servers[0].PutUpload(c.as(user), &clusterpb.StoredFile{Size: int64(size)},
		bytes.NewReader(content(size)))
	return f.GetSha256(), err
}

func (c *trio) submit(user string, digests ...string) string {
	c.Helper()
	uploads, err := c.servers[0].PinUploads(c.as(user), digests)
	c.must(err)
	var done fsm.DriverSubmittedResult
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-", Width: 4},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Uploads: uploads}}, &done)
	return done.DriverID
}

// sizesAfter returns the sizes of the complete files that a master has after its maintenance at a later time.
func (c *trio) sizesAfter(n int, later time.Duration) (sizes []int) {
	s := c.servers[n]
	s.maintainFiles(c.Context(), time.Now().Add(later))
	records, _ := s.files.list()
	for _, r := range records {
		if s.files.complete(r) {
			sizes = append(sizes, int(r.Size))
		}
	}
	slices.Sort(sizes)
	return sizes
}

func (c *trio) expectSizes(n int, later time.Duration, want ...int) {
	c.Helper()
	if got := c.sizesAfter(n, later); !slices.Equal(got, want) {
		c.Errorf("after %s master %d has files of %v bytes, want %v", later, n, got, want)
	}
}

// writerFunc calls a function before each write.
type writerFunc struct {
	io.Writer
	before func()
}

func (w writerFunc) Write(p []byte) (int, error) {
	w.before()
	return w.Writer.Write(p)
}

func TestTransfersSurviveTheLossOfAMaster(t *testing.T) {
	t.Parallel()
	c, data := newTrio(t, config.DefaultFiles), content(40*maxChunk+7)
	restarts := -1
	digest, err := c.client().Upload(t.Context(), bytes.NewReader(data), int64(len(data)), func(sent int64) {
		if sent == 0 {
			restarts++
		} else if sent == 2*maxChunk {
			c.ports[0].Stop()
		}
	})
	if err != nil || restarts == 0 {
		t.Fatalf("%d restarts: %v", restarts, err)
	}
	driver := c.submit("", digest)
	_, err = c.client().Upload(t.Context(), bytes.NewReader(data), int64(len(data)), func(int64) {
		t.Error("a stored file is sent again")
	})
	c.must(err)
	var read bytes.Buffer
	c.must(c.client().ReadUpload(t.Context(), driver, digest, writerFunc{&read, c.ports[1].Stop}))
	if !bytes.Equal(read.Bytes(), data) {
		t.Errorf("read %d other bytes", read.Len())
	}
}

func TestUploadNeedsAMajority(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	c.down[2].Store(true)
	digest, err := c.upload("ana", maxChunk+1)
	c.must(err)
	c.down[1].Store(true)
	_, err = c.upload("ana", 5)
	c.expect(err, codes.Unavailable, "majority")
	_, err = c.servers[0].PinUploads(c.as("ana"), []string{"unknown"})
	c.expect(err, codes.Unavailable, "majority")
	c.down[1].Store(false)
	_, err = c.servers[2].PinUploads(c.as("ana"), []string{digest}) // on the master that has missed it
	c.must(err)
}

func TestLookupDoesNotWaitForAHungMaster(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	hung, err := net.Listen("tcp", "127.0.0.1:0") // never accepts
	c.must(err)
	defer hung.Close()
	c.addresses[2] = hung.Addr().String()
	began := time.Now()
	_, err = c.servers[0].UseUpload(t.Context(), &clusterpb.ReadFileRequest{Name: "new"})
	if c.expect(err, codes.NotFound, "new"); time.Since(began) >= copyTimeout {
		t.Error("it has waited for the timeout")
	}
}

func TestMissingAndCorruptCopiesAreRepaired(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	c.down[2].Store(true)
	digest, err := c.upload("", 2*maxChunk)
	c.must(err)
	_, err = c.upload("", 0)
	c.must(err)
	c.down[2].Store(false)
	c.expectSizes(2, 0, 0, 2*maxChunk)

	r, _ := c.servers[0].files.find(fileKey{upload, "", digest})
	c.must(os.WriteFile(c.servers[0].store.path(r.Folder, storedfiles.ChunkFile(nil)), []byte("corrupt"), 0o600))
	c.down[1].Store(true)
	var read bytes.Buffer
	c.must(c.client().ReadUpload(t.Context(), c.submit("", digest), digest, &read))
	if !bytes.Equal(read.Bytes(), content(2*maxChunk)) {
		t.Error("the corrupt copy was read")
	}
	c.servers[0] = New(c.servers[0].deps) // restarted, and alone
	c.down[2].Store(true)
	c.expectSizes(0, 0, 0, 2*maxChunk)
}

func TestUploadsArePrivate(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	secret, err := c.upload("ana", 10)
	c.must(err)
	own, err := c.upload("bob", 11)
	c.must(err)
	_, err = c.servers[1].PinUploads(c.as("bob"), []string{own, secret})
	c.expect(err, codes.NotFound, "upload the file again")
	driver := c.submit("bob", own)
	c.expect(c.client().ReadUpload(t.Context(), driver, secret, io.Discard), codes.PermissionDenied, "not submitted")
	c.must(c.client().ReadUpload(t.Context(), driver, own, io.Discard))
	c.Do(&fsm.KillDriver{ID: driver, Retained: 10}, nil)
	c.expect(c.client().ReadUpload(t.Context(), driver, own, io.Discard), codes.PermissionDenied, "completed")
}

func TestInvalidUploadsLeaveNothing(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	c.down[2].Store(true) // so the others take part in every step
	for text, f := range map[string]*clusterpb.StoredFile{
		"begin with the size": nil, "must begin": {Size: -1}, "incomplete file": {Size: 2 * maxChunk},
		"size mismatch": {Size: maxChunk}, "checksum mismatch": {Size: maxChunk + 1, Sha256: "00"},
	} {
		_, err := c.servers[0].PutUpload(t.Context(), f, bytes.NewReader(content(maxChunk+1)))
		c.expect(err, codes.InvalidArgument, text)
	}
	for _, s := range c.servers {
		if left := s.files.folders(); len(left) > 0 {
			t.Errorf("%s has %v", s.deps.MasterID, left)
		}
	}
	// The receiving master has died, and could not discard these.
	s := c.servers[1]
	c.must(s.store.put(&clusterpb.ChunkCopy{Folder: string(upload) + "abandoned"}))
	for i, later := range []time.Duration{maxStall, abandonedAfter + time.Minute} {
		if s.maintainFiles(t.Context(), time.Now().Add(later)); len(s.files.folders()) != 1-i {
			t.Errorf("after %s: %v", later, s.files.folders())
		}
	}
}

func TestUploadsExpireUnlessADriverNeedsThem(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	digest, err := c.upload("ana", 1)
	c.must(err)
	_, err = c.upload("ana", 2)
	c.must(err)
	driver := c.submit("ana", digest)
	c.expectSizes(1, 23*time.Hour, 1, 2)
	c.expectSizes(1, 25*time.Hour, 1)
	c.Do(&fsm.KillDriver{ID: driver, Retained: 10}, nil)
	s := c.servers[1]
	fsmtest.Override(&s.deps.Replica).OnReadBarrier = func(context.Context) error { return errors.New("no leader") }
	c.expectSizes(1, 25*time.Hour, 1) // its state may lack a new driver
	fsmtest.Override(&s.deps.Replica).OnReadBarrier = c.servers[0].deps.ReadBarrier
	c.expectSizes(1, 25*time.Hour)
}

func TestUseRenewsAnUploadOnAMajority(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	c.down[2].Store(true)
	old := func(digest string, masters ...int) fileRecord {
		r := fileRecord{Folder: string(upload) + digest, Name: digest, Size: 1,
			UsedMS: time.Now().Add(-20 * time.Hour).UnixMilli()}
		for _, n := range masters {
			s := c.servers[n]
			c.must(errors.Join(s.store.put(&clusterpb.ChunkCopy{Folder: r.Folder}), s.files.put(r)))
		}
		return r
	}
	stale := old("a", 0, 1)
	c.submit("", "a")
	c.must(c.servers[1].files.remove(stale)) // a sweep that began before the submission
	if r, ok := c.servers[1].files.find(stale.key()); !ok || r.age(time.Now()) > time.Hour {
		t.Errorf("not renewed: %+v", r)
	}
	old("b", 0)
	_, err := c.servers[0].PinUploads(t.Context(), []string{"b"})
	c.expect(err, codes.NotFound, "upload the file again")
}

func TestUploadLimits(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	c := newTrio(t, config.Files{UploadBytes: 5 * mib, UploadQuota: 3 * mib, UploadRetention: time.Hour})
	for _, step := range []struct {
		user    string
		size    int
		refusal string
	}{
		{"ana", 3*mib + 1, "upload quota exceeded"}, {"ana", 2 * mib, ""}, {"ana", mib + 1, "upload quota exceeded"},
		{"ana", mib, ""}, {"ana", 0, config.KeyUploadsQuota}, {"bob", 2*mib + 1, "upload store is full"},
		{"bob", 2*mib - 1, ""},
	} {
		if _, err := c.upload(step.user, step.size); step.refusal == "" {
			c.must(err)
		} else {
			c.expect(err, codes.FailedPrecondition, step.refusal)
		}
	}
	x, later := c.servers[0].files, c.servers[0].policy(time.Now().Add(uploadGrace))
	c.must(x.reserve(fileRecord{Folder: "upload-1", Owner: "ana", Size: 3 * mib}, later))
	c.expect(x.reserve(fileRecord{Folder: "upload-2", Owner: "ana"}, later), codes.FailedPrecondition, "quota")
	c.expect(x.reserve(fileRecord{}, retentionPolicy{}), codes.FailedPrecondition, "disabled")
}

func TestHugeUploadIsRejectedUnread(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	_, err := c.client().Upload(t.Context(), nil, 5<<30, func(int64) {}) // reading it would panic
	c.expect(err, codes.FailedPrecondition, "more than the whole limit of 4")
}

func TestQuotaCoversUploadsToOtherMasters(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	c := newTrio(t, config.Files{UploadBytes: 9 * mib, UploadQuota: 3 * mib, UploadRetention: time.Hour})
	transfer, send := io.Pipe()
	defer transfer.Close()
	go func() {
		_, _ = send.Write([]byte{0}) // returns when the second master has admitted the transfer
		_, err := c.upload("ana", 2*mib)
		if err == nil {
			_, err = send.Write(content(2*mib - 1))
		}
		send.CloseWithError(err)
	}()
	_, err := c.servers[1].PutUpload(c.as("ana"), &clusterpb.StoredFile{Size: 2 * mib}, transfer)
	c.expect(err, codes.FailedPrecondition, "upload quota exceeded")
	c.expectSizes(1, 0, 2*mib)
}

// Whatever is stored: uploads in use stay, nothing else exceeds a limit, and a master that applies the rules to the
// result removes nothing more.
func TestRetentionPolicy(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		pinned := map[fileKey]bool{}
		p := retentionPolicy{now: now, pinned: func() map[fileKey]bool { return pinned },
			limits: config.Files{UploadBytes: 20 * minCharge, UploadQuota: 10 * minCharge,
				EventLogBytes: 15 * minCharge, UploadRetention: 2 * time.Hour}}
		var records []fileRecord
		for i := range 30 {
			r := fileRecord{Folder: fmt.Sprint(eventLog, i), Name: fmt.Sprint(i), Size: random.Int64N(4 * minCharge),
				UsedMS: now.UnixMilli() - random.Int64N(3*time.Hour.Milliseconds())}
			if i%3 > 0 {
				r.Folder, r.Owner = fmt.Sprint(upload, i), fmt.Sprint(random.IntN(3))
				pinned[r.key()] = random.IntN(8) == 0
			}
			records = append(records, r)
		}
		slices.SortFunc(records, newestFirst)
		kept, used := p.kept(records), map[string]int64{}
		for _, r := range kept {
			used[string(kindOf(r.Folder))] += r.charge()
			used[r.Owner] += r.charge()
		}
		var left []fileRecord
		logEvicted := false
		for _, r := range records {
			_, stays := kept[r.key()]
			wrong := !stays && p.inUse(r)
			if kindOf(r.Folder) == eventLog {
				wrong = stays && (logEvicted || used[string(eventLog)] > p.limits.EventLogBytes) ||
					!stays && !logEvicted && used[string(eventLog)]+r.charge() <= p.limits.EventLogBytes
				logEvicted = logEvicted || !stays
			} else if !p.inUse(r) {
				extra := map[bool]int64{false: r.charge()}[stays]
				wrong = stays != (r.age(now) < p.limits.UploadRetention &&
					used[r.Owner]+extra <= p.limits.UploadQuota && used[string(upload)]+extra <= p.limits.UploadBytes)
			}
			if wrong {
				t.Fatalf("seed %d: %+v stays: %v; used %v", seed, r, stays, used)
			}
			if stays {
				left = append(left, r)
			}
		}
		if again := p.kept(left); len(again) != len(kept) {
			t.Fatalf("seed %d: %d files, then %d", seed, len(kept), len(again))
		}
	}
}

func TestEventLogs(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.Files{EventLogBytes: 4 * minCharge})
	c.down[2].Store(true)
	put := func(name string, size int) error {
		time.Sleep(time.Millisecond) // the resolution of their order
		return c.client().PutEventLog(t.Context(), name, map[string]string{"run": name},
			bytes.NewReader(content(size)), int64(size))
	}
	c.expect(put("large", minCharge+1), codes.InvalidArgument, config.KeyEventLogMaxSize)
	c.expect(put("", 1), codes.InvalidArgument, "name")
	c.must(errors.Join(put("a", 1), put("b", 2), put("c", 3), put("d", 4), put("b", 5), put("e", 6)))
	var read bytes.Buffer
	c.must(c.servers[2].ReadEventLog(t.Context(), "b", &read))
	if f, ok := c.servers[2].EventLog(t.Context(), "b"); !ok || f.GetLabels()["run"] != "b" ||
		!bytes.Equal(read.Bytes(), content(5)) {
		t.Errorf("%v has %x", f, read.Bytes())
	}
	c.expectSizes(1, 0, 2, 3, 4, 5, 6) // the replaced one may have a reader
	for n := range c.servers {
		c.expectSizes(n, 2*replacedGrace, 3, 4, 5, 6)
	}
	c.expect(c.servers[0].ReadEventLog(t.Context(), "never", io.Discard), codes.NotFound, "never")
}

func TestFilesLeaveTheDiskToRaft(t *testing.T) {
	t.Parallel()
	c := newTrio(t, config.DefaultFiles)
	c.servers[0].store.minFree, c.servers[0].files.store.minFree = 1<<62, 1<<62
	_, err := c.upload("ana", 1)
	c.must(err) // on the other two
	c.expectSizes(0, 0)
	c.down[1].Store(true)
	for _, size := range []int{0, 2} {
		_, err = c.upload("ana", size)
		c.expect(err, codes.FailedPrecondition, "of its disk free")
	}
	if entries, _ := os.ReadDir(c.servers[0].store.dir); len(entries) > 0 {
		t.Errorf("the full disk has %v", entries)
	}
}

func TestFileRecordLayout(t *testing.T) {
	const released = `{"owner":"ana","name":"n","size":3,"sha256":"ab","usedMs":7,"labels":{"k":"v"}}`
	s := store{dir: t.TempDir()}
	layouttest.Write(t, filepath.Join(s.dir, "upload-A", "file.json"), released)
	x := openFileIndex(s)
	r, _ := x.find(fileKey{upload, "ana", "n"})
	r.Folder = "eventlog-B"
	if err := x.put(r); err != nil {
		t.Fatal(err)
	}
	if got := layouttest.Read(t, filepath.Join(s.dir, "eventlog-B", "file.json")); got != released {
		t.Errorf("written as %s", got)
	}
}
