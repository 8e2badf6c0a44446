package check

import (
	"math"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/firesteel/firesteel/fsm"
)

// Recorder records operations. Its methods may be called concurrently; an operation happens at the
// time of the call unless a time is given.
type Recorder struct {
	began time.Time

	mu        sync.Mutex
	apps      map[string]*appHistory
	execs     map[fsm.ExecutorKey]*executorHistory
	workers   map[string]*workerHistory
	appReads  []read[App]
	execReads []execRead
	appOf     map[string]string // id -> name
	faults    map[string][]Time // by worker

	drivers     map[string]*driverHistory
	driverReads []read[Driver]
}

// Time is nanoseconds since New, by the monotonic clock.
type Time int64

// never is when an operation without an answer returns.
const never = Time(math.MaxInt64)

// New returns an empty recorder.
func New() *Recorder {
	return &Recorder{
		began: time.Now(), apps: map[string]*appHistory{}, execs: map[fsm.ExecutorKey]*executorHistory{},
		workers: map[string]*workerHistory{}, appOf: map[string]string{}, faults: map[string][]Time{},
		drivers: map[string]*driverHistory{},
	}
}

// Now returns the current time.
func (r *Recorder) Now() Time { return Time(time.Since(r.began)) }

// At converts a time.
func (r *Recorder) At(t time.Time) Time { return Time(t.Sub(r.began)) }

// op is an operation of one of the models. The type of in says which.
type op struct {
	call, ret Time
	in        any
}

func (o op) porcupine(client int) porcupine.Operation {
	return porcupine.Operation{ClientId: client, Input: o.in, Call: int64(o.call), Return: int64(o.ret)}
}

func moment(at Time, in any) op { return op{at, at, in} }

// Counts is how much was recorded. A check of little proves little.
type Counts struct {
	Registered   int // applications whose driver got an answer
	Unanswered   int // applications whose driver got none
	Unregistered int
	Disconnected int // drivers
	Launches     int // executors started by workers
	AppReads     int // linearizable
	ExecReads    int // linearizable
	Submitted    int // drivers of cluster mode whose submitter got an answer
}

// Counts returns how much was recorded so far.
func (r *Recorder) Counts() Counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := Counts{AppReads: len(r.appReads), ExecReads: len(r.execReads)}
	for _, a := range r.apps {
		if a.answered() {
			c.Registered++
		} else {
			c.Unanswered++
		}
		c.Unregistered += a.count(func(in any) bool { _, ok := in.(unregister); return ok })
		c.Disconnected += a.count(func(in any) bool { _, ok := in.(disconnect); return ok })
	}
	for _, d := range r.drivers {
		if d.answered() {
			c.Submitted++
		}
	}
	for _, e := range r.execs {
		for _, o := range e.ops {
			if _, ok := o.in.(launch); ok {
				c.Launches++
			}
		}
	}
	return c
}
