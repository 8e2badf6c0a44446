package servers

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/master/submission"
)

const (
	executorLimit = "spark.dynamicAllocation.maxExecutors"
)

// sizeExecutors replaces a server's default of one task per executor if memory, custom resources or a
// limit would allow too few executors to use the workers' cores.
func (m *Manager) sizeExecutors(s *fsm.State, q submission.ServerRequest) {
	properties := q.Request.Properties
	defaults := strings.Split(properties[serverjar.DefaultsProperty], ",")
	i := slices.Index(defaults, appconf.ExecutorCoresKey)
	if i < 0 {
		return
	}
	z := m.newSizing(properties)
	if z.addWorkers(s, q); len(z.workers) == 0 { // non-heap memory that fits no worker is not allocated
		z.executor = driverspec.ExecutorSize(properties, false).Amount()
		z.addWorkers(s, q)
	}
	z.applyQueue(s, q)
	if cores := z.cores(); cores == 0 {
		delete(properties, appconf.ExecutorCoresKey)
		properties[serverjar.DefaultsProperty] = strings.Join(slices.Delete(defaults, i, i+1), ",")
	} else if cores > z.executor.Cores {
		properties[appconf.ExecutorCoresKey] = strconv.Itoa(cores)
	}
}

// sizing is what bounds the executors of a server.
type sizing struct {
	driver, executor       fsm.Amount     // the executor has the cores of one task
	resources              map[string]int // of an executor
	maxExecutors, maxCores int
	workers                []workerSlots
	mostFreeCores          int // on one of the workers, at present
}

// workerSlots has a worker's cores, and the number of executors that its other resources allow.
type workerSlots struct{ cores, executors int }

func (m *Manager) newSizing(properties map[string]string) *sizing {
	number := func(key string) int {
		n, _ := strconv.Atoi(strings.TrimSpace(properties[key])) // the server reports an invalid value
		return max(n, 0)
	}
	z := &sizing{resources: map[string]int{}, maxExecutors: math.MaxInt,
		maxCores: cmp.Or(number(appconf.CoresMaxKey), m.deps.Settings.DefaultCores, math.MaxInt)}
	z.driver, z.executor = m.sizes(properties)
	if strings.EqualFold(strings.TrimSpace(properties[appconf.DynamicAllocationEnabledKey]), "true") {
		z.maxExecutors = cmp.Or(number(executorLimit), math.MaxInt)
		// The administrator's limit for all servers is meant to leave cores to other users.
		forAll := m.deps.Settings.ConnectDefaults(m.deps.State().Settings().Values)[executorLimit]
		if limit := number(executorLimit); limit > 0 && properties[executorLimit] == forAll {
			z.maxCores = min(z.maxCores, limit*z.executor.Cores)
		}
	}
	for key := range properties {
		rest, isResource := strings.CutPrefix(key, "spark.executor.resource.")
		if name, isAmount := strings.CutSuffix(rest, ".amount"); isResource && isAmount && number(key) > 0 {
			z.resources[name] = number(key)
		}
	}
	return z
}

// addWorkers adds the workers that can run an executor, with pools at their maximum size. It assumes
// that the driver runs on the first of them.
func (z *sizing) addWorkers(s *fsm.State, q submission.ServerRequest) {
	labels, taken := q.Admission.Labels, z.driver
	if queue := queueOf(s, q); queue != nil {
		labels = slices.Concat(labels, queue.Labels)
	}
	add := func(w *fsm.Worker) {
		if !w.Runs(q.Release) || !w.HasLabels(labels) || !w.Serves(q.Owner) || z.slots(w, fsm.Amount{}).executors < 1 {
			return
		}
		if slots := z.slots(w, taken); slots.executors > 0 {
			z.workers = append(z.workers, slots)
			z.mostFreeCores = max(z.mostFreeCores, w.CoresFree()-taken.Cores)
		} else { // the driver has to run elsewhere
			z.workers = append(z.workers, z.slots(w, fsm.Amount{}))
		}
		taken = fsm.Amount{}
	}
	for w := range s.Workers() {
		if w.State == fsm.WorkerAlive && w.Pool == "" {
			add(w)
		}
	}
	for _, pool := range s.PoolSpecs() {
		w := pool.WorkerFor(pool.Name)
		for range pool.Max {
			add(&w)
		}
	}
}

func (z *sizing) slots(w *fsm.Worker, taken fsm.Amount) workerSlots {
	cores := w.Cores - taken.Cores
	executors := min(cores/z.executor.Cores, (w.MemoryMB-taken.MemoryMB)/z.executor.MemoryMB)
	for name, amount := range z.resources {
		executors = min(executors, len(w.Resources[name])/amount)
	}
	return workerSlots{cores: cores, executors: executors}
}

// queueOf returns the queue of a submission, or nil if queues are disabled.
func queueOf(s *fsm.State, q submission.ServerRequest) *fsm.QueueSpec {
	if queues := s.QueueConfig(); queues != nil {
		return queues.QueueFor(q.Admission.Principal, q.Admission)
	}
	return nil
}

func (z *sizing) applyQueue(s *fsm.State, q submission.ServerRequest) {
	queue := queueOf(s, q)
	if queue == nil {
		return
	}
	for _, quota := range []fsm.Quota{queue.Max, queue.MaxPerUser} {
		limit := quota.Of(s.MaxCapacity())
		z.maxCores = min(z.maxCores, limit.Cores-z.driver.Cores)
		z.maxExecutors = min(z.maxExecutors, (limit.MemoryMB-z.driver.MemoryMB)/z.executor.MemoryMB)
		if gpus := z.resources["gpu"]; gpus > 0 {
			z.maxExecutors = min(z.maxExecutors, limit.GPUs/gpus)
		}
	}
}

// executors returns how many executors of a size the server can have.
func (z *sizing) executors(cores int) (n int) {
	for _, w := range z.workers {
		n += min(w.executors, w.cores/cores)
	}
	return min(n, z.maxExecutors, z.maxCores/cores)
}

// cores returns the smallest executor size that uses the most cores. It returns 0 for no fixed size,
// as in stock Spark, if an executor would otherwise wait for a whole worker or for cores that are in use.
func (z *sizing) cores() int {
	task, tasks := z.executor.Cores, 0
	for _, w := range z.workers {
		tasks += w.cores / task
	}
	tasks = min(tasks, z.maxCores/task)
	most := z.executors(task)
	switch {
	case most < 1 || most >= tasks:
		return task
	case most <= len(z.workers):
		return 0
	}
	best := task
	for size := 2 * task; size <= (tasks+most-1)/most*task; size += task {
		// Fewer executors would leave GPUs unused.
		if n := z.executors(size); n*size > z.executors(best)*best && (n == most || len(z.resources) == 0) {
			best = size
		}
	}
	if best > max(z.mostFreeCores, task) {
		return 0
	}
	return best
}
