package month

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

func (m *month) drainWorker(ctx context.Context) error {
	w := m.Workers[0]
	// The jobs use their executors all the time, so the worker never becomes idle.
	if _, err := m.ctl(ctx, "worker", "drain", "--wait", "--wait-timeout", "5s", "--then-kill", w.ID); err != nil {
		return err
	}
	return errors.Join(w.Term(ctx), w.Start())
}

// stopWorker stops workers that run executors, one after the other, without a drain.
func (m *month) stopWorker(ctx context.Context) error {
	for _, w := range m.Workers {
		if err := errors.Join(w.Term(ctx), w.Start()); err != nil {
			return err
		}
		if _, err := m.WaitWhole(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (m *month) moveWorker(ctx context.Context) error {
	w := m.Workers[0]
	return errors.Join(w.Term(ctx), m.MoveWorker(w, "127.0.0.2"), w.Start())
}

// fillDisk starts jobs while the disk of one worker is full.
func (m *month) fillDisk(ctx context.Context) error {
	if m.disk == nil {
		return nil
	}
	if err := m.disk.fill(); err != nil {
		return err
	}
	for _, r := range m.Releases {
		j, err := m.submit(r, "disk-full", "1")
		if err != nil {
			return err
		}
		if _, err := j.WaitResult(ctx); err != nil {
			return err
		}
	}
	return m.disk.free()
}

// smallDisk is a file system of a few MiB.
type smallDisk struct{ dir string }

func newSmallDisk(dir string) (*smallDisk, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("make a small disk: %w", err)
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		return nil, fmt.Errorf("mount a small disk: %w", err)
	}
	return &smallDisk{dir}, nil
}

func (d *smallDisk) ballast() string { return filepath.Join(d.dir, "ballast") }

// fill writes a file until the disk is full.
func (d *smallDisk) fill() error {
	f, err := os.Create(d.ballast())
	if err != nil {
		return fmt.Errorf("fill a disk: %w", err)
	}
	defer f.Close()
	for block := make([]byte, 64<<10); len(block) > 0; {
		if _, err = f.Write(block); err != nil {
			block = block[:len(block)/2]
		}
	}
	if !errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("fill a disk: %w", err)
	}
	return nil
}

func (d *smallDisk) free() error {
	if err := os.Remove(d.ballast()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("free a disk: %w", err)
	}
	return nil
}

func (d *smallDisk) close() {
	if d != nil {
		_ = syscall.Unmount(d.dir, syscall.MNT_DETACH) // the processes that used it have been ended
	}
}
