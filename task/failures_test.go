package task_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/task"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/executor"
)

var misbehave = task.Func("misbehave", func(ctx context.Context, how string) (string, error) {
	a := task.Current(ctx)
	switch how {
	case "fails once":
		if a.Number == 0 {
			return "", errors.New("first attempt")
		}
	case "crashes once":
		if a.Number == 0 {
			os.Exit(3)
		}
	case "crashes":
		os.Exit(3)
	case "goexit":
		runtime.Goexit()
	case "huge error":
		return "", errors.New("\xff" + strings.Repeat("x", 10<<20))
	case "huge data":
		return "", &executor.Failure{Message: how, Data: make([]byte, 10<<20)}
	case "late":
		<-ctx.Done()
	case "slow":
		time.Sleep(300 * time.Millisecond) // long enough to be hit by the crash of another task
	case "waits":
		a.Progress(0.5, "half")
		<-ctx.Done()
		return "", ctx.Err()
	case "gpu":
		return fmt.Sprint(a.Resources), nil
	}
	return how, nil
})

func runOne(ctx context.Context, c *task.Cluster, how string, o task.Options) (result string, err error) {
	for result, err = range task.Map(ctx, c, misbehave, []string{how}, o) {
	}
	return result, err
}

func TestFunctionsThatMisbehave(t *testing.T) {
	t.Parallel()
	c := open(t)
	for _, test := range []struct {
		how     string
		options task.Options
		failure string
	}{
		{how: "not UTF-8: \xff"},
		{how: "crashes once", options: task.Options{Attempts: 1}},
		{how: "crashes", failure: "failed 4 times"},
		{how: "fails once"},
		{how: "huge data", failure: "huge data"},
		{how: "late", options: task.Options{Timeout: time.Millisecond}, failure: "timed out"},
		{how: "goexit", failure: "runtime.Goexit"},
		{how: "huge error", failure: "\uFFFDxxx"},
		{how: "waits", options: task.Options{Timeout: time.Millisecond}, failure: "timed out after 1ms"},
		{options: task.Options{Cores: 2}, failure: "needs 2, but an executor has 1"},
		{options: task.Options{Resources: map[string]int{"gpu": 1}}, failure: "needs 1 of gpu"},
	} {
		result, err := runOne(t.Context(), c, test.how, test.options)
		if !strings.Contains(fmt.Sprint(err), cmp.Or(test.failure, "<nil>")) || err == nil && result != test.how {
			t.Errorf("%q: got %q, %.200v", test.how, result, err)
		}
	}
}

// The second task gets the only GPU, so the first one has ended.
func TestCancelEndsTasks(t *testing.T) {
	t.Parallel()
	gpu := map[string]int{"gpu": 1}
	c, err := task.Open(t.Context(), task.Config{Resources: gpu,
		Source: &cluster.Local{Resources: map[string][]string{"gpu": {"7"}}}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(nil)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = runOne(ctx, c, "waits", task.Options{Resources: gpu, OnEvent: func(e task.Event) {
		if e.Kind == task.Progress && e.Done == 0.5 && e.Text == "half" {
			cancel()
		}
	}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if result, err := runOne(t.Context(), c, "gpu", task.Options{Resources: gpu}); result != "map[gpu:[7]]" {
		t.Errorf("got %q, %v", result, err)
	}
}

func TestCrashFailsNoOtherTask(t *testing.T) {
	t.Parallel()
	c, err := task.Open(t.Context(), task.Config{Source: &cluster.Local{Cores: 4}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(nil)
	inputs := []string{"slow", "crashes", "crashes", "crashes"}
	for r := range task.Each(t.Context(), c, misbehave, slices.Values(inputs), task.Options{KeepGoing: true}) {
		if r.Index < 0 || (r.Err == nil) != (r.Index == 0) {
			t.Errorf("task %d: %v", r.Index, r.Err)
		}
	}
}

func TestExecutorsThatCannotStart(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "malformed")
	c, err := task.Open(t.Context(), task.Config{Source: &cluster.Local{Output: io.Discard}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(nil)
	if _, err := runOne(t.Context(), c, "", task.Options{}); !strings.Contains(fmt.Sprint(err), "before they reached") {
		t.Errorf("got %v", err)
	}
}
