package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/firesteel/firesteel/task/internal/delivery"
	"github.com/firesteel/firesteel/task/taskpb"
)

// call calls the function of a task, and returns what became of it.
func (p *process) call(t *task) *taskpb.StatusUpdate {
	ctx := context.WithValue(t.ctx, attemptKey{}, &t.Attempt)
	if t.TimeoutMs > 0 {
		limit := time.Duration(t.TimeoutMs) * time.Millisecond
		why := fmt.Sprintf("the task timed out after %v", limit)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit, &timedOut{why})
		defer cancel()
		stuck := time.AfterFunc(limit, func() { p.ensureEnd(t, why) })
		defer stuck.Stop()
	}
	result, failure := p.callFunction(ctx, t)
	if failure == nil && len(result) > delivery.Large {
		if err := p.uploadResult(ctx, t, result); err != nil {
			failure = failureOf(fmt.Errorf("send the result to the driver: %w", err))
		} else {
			return &taskpb.StatusUpdate{State: taskpb.TaskState_TASK_STATE_FINISHED, Uploaded: true}
		}
	}
	if failure == nil {
		return &taskpb.StatusUpdate{State: taskpb.TaskState_TASK_STATE_FINISHED, Data: result}
	}
	var k *killed
	if errors.As(context.Cause(ctx), &k) {
		failure.Message = k.Error()
		return &taskpb.StatusUpdate{State: taskpb.TaskState_TASK_STATE_KILLED, Failure: failure}
	}
	return &taskpb.StatusUpdate{State: taskpb.TaskState_TASK_STATE_FAILED, Failure: failure}
}

// timedOut is why the context of a task has ended that had a time limit.
type timedOut struct{ why string }

func (t *timedOut) Error() string { return t.why }
func (t *timedOut) Unwrap() error { return context.DeadlineExceeded }

// callFunction calls the function. A panic is a failure with the stack.
func (p *process) callFunction(ctx context.Context, t *task) (result []byte, failure *taskpb.TaskFailure) {
	f, ok := function(t.Function)
	if !ok {
		return nil, &taskpb.TaskFailure{Permanent: true, Message: fmt.Sprintf(
			"function %q not found in the executor: assign task.Func to a package-level variable "+
				"in a package that the program imports", t.Function)}
	}
	input := t.Input
	if t.Download {
		var err error
		if input, err = p.downloadInput(ctx, t); err != nil {
			return nil, failureOf(fmt.Errorf("fetch the input from the driver: %w", err))
		}
	}
	defer func() {
		r := recover()
		if r == nil {
			return
		}
		failure = &taskpb.TaskFailure{Message: fmt.Sprintf("panic: %v", r), Stack: string(debug.Stack())}
		if err, ok := r.(error); ok {
			failure.Errors = errorValues(err)
		}
	}()
	result, err := f(ctx, input)
	if err = cmp.Or(err, ctx.Err()); err == nil { // a function that was told to end may return a part
		return result, nil
	}
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, ctx.Err()) {
		err = cause // says why, which Canceled does not
	}
	return nil, failureOf(err)
}

func failureOf(err error) *taskpb.TaskFailure {
	f := &taskpb.TaskFailure{Message: err.Error(), Errors: errorValues(err)}
	var detailed *Failure
	if errors.As(err, &detailed) {
		f.ExitCode = int32(max(detailed.ExitCode, 0))
		f.Permanent, f.NotStarted = detailed.Permanent, detailed.NotStarted
		if len(detailed.Data) <= delivery.Large {
			f.Data = detailed.Data
		}
	}
	return f
}
