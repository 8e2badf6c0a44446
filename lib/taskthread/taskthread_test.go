package taskthread

import (
	"context"
	"os"
	"testing"
	"time"
)

func TestMarkerShowsTasks(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	await := func(want Reading) {
		t.Helper()
		poll := time.NewTicker(10 * time.Millisecond)
		defer poll.Stop()
		for Read(os.Getpid()) != want {
			select {
			case <-poll.C:
			case <-ctx.Done():
				t.Fatalf("Read = %+v, want %+v", Read(os.Getpid()), want)
			}
		}
	}
	name, _ := os.ReadFile("/proc/self/comm")
	await(Reading{})
	var m Marker
	go m.Run(ctx)
	await(Reading{Known: true, Linger: nativeLinger, Native: true})
	m.Begin(false)() // shorter than any interval
	await(Reading{Known: true, Busy: true, Linger: nativeLinger, Native: true})
	defer m.Begin(true)()
	await(Reading{Known: true, Busy: true, Linger: nativeLinger, Native: true, Once: true})
	if now, _ := os.ReadFile("/proc/self/comm"); string(now) != string(name) {
		t.Errorf("the process was renamed from %q to %q", name, now)
	}
	if r := Read(-1); r.Known {
		t.Errorf("a process that does not exist shows %+v", r)
	}
}

func TestShortenedNames(t *testing.T) {
	for name, task := range map[string]bool{
		"Executor task l": true, "Executo..TID 7)": true, "Executor ta..12": true, "executo..beater": false,
		"Ex..cutor": false, "dispatc..loop-0": false,
	} {
		if hasPrefix(name, sparkTask) != task {
			t.Errorf("%q is a task thread: %v", name, !task)
		}
	}
}
