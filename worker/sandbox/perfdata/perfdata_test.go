package perfdata

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestPerfDataMustBeASmallRegularFile(t *testing.T) {
	t.Parallel()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{
		os.WriteFile(dir+"/file", []byte("data"), 0o600),
		os.WriteFile(dir+"/large", make([]byte, maxPerfData+1), 0o600),
		os.Symlink("file", dir+"/link"), os.Symlink(".", dir+"/linked"), syscall.Mkfifo(dir+"/pipe", 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if got := Read(os.Getpid(), dir+"/file"); string(got) != "data" {
		t.Errorf("read %q", got)
	}
	rejected := []string{"large", "link", "linked/file", "pipe", "missing", "."}
	if os.Chown(dir+"/file", os.Getuid()+1, -1) == nil {
		rejected = append(rejected, "file")
	}
	for _, name := range rejected {
		if got := Read(os.Getpid(), dir+"/"+name); got != nil {
			t.Errorf("%s: read %d bytes", name, len(got))
		}
	}
}

// perfData returns a file in which each heap counter has a value.
func perfData(value uint64) []byte {
	order := binary.NativeEndian
	data := append(make([]byte, 0, 32), "\xca\xfe\xc0\xc0\x01\x02"...)[:32]
	order.PutUint32(data[24:], 32)
	for _, name := range []string{"generation.0.space.1.used", "generation.0.space.2.used",
		"generation.1.space.0.used", "collector.0.invocations", "generation.0.capacity", "generation.1.capacity"} {
		entry := make([]byte, 72)
		order.PutUint32(entry, 72)
		order.PutUint32(entry[4:], 20)
		order.PutUint32(entry[16:], 64)
		order.PutUint64(entry[64:], value)
		entry[12] = 'J'
		copy(entry[20:], "sun.gc."+name)
		data = append(data, entry...)
	}
	return data
}

func FuzzPerfData(f *testing.F) {
	if got := HeapAfterCollection(perfData(5)); got != 15 {
		f.Fatalf("the seed has a heap of %d bytes", got)
	}
	f.Add(perfData(5))
	f.Add(perfData(1 << 62))
	f.Add(perfData(5)[:100])
	f.Add(append(perfData(5)[:32], make([]byte, 1e6)...))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got := HeapAfterCollection(data); got < 0 || got >= 3<<50 {
			t.Errorf("a heap of %d bytes", got)
		}
		if got := CommittedHeap(data); got < 0 || got >= 2<<50 {
			t.Errorf("a committed heap of %d bytes", got)
		}
	})
}
