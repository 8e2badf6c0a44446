// Package perfdata reads the heap counters of a running JVM.
package perfdata

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"iter"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

// A HotSpot JVM publishes the counters that jstat shows in a memory-mapped file, unless it runs with
// -XX:-UsePerfData or -XX:+PerfDisableSharedMem. The process controls that file, so nothing in it is trusted.

const (
	maxPerfData = 256 << 10 // the default size is 32 or 64 KiB
	maxMaps     = 4 << 20   // of /proc/PID/maps
)

var perfDataMapping = regexp.MustCompile(` (/\S*/hsperfdata_[^/]+/[0-9]+)$`)

// Find returns the path of a JVM's perf data file, as the JVM sees it; "" if it has none.
func Find(pid int) string {
	var f *os.File
	account.Inspect(pid, func() { f, _ = os.Open("/proc/" + strconv.Itoa(pid) + "/maps") })
	if f == nil {
		return ""
	}
	defer f.Close()
	for lines := bufio.NewScanner(io.LimitReader(f, maxMaps)); lines.Scan(); {
		if bytes.Contains(lines.Bytes(), []byte("/hsperfdata_")) {
			if match := perfDataMapping.FindSubmatch(lines.Bytes()); match != nil {
				return string(match[1])
			}
		}
	}
	return ""
}

// Read reads a file in the mount namespace of a process, which may have a private /tmp. It follows no
// link, and returns nil for anything but a regular file of the process's own account.
func Read(pid int, path string) (data []byte) {
	account.Inspect(pid, func() { data = read(pid, path) })
	return data
}

func read(pid int, path string) []byte {
	const flags = unix.O_PATH | unix.O_CLOEXEC // opens no device or pipe
	proc := "/proc/" + strconv.Itoa(pid)
	fd, err := unix.Open(proc+"/root", flags, 0)
	if err != nil {
		return nil
	}
	for name := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		dir := fd
		fd, err = unix.Openat(dir, name, flags|unix.O_NOFOLLOW, 0)
		if _ = unix.Close(dir); err != nil {
			return nil
		}
	}
	defer unix.Close(fd)
	var process, file unix.Stat_t
	if unix.Stat(proc, &process) != nil || unix.Fstat(fd, &file) != nil || file.Mode&unix.S_IFMT != unix.S_IFREG ||
		file.Uid != process.Uid || file.Size > maxPerfData {
		return nil
	}
	// With O_NONBLOCK, a lease on the file cannot make the worker wait.
	f, err := os.OpenFile("/proc/self/fd/"+strconv.Itoa(fd), os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	data := make([]byte, file.Size)
	n, _ := io.ReadFull(f, data)
	return data[:n]
}

// HeapAfterCollection returns the bytes in the old generation and the survivor spaces, which is what the last
// collection has left, plus the large objects allocated since. It returns 0 before the first collection, for
// a collector without these spaces, and for malformed data.
func HeapAfterCollection(data []byte) int64 {
	var used, collections, spaces int64
	for name, value := range perfCounters(data) {
		switch string(name) {
		case "sun.gc.generation.0.space.1.used", "sun.gc.generation.0.space.2.used",
			"sun.gc.generation.1.space.0.used":
			if value < 0 || value >= 1<<50 {
				return 0
			}
			used, spaces = used+value, spaces+1
		case "sun.gc.collector.0.invocations", "sun.gc.collector.1.invocations":
			collections |= value
		}
	}
	if spaces != 3 || collections == 0 {
		return 0
	}
	return used
}

// CommittedHeap returns the current size of the heap in bytes. It returns 0 for a collector without two
// generations, and for malformed data.
func CommittedHeap(data []byte) int64 {
	var size, generations int64
	for name, value := range perfCounters(data) {
		switch string(name) {
		case "sun.gc.generation.0.capacity", "sun.gc.generation.1.capacity":
			if value < 0 || value >= 1<<50 {
				return 0
			}
			size, generations = size+value, generations+1
		}
	}
	if generations != 2 {
		return 0
	}
	return size
}

// perfCounters returns the integer counters of perf data in version 2 of HotSpot's format (PerfDataPrologue and
// PerfDataEntry in perfMemory.hpp). It stops at the first malformed entry.
func perfCounters(data []byte) iter.Seq2[[]byte, int64] {
	const prologue, firstEntryAt = 32, 24
	const header, nameAt, lengthAt, typeAt, valueAt = 20, 4, 8, 12, 16 // of an entry, which begins with its size
	field := func(b []byte, at int) int64 { return int64(binary.NativeEndian.Uint32(b[at:])) }
	return func(yield func([]byte, int64) bool) {
		if len(data) < prologue || string(data[:4]) != "\xca\xfe\xc0\xc0" || data[5] != 2 {
			return
		}
		for rest := data[min(field(data, firstEntryAt), int64(len(data))):]; len(rest) >= header; {
			size, name, value := field(rest, 0), field(rest, nameAt), field(rest, valueAt)
			if size < header || size > int64(len(rest)) || name > value {
				return
			}
			if rest[typeAt] == 'J' && field(rest, lengthAt) == 0 && value+8 <= size {
				text, _, _ := bytes.Cut(rest[name:value], []byte{0})
				if !yield(text, int64(binary.NativeEndian.Uint64(rest[value:]))) {
					return
				}
			}
			rest = rest[size:]
		}
	}
}
