package telemetry

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
)

// historyFile has a record of fixed length for each minute of utilization.Kept: that of minute m is at
// m modulo slots, so it never grows, and writing one record removes the one of a week before. Each
// record has a checksum.
type historyFile struct{ f *os.File }

const (
	slots      = int(utilization.Kept / time.Minute)
	recordSize = 64 // divides a disk's sector, so that a loss of power leaves the old or the new record
)

// historyHeader is the first record of the file, filled up with zeros.
var historyHeader = []byte("firesteel usage history 1\n")

// anyHistoryHeader matches the header of every version of the file.
var anyHistoryHeader = regexp.MustCompile(`^firesteel usage history ([1-9][0-9]*)\n`)

// errNewerHistory means that a newer release wrote the file. It is left as it is.
var errNewerHistory = errors.New("the usage history was written by a newer release")

// errDamaged says that a file of the history has been changed by something else than this program.
var errDamaged = errors.New("the file is corrupt")

// record is a utilization.Sample in the file, in little-endian order. The sum is that of all after it.
type record struct {
	Sum                               uint32
	Minute                            uint32 // since the epoch
	Workers, AppsRunning, AppsWaiting uint32
	Cores, CoresAllocated             uint32
	UsedCores                         float32 // negative: not known
	MemoryMB, MemoryAllocatedMB       uint64
	CoresWaited, Spare                uint32
	UsedMemory                        int64 // bytes
}

func minuteOf(at int64) int64 { return at / time.Minute.Milliseconds() }

func encodeSample(s utilization.Sample) []byte {
	r := record{
		Minute: uint32(minuteOf(s.At)), Workers: uint32(s.Workers), AppsRunning: uint32(s.AppsRunning),
		AppsWaiting: uint32(s.AppsWaiting), Cores: uint32(s.Cores), CoresAllocated: uint32(s.CoresAllocated),
		MemoryMB:          uint64(s.MemoryMB),
		MemoryAllocatedMB: uint64(s.MemoryAllocatedMB), CoresWaited: uint32(s.CoresWaited), UsedCores: -1,
	}
	if s.Used != nil {
		r.UsedCores, r.UsedMemory = float32(s.Used.Cores), s.Used.MemoryBytes
	}
	out := make([]byte, recordSize)
	encode := func() { _, _ = binary.Encode(out, binary.LittleEndian, &r) } // fails only if out is too short
	encode()
	r.Sum = crc32.ChecksumIEEE(out[4:])
	encode()
	return out
}

func decodeSample(b []byte) (utilization.Sample, error) {
	var r record
	if _, err := binary.Decode(b, binary.LittleEndian, &r); err != nil {
		return utilization.Sample{}, fmt.Errorf("%w: %w", errDamaged, err)
	}
	if r.Sum != crc32.ChecksumIEEE(b[4:recordSize]) || math.IsNaN(float64(r.UsedCores)) {
		return utilization.Sample{}, fmt.Errorf("%w: checksum mismatch in a sample", errDamaged)
	}
	s := utilization.Sample{
		At: int64(r.Minute) * time.Minute.Milliseconds(), Workers: int(r.Workers), AppsRunning: int(r.AppsRunning),
		AppsWaiting: int(r.AppsWaiting), Cores: int(r.Cores), CoresAllocated: int(r.CoresAllocated),
		MemoryMB: int(r.MemoryMB), MemoryAllocatedMB: int(r.MemoryAllocatedMB),
		CoresWaited: int(r.CoresWaited),
	}
	if r.UsedCores >= 0 {
		s.Used = &utilization.Amount{Cores: float64(r.UsedCores), MemoryBytes: r.UsedMemory}
	}
	return s, nil
}

// openHistory opens the file and returns its samples, in no order. With errDamaged it returns those
// that are whole.
func openHistory(path string) (*historyFile, []utilization.Sample, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, int64(1+slots)*recordSize+1))
	var samples []utilization.Sample
	switch {
	case err != nil:
	case len(text) == 0:
		_, err = f.WriteAt(append(bytes.Clone(historyHeader), make([]byte, recordSize-len(historyHeader))...), 0)
	default:
		samples, err = decodeHistory(text)
	}
	if err != nil {
		return nil, samples, errors.Join(err, f.Close())
	}
	return &historyFile{f}, samples, nil
}

func decodeHistory(text []byte) (samples []utilization.Sample, err error) {
	if !bytes.HasPrefix(text, historyHeader) {
		if header := anyHistoryHeader.FindSubmatch(text); header != nil {
			return nil, fmt.Errorf("%w (version %s): upgrade this master to read it", errNewerHistory, header[1])
		}
		return nil, fmt.Errorf("%w: invalid header", errDamaged)
	}
	if len(text) > (1+slots)*recordSize {
		return nil, fmt.Errorf("%w: it exceeds the maximum size", errDamaged)
	}
	empty := make([]byte, recordSize)
	for at := recordSize; at < len(text); at += recordSize {
		b := text[at:min(at+recordSize, len(text))]
		if bytes.Equal(b, empty[:len(b)]) {
			continue
		}
		s, bad := decodeSample(b)
		if bad == nil && int(minuteOf(s.At)%int64(slots)) != at/recordSize-1 {
			bad = fmt.Errorf("%w: a sample is at the wrong offset", errDamaged)
		}
		if bad != nil {
			err = bad
			continue
		}
		samples = append(samples, s)
	}
	return samples, err
}

func (h *historyFile) write(s utilization.Sample) error {
	_, err := h.f.WriteAt(encodeSample(s), (1+minuteOf(s.At)%int64(slots))*recordSize)
	return err
}

// openOrReplace opens the file at path. A damaged one is renamed, its whole samples go on in a new
// file, and damage says what was wrong. Of earlier damaged ones the last is kept.
func openOrReplace(path string) (h *historyFile, samples []utilization.Sample, damage, err error) {
	h, samples, err = openHistory(path)
	if !errors.Is(err, errDamaged) {
		return h, samples, nil, err
	}
	damage = err
	if err := os.Rename(path, path+".damaged"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, samples, damage, err
	}
	if h, _, err = openHistory(path); err != nil {
		return nil, samples, damage, err
	}
	for _, s := range samples {
		if err := h.write(s); err != nil {
			return h, samples, damage, err
		}
	}
	return h, samples, damage, nil
}
