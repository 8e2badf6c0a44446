package fsm

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
)

// ReadSnapshot returns the state in a snapshot. It checks all of it first.
func ReadSnapshot(in io.Reader) (*State, error) {
	r := bufio.NewReaderSize(in, 1<<16)
	t := emptyState().begin()
	sum := sha256.New()
	var buf bytes.Buffer // reused for all records: decoding copies
	for n := 0; ; n++ {
		kind, body, frame, err := readFrame(r, &buf)
		if err != nil {
			return nil, fmt.Errorf("read record %d of a snapshot: %w", n, err)
		}
		if kind == recordEnd && n > 0 {
			if _, err := r.ReadByte(); err != io.EOF {
				return nil, fmt.Errorf("%w: bytes after the end of the snapshot", ErrMalformed)
			}
			if !bytes.Equal(body, sum.Sum(nil)) {
				return nil, fmt.Errorf("%w: the snapshot's digest is not that of its %d records", ErrMalformed, n)
			}
			if err := t.checkRequests(); err != nil {
				return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
			}
			return t.commit(), nil
		}
		if (n == 0) != (kind == recordHeader) {
			return nil, fmt.Errorf("%w: record %d of a snapshot has kind %d", ErrMalformed, n, kind)
		}
		sum.Write(frame)
		if err := t.restore(kind, body); err != nil {
			return nil, fmt.Errorf("restore record %d of a snapshot: %w", n, err)
		}
	}
}

// readFrame returns the next record, which is valid until the next call.
func readFrame(r *bufio.Reader, buf *bytes.Buffer) (kind byte, body, frame []byte, err error) {
	var head [5]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, nil, fmt.Errorf("%w: the snapshot is cut short: %w", ErrMalformed, err)
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size > maxRecord {
		return 0, nil, nil, fmt.Errorf("%w: a record of %d bytes", ErrMalformed, size)
	}
	// CopyN allocates for what really arrives, so a wrong length costs nothing.
	buf.Reset()
	buf.Write(head[:])
	if _, err := io.CopyN(buf, r, int64(size)+4); err != nil {
		return 0, nil, nil, fmt.Errorf("%w: the snapshot is cut short: %w", ErrMalformed, err)
	}
	all := buf.Bytes()
	frame = all[:len(all)-4]
	if crc32.Checksum(frame, castagnoli) != binary.BigEndian.Uint32(all[len(all)-4:]) {
		return 0, nil, nil, fmt.Errorf("%w: a record's checksum is wrong", ErrMalformed)
	}
	return head[0], frame[5:], frame, nil
}

// restore adds one record and its index entries.
func (t *txn) restore(code byte, body []byte) error {
	if code == recordHeader {
		return t.restoreHeader(body)
	}
	kind := kindOf(code)
	if kind.restore == nil {
		return fmt.Errorf("%w: a record of kind %d", ErrMalformed, code)
	}
	if err := kind.restore(t, body); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return nil
}

func (t *txn) restoreHeader(body []byte) error {
	var h snapshotHeader
	if err := unmarshal(body, &h); err != nil {
		return err
	}
	if h.Format > NewestFormat() {
		return &NewerFormatError{h.Format}
	}
	if h.Format < 1 {
		return fmt.Errorf("%w: format %d", ErrMalformed, h.Format)
	}
	t.counters = h.Counters
	t.counters.Format = h.Format
	return nil
}

func (t *txn) restoreApp(a *App) error {
	if err := a.check(); err != nil {
		return err
	}
	a.Release = intern(a.Release)
	t.appSeqs.Insert([]byte(a.ID), a.Seq)
	t.appsByDriver.Insert(driverKey(a), a.Seq)
	t.indexAppOfDriver(a)
	t.putApp(a)
	return nil
}

func (t *txn) restoreExecutor(e *Executor) error {
	t.executors.Insert(execKey(e.AppSeq, e.ID), e)
	if !e.State.Finished() {
		t.executorsOn.Insert(workerExecKey(e), e)
	}
	return nil
}

func (t *txn) restoreCompletedApp(c *CompletedApp) error {
	if c.App == nil || slices.Contains(c.Executors, nil) {
		return errors.New("a completed application without its record")
	}
	t.completedApps.Insert(seqKey(c.EndSeq), c)
	return nil
}

func (t *txn) restoreCompletedDriver(d *Driver) error {
	t.completedDrivers.Insert(seqKey(d.EndSeq), d)
	return nil
}

// check checks what Apply relies on: the default profile.
func (a *App) check() error {
	if len(a.Profiles) == 0 || a.Profiles[0].ID != 0 {
		return fmt.Errorf("application %q without a default profile", a.ID)
	}
	return nil
}

func (t *txn) restoreWorker(w *Worker) error {
	for i, b := range w.Releases {
		w.Releases[i] = intern(b)
	}
	t.putWorker(w)
	if w.State != WorkerDead {
		t.liveAddresses.Insert(addressKey(w.Host, w.Port), w.ID)
	}
	return nil
}

func (t *txn) restoreDriver(d *Driver) error {
	d.Release = intern(d.Release)
	t.drivers.Insert([]byte(d.ID), d)
	t.indexServer(d)
	for _, run := range d.Runs {
		t.driverRuns.Insert([]byte(run), d.ID)
	}
	if d.Waiting() {
		t.enqueue(d)
	} else if d.WorkerID != "" {
		t.driversOn.Insert(driverOnKey(d), d)
		t.countDriver(d, 1)
	}
	return nil
}

// Restore replaces the state by that of a snapshot.
func (m *Machine) Restore(r io.Reader) error {
	var s *State
	// nothing has changed before it returns
	err := recoverPanic(func() (err error) { s, err = ReadSnapshot(r); return err })
	var newer *NewerFormatError
	if errors.As(err, &newer) { // raft would try again without end
		m.cfg.Fatal(err)
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Store(s)
	m.requestIndex = indexRequests(s.requests)
	for sub := range m.subs {
		sub.push(s, nil)
	}
	return nil
}
