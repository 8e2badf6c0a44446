// Package mountcall bounds the wait for calls into a file system that may hang, such as an NFS mount
// whose server is down. Such a call cannot be interrupted, so it is left behind on its goroutine.
package mountcall

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// ErrHung is returned for a call that has exceeded its time limit.
var ErrHung = errors.New("file system not responding")

// maxCalls bounds the concurrent calls for one path, and thus the threads that a hung mount blocks.
const maxCalls = 8

// slots is a semaphore, which exists while calls hold it or wait for it.
type slots struct {
	taken chan struct{}
	users int
}

var (
	mu     sync.Mutex
	byPath = map[string]*slots{}
)

func slotsOf(path string) (taken chan struct{}, release func()) {
	mu.Lock()
	defer mu.Unlock()
	s := byPath[path]
	if s == nil {
		s = &slots{taken: make(chan struct{}, maxCalls)}
		byPath[path] = s
	}
	s.users++
	return s.taken, func() {
		mu.Lock()
		defer mu.Unlock()
		if s.users--; s.users == 0 {
			delete(byPath, path)
		}
	}
}

// Get returns the result of f, which accesses path. After limit it returns an error that wraps
// ErrHung and names the mount. f runs with the worker's own file permissions, and may outlive Get.
func Get[T any](ctx context.Context, path string, limit time.Duration, f func() (T, error)) (T, error) {
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var value, none T
	done := make(chan error, 1)
	go func() {
		taken, release := slotsOf(path)
		defer release()
		select {
		case taken <- struct{}{}:
			var err error
			value, err = f()
			<-taken
			done <- err
		case <-bounded.Done():
		}
	}()
	select {
	case err := <-done:
		return value, err
	case <-bounded.Done():
	}
	if ctx.Err() != nil {
		return none, context.Cause(ctx)
	}
	table, _ := os.ReadFile("/proc/self/mounts") // without it, the error names only the path
	return none, fmt.Errorf("%w: no response from %s within %v; check %s", ErrHung, path, limit,
		describeMount(string(table), path))
}

// GetAsCaller is Get with the file permissions of the caller, which may be those of a user's account.
func GetAsCaller[T any](ctx context.Context, path string, limit time.Duration, f func() (T, error)) (T, error) {
	caller := account.Current()
	return Get(ctx, path, limit, func() (value T, err error) {
		err = caller.Do(func() (err error) { value, err = f(); return err })
		return value, err
	})
}

// Do is Get for a function without a result.
func Do(ctx context.Context, path string, limit time.Duration, f func() error) error {
	_, err := Get(ctx, path, limit, func() (struct{}, error) { return struct{}{}, f() })
	return err
}

var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// describeMount names the innermost mount above a path. It cannot resolve symbolic links, so it
// never blames the root file system.
func describeMount(table, path string) string {
	text, longest := "its mount", 0
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}
		point := unescape.Replace(fields[1])
		if len(point) >= longest && strings.HasPrefix(filepath.Clean(path)+"/", point+"/") {
			text, longest = fmt.Sprintf("the %s mount %s", fields[2], point), len(point)
		}
	}
	return text
}
