// Package ownlog keeps the last part of what this process logs in memory. Masters and workers show it
// on their log pages, whatever becomes of their stderr.
package ownlog

import "sync"

// Log keeps the end of the text that is written to it. A nil Log is empty.
type Log struct {
	keep int

	mu    sync.Mutex
	text  []byte
	total int64 // bytes written so far
}

// New returns a Log that keeps at least the last keep bytes.
func New(keep int) *Log { return &Log{keep: keep} }

// Write never fails.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total += int64(len(p))
	l.text = append(l.text, p...)
	if excess := len(l.text) - l.keep; excess > l.keep {
		l.text = append(make([]byte, 0, 2*l.keep), l.text[excess:]...)
	}
	return len(p), nil
}

// Read returns up to length bytes from offset on, and how many were written in all. A negative offset
// asks for the last length bytes. first is where the kept text begins: what was before it is gone.
func (l *Log) Read(offset, length int64) (text []byte, start, first, total int64) {
	if l == nil {
		return nil, 0, 0, 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	first, total = l.total-int64(len(l.text)), l.total
	if offset < 0 {
		offset = total - length
	}
	start = min(max(offset, first), total)
	end := min(start+max(length, 0), total)
	return append([]byte(nil), l.text[start-first:end-first]...), start, first, total
}
