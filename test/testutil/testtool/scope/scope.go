// Package scope lets programs, such as scripts/chaos, use fixtures that are written for tests.
package scope

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
)

// T is the part of [testing.TB] that fixtures use. As in a test, only the goroutine that received it may
// call Fatal, Fatalf and Skip.
type T interface {
	Context() context.Context
	Cleanup(func())
	Helper()
	Log(args ...any)
	Error(args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
	Skip(args ...any)
	Failed() bool
}

// Must ends the scope or test if there is an error.
func Must(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Run calls f, then its cleanups in reverse order, and returns all failures. A skip is a failure.
func Run(ctx context.Context, log func(string), f func(T)) []error {
	ctx, cancel := context.WithCancel(ctx)
	s := &scope{ctx: ctx, log: log}
	untilExit(func() { f(s) })
	cancel()
	for cleanup := s.nextCleanup(); cleanup != nil; cleanup = s.nextCleanup() {
		untilExit(cleanup)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failures
}

// untilExit calls a function that may end its goroutine.
func untilExit(f func()) {
	var wg sync.WaitGroup
	wg.Go(f)
	wg.Wait()
}

type scope struct {
	ctx context.Context
	log func(string)

	mu       sync.Mutex
	cleanups []func()
	failures []error
}

func (s *scope) Context() context.Context          { return s.ctx }
func (s *scope) Helper()                           {}
func (s *scope) Log(args ...any)                   { s.log(fmt.Sprint(args...)) }
func (s *scope) Skip(args ...any)                  { s.Fatal(args...) }
func (s *scope) Fatalf(format string, args ...any) { s.Fatal(fmt.Sprintf(format, args...)) }

func (s *scope) Fatal(args ...any) {
	s.Error(args...)
	runtime.Goexit()
}

func (s *scope) Error(args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failures = append(s.failures, errors.New(fmt.Sprint(args...)))
}

func (s *scope) Failed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.failures) > 0
}

func (s *scope) Cleanup(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cleanups = append(s.cleanups, f)
}

func (s *scope) nextCleanup() (f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := len(s.cleanups) - 1; last >= 0 {
		f, s.cleanups = s.cleanups[last], s.cleanups[:last]
	}
	return f
}
