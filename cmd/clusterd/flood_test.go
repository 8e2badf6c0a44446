package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"unsafe"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	chaoscluster "github.com/firesteel/firesteel/test/harness/cluster"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	rpcstatus "google.golang.org/grpc/status"
)

// TestMemoryOfAMasterUnderAFlood: a client that sends as much as a master accepts, over many
// connections, does not make it exceed its memory limit.
func TestMemoryOfAMasterUnderAFlood(t *testing.T) {
	t.Parallel()
	// This test's own binary takes several times the memory with -race.
	clusterd, err := chaoscluster.BuildProgram(t.Context(), t.TempDir(), "./cmd/clusterd")
	if err != nil {
		t.Fatal(err)
	}
	p := startCommand(t, clusterd, masterArgs("m1", "data")...)
	page := p.find(`pages=(http://\S+)`)
	p.find(`msg=leading.*(workers)=0`)
	var cluster struct{ Masters []struct{ RPC string } }
	if err := json.Unmarshal(get(t, page+"/v1/cluster"), &cluster); err != nil ||
		len(cluster.Masters) != 1 {
		t.Fatalf("the cluster: %+v, %v", cluster, err)
	}
	addr := cluster.Masters[0].RPC

	// Commands that are longer than any may be are refused by their length.
	client := clusterpb.NewQuorumClient(connect(t, addr, nil))
	_, err = client.Propose(t.Context(), &clusterpb.ProposeRequest{Command: make([]byte, 60<<20)})
	if rpcstatus.Code(err) != codes.ResourceExhausted || !strings.Contains(err.Error(), "larger than max") {
		t.Errorf("a command of 60 MB: %v", err)
	}
	// So are those that are no commands, and not all at once.
	const size = 16 << 20
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			_, err := client.Propose(t.Context(), &clusterpb.ProposeRequest{Command: make([]byte, size)})
			if code := rpcstatus.Code(err); code != codes.InvalidArgument && code != codes.Unavailable {
				t.Errorf("no command: %v", err)
			}
		})
	}
	all.Wait()
	// Others are kept for as long as they may take: half a gigabyte in all, of which each
	// connection leaves out the last bytes.
	var sent sync.WaitGroup
	for range 32 {
		sent.Add(1)
		done := sync.OnceFunc(sent.Done)
		client := clusterpb.NewQuorumClient(connect(t, addr, &stalling{left: size, done: done}))
		go func() {
			defer done() // the master may close the connection first
			_, _ = client.Propose(t.Context(), &clusterpb.ProposeRequest{Command: make([]byte, size)})
		}()
	}
	sent.Wait()
	if got := status(t, page); got != "ALIVE" {
		t.Errorf("status %s", got)
	}
	if peak := peakMemory(t, p.cmd.Process.Pid); peak > 400<<20 {
		t.Errorf("the master took %d MiB", peak>>20)
	} else {
		t.Logf("the master took %d MiB", peak>>20)
	}
	p.stop(syscall.SIGTERM)
}

// stalling says how much one connection sends; nil: everything.
type stalling struct {
	net.Conn
	left int
	done func() // called when that has been sent
}

func (s *stalling) Write(b []byte) (int, error) {
	n, err := s.Conn.Write(b[:min(len(b), s.left)])
	if s.left -= n; s.left == 0 {
		s.done()
	}
	return len(b), err
}

func connect(t *testing.T, addr string, s *stalling) *grpc.ClientConn {
	t.Helper()
	c, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(1<<30)),
		grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			if s == nil || err != nil {
				return conn, err
			}
			s.Conn = conn
			return s, nil
		}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// peakMemory returns the most resident memory that a process has had, in bytes.
func peakMemory(t *testing.T, pid int) int64 {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	kib, err := strconv.ParseInt(string(regexp.MustCompile(`VmHWM:\s*(\d+) kB`).FindSubmatch(text)[1]), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return kib << 10
}

// The test is not parallel: it measures the memory of this process.
func TestBallastTakesNoMemory(t *testing.T) {
	runtime.KeepAlive(bytes.Repeat([]byte{1}, 2*heapBallast)) // used pages, which the ballast gets
	runtime.GC()
	ballast := newBallast()
	resident := make([]byte, heapBallast/os.Getpagesize())
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&ballast[0])), heapBallast,
		uintptr(unsafe.Pointer(&resident[0])))
	if n := bytes.Count(resident, []byte{1}); errno != 0 || n > len(resident)/2 {
		t.Errorf("%d of %d pages are resident, %v", n, len(resident), errno)
	}
}
