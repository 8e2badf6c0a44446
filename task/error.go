package task

import (
	"errors"
	"fmt"
	"reflect"
	"sync"

	"github.com/firesteel/firesteel/task/driver"
	"github.com/firesteel/firesteel/task/executor"
	"github.com/firesteel/firesteel/task/internal/codec"
	"github.com/firesteel/firesteel/task/taskpb"
)

// State of an ended attempt: Spark's TaskState.
type State int

// The states in which attempts end.
const (
	Finished State = iota + 1
	Failed
	Killed
	Lost
)

func (s State) String() string {
	switch s {
	case Finished:
		return "FINISHED"
	case Failed:
		return "FAILED"
	case Killed:
		return "KILLED"
	case Lost:
		return "LOST"
	}
	return fmt.Sprintf("State(%d)", int(s))
}

func stateOf(s taskpb.TaskState) State {
	switch s {
	case taskpb.TaskState_TASK_STATE_FINISHED:
		return Finished
	case taskpb.TaskState_TASK_STATE_FAILED:
		return Failed
	case taskpb.TaskState_TASK_STATE_KILLED:
		return Killed
	case taskpb.TaskState_TASK_STATE_LOST:
		return Lost
	}
	return 0
}

// Error says why a task, or one attempt of it, has failed. errors.Is and errors.As find the errors that
// [ErrorValue] and [ErrorType] have made known.
type Error struct {
	// Index is the position of the task's input, Attempts the number of attempts that counted.
	Index, Attempts int
	Host            string
	// State is Failed, Killed or Lost.
	State   State
	Message string
	// Stack is that of a panic.
	Stack string
	// ExitCode is that of a program; 128+n after signal n. 0: none.
	ExitCode int
	// Data is that of an [executor.Failure].
	Data []byte

	wrapped []error
}

func (e *Error) Error() string {
	text := fmt.Sprintf("task %d failed", e.Index)
	if e.Attempts > 1 {
		text += fmt.Sprintf(" %d times, most recently", e.Attempts)
	}
	if e.Host != "" {
		text += " on " + e.Host
	}
	text += ": " + e.Message
	if e.Stack != "" {
		text += "\n\n" + e.Stack
	}
	return text
}

// Unwrap returns the errors of the task's function that this program knows.
func (e *Error) Unwrap() []error { return e.wrapped }

// errorOf returns the error of an ended attempt; nil if it has finished.
func errorOf(e driver.Event) *Error {
	if e.Ended.State == taskpb.TaskState_TASK_STATE_FINISHED {
		return nil
	}
	failure := e.Ended.Update.GetFailure()
	out := &Error{
		Index: e.Attempt.Task.Index, Attempts: e.Ended.Failures, Host: e.Attempt.Host, State: stateOf(e.Ended.State),
		Message: e.Ended.Reason, Stack: failure.GetStack(), ExitCode: int(failure.GetExitCode()),
		Data: failure.GetData(), wrapped: executor.DecodeErrors(failure.GetErrors()),
	}
	if failure != nil {
		out.Message = failure.Message
	}
	return out
}

// ErrorValue makes a sentinel error known, so that errors.Is finds it in the [Error] of a task whose
// function has returned it, wrapped or not. It is called for package variables:
//
//	var ErrNoAudio = task.ErrorValue(errors.New("no audio"))
//
// The texts of such errors differ.
func ErrorValue(sentinel error) error {
	executor.RegisterError("value "+sentinel.Error(), executor.ErrorCodec{
		Encode: func(err error) ([]byte, bool) { return nil, errors.Is(err, sentinel) },
		Decode: func([]byte) error { return sentinel },
	})
	return sentinel
}

// errorEncoders has a func(error) ([]byte, error) for each reflect.Type of [ErrorType].
var errorEncoders sync.Map

// explainLosses adds to the error of a function why a registered type in it cannot reach the driver.
func explainLosses(err error) error {
	for _, encode := range errorEncoders.Range {
		if _, lost := encode.(func(error) ([]byte, error))(err); lost != nil {
			err = fmt.Errorf("%w (%s)", err, lost.Error())
		}
	}
	return err
}

// ErrorType makes a type of errors known, so that errors.As finds it in the [Error] of a task. Its
// exported fields are passed on, and the others are zero. If an exported field cannot be passed on, such as
// one of type error, errors.As does not find it, and the message says why. It is called for a package variable:
//
//	var _ = task.ErrorType[*ParseError]()
func ErrorType[E error]() struct{} {
	t := reflect.TypeFor[E]()
	encode := func(err error) ([]byte, error) { // nil without an error of this type
		e, ok := errors.AsType[E](err)
		if !ok {
			return nil, nil
		}
		data, err := codec.EncodeError(e)
		if err != nil {
			return nil, err
		}
		if _, err := codec.Decode[E](data); err != nil {
			return nil, fmt.Errorf("cannot transfer %v: %w", t, err)
		}
		return data, nil
	}
	errorEncoders.Store(t, encode)
	executor.RegisterError("type "+t.String(), executor.ErrorCodec{
		Encode: func(err error) ([]byte, bool) {
			data, err := encode(err)
			return data, data != nil && err == nil
		},
		Decode: func(data []byte) error {
			errorOmissions.check(t)
			e, err := codec.Decode[E](data)
			if err != nil {
				return fmt.Errorf("decode an error of type %v: %w", t, err)
			}
			return e
		},
	})
	return struct{}{}
}
