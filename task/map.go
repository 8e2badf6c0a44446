package task

import (
	"context"
	"iter"
	"reflect"
	"slices"
	"time"

	"github.com/firesteel/firesteel/task/driver"
	"github.com/firesteel/firesteel/task/executor"
	"github.com/firesteel/firesteel/task/internal/codec"
)

// Result is what became of one task.
type Result[Out any] struct {
	// Index is the position of its input.
	Index int
	Value Out
	// Err is an [*Error], or nil.
	Err error
	// Attempt, Host, Started and Duration are those of the attempt that is the result.
	Attempt  int
	Host     string
	Started  time.Time
	Duration time.Duration
}

// Map runs a function on each input and returns the results in the order of the inputs. A task that
// has failed ends the set and the loop with an [*Error], unless the options say KeepGoing. Leaving
// the loop, or the end of the context, ends the tasks.
func Map[In, Out any](ctx context.Context, c *Cluster, f *Function[In, Out], inputs []In,
	o ...Options) iter.Seq2[Out, error] {
	options := Options{}
	if len(o) > 0 {
		options = o[0]
	}
	return func(yield func(Out, error) bool) {
		early := map[int]Result[Out]{} // results that came before their turn
		next := 0
		for r := range Each(ctx, c, f, slices.Values(inputs), options) {
			if r.Err != nil && (r.Index < 0 || !options.KeepGoing) {
				yield(r.Value, r.Err)
				return
			}
			early[r.Index] = r
			for r, ok := early[next]; ok; r, ok = early[next] {
				delete(early, next)
				next++
				if !yield(r.Value, r.Err) {
					return
				}
			}
		}
	}
}

// Each runs a function on each input and returns the results as they come, each once. Inputs are
// taken while the tasks run, by another goroutine, so there may be any number: at most 32 MiB of
// encoded inputs, or 200,000 of them, wait for an executor. Leaving the loop ends the tasks.
//
// The last result has Index -1 if the whole set failed, such as because the context ended.
func Each[In, Out any](ctx context.Context, c *Cluster, f *Function[In, Out], inputs iter.Seq[In],
	o Options) iter.Seq[Result[Out]] {
	return func(yield func(Result[Out]) bool) {
		c.omitted.check(reflect.TypeFor[In]())
		c.omitted.check(reflect.TypeFor[Out]())
		set, err := c.driver.Submit(o.spec(f.name))
		if err != nil {
			yield(Result[Out]{Index: -1, Err: err})
			return
		}
		defer set.Close()
		stop := context.AfterFunc(ctx, func() { set.Cancel(context.Cause(ctx)) })
		defer stop()
		go feed(set, inputs, o)
		for {
			events, err := set.Next()
			if err != nil {
				yield(Result[Out]{Index: -1, Err: err})
				return
			}
			if len(events) == 0 {
				return
			}
			for _, e := range events {
				o.tell(e)
				if e.Kind == driver.Ended && e.Ended.Final && !yield(resultOf[Out](e)) {
					return
				}
			}
		}
	}
}

// feed adds a task for each input.
func feed[In any](set *driver.TaskSet, inputs iter.Seq[In], o Options) {
	i := 0
	for in := range inputs {
		data, err := codec.EncodeChecked(in)
		if err != nil {
			set.Cancel(&Error{Index: i, State: Failed, Message: "encode the input: " + err.Error()})
			return
		}
		var hosts []string
		if o.Hosts != nil {
			hosts = o.Hosts(i)
		}
		if !set.Add(data, hosts) {
			return
		}
		i++
	}
	set.Complete()
}

func resultOf[Out any](e driver.Event) Result[Out] {
	r := Result[Out]{Index: e.Attempt.Task.Index, Attempt: e.Attempt.Number, Host: e.Attempt.Host}
	r.Duration = time.Duration(e.Ended.Update.GetDurationNs())
	r.Started = e.Time.Add(-r.Duration)
	if failure := errorOf(e); failure != nil {
		r.Err = failure
		return r
	}
	var err error
	if r.Value, err = codec.Decode[Out](e.Data); err != nil {
		r.Err = &Error{Index: r.Index, Host: r.Host, State: Failed, Message: "decode the result: " + err.Error()}
	}
	return r
}

// Attempt is one run of a task.
type Attempt = executor.Attempt

// Current returns the attempt that the function of a task runs for; nil outside of tasks.
func Current(ctx context.Context) *Attempt { return executor.Current(ctx) }
