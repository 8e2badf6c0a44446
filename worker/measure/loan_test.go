package measure

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

func TestLoanIsAnonymousMemoryAboveTheThreshold(t *testing.T) {
	const size = 64 << 20
	mapResident := func(flags int) {
		b, err := syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE,
			flags|syscall.MAP_ANON|syscall.MAP_POPULATE)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Munmap(b) })
	}
	p := Process{PID: os.Getpid(), BorrowsAbove: 1}
	p.BorrowsAbove = borrowed(p) + size/2
	mapResident(syscall.MAP_SHARED) // counts like a mapped file
	if got := borrowed(p); got != 0 {
		t.Errorf("shared memory is a loan of %d bytes", got)
	}
	mapResident(syscall.MAP_PRIVATE)
	if got := borrowed(p); got < size/4 || got > size*3/4 {
		t.Errorf("the loan is %d bytes, want about %d", got, size/2)
	}
	if got := borrowed(Process{PID: p.PID}); got != 0 {
		t.Errorf("a fixed heap has a loan of %d bytes", got)
	}
}

func TestExplicitSizesAreNoLoanWithoutHeapCounters(t *testing.T) {
	t.Parallel()
	var p Process
	p.NonHeap.OffHeapMB, p.NonHeap.OverheadMB = 700, 200
	u := &clusterpb.ProcessUsage{BorrowedBytes: 1000 << 20}
	heapWatch{searches: maxSearches}.observe(p, tree{}, interval, u)
	if mb := u.GetBorrowedBytes() >> 20; mb != 100 {
		t.Errorf("a loan of %d MiB, want 100", mb)
	}
}

// grower takes 200 MiB outside its heap, and then 200 MiB of heap. It waits for a byte after each step.
const grower = `public class Grower {
  static Object direct, heap;
  public static void main(String[] args) throws Exception {
    direct = java.nio.ByteBuffer.allocateDirect(200 << 20);
    System.out.println();
    System.in.read();
    heap = new byte[200 << 20];
    System.out.println();
    System.in.read();
  }
}`

func TestOffHeapMemoryIsNoLoan(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	source := filepath.Join(t.TempDir(), "Grower.java")
	if err := os.WriteFile(source, []byte(grower), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(testtool.Path(t, "java"), "-XX:+UseG1GC", "-Xms128m", "-Xmx512m", "-XX:GCTimeRatio=1",
		"-XX:TieredStopAtLevel=1", source)
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = in.Close(), cmd.Wait() }()
	p := Process{PID: cmd.Process.Pid, BorrowsAbove: 192 << 20, HeapBorrowsAbove: 160 << 20}
	lines := bufio.NewReader(out)
	for _, want := range []struct{ least, most int64 }{{0, 0}, {40, 352}} {
		if _, err := lines.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
		excess := borrowed(p)
		u := &clusterpb.ProcessUsage{BorrowedBytes: excess}
		heapWatch{}.observe(p, tree{}, interval, u)
		if mb := u.GetBorrowedBytes() >> 20; excess == 0 || mb < want.least || mb > want.most {
			t.Errorf("a loan of %d MiB with an excess of %d MiB, want %+v", mb, excess>>20, want)
		}
		if _, err := in.Write([]byte{0}); err != nil {
			t.Fatal(err)
		}
	}
}
