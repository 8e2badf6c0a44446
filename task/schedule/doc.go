// Package schedule decides which executor runs which task, and what the end of an attempt means. It
// follows Spark's TaskSchedulerImpl and TaskSetManager, with the cores and resources that Spark's
// CoarseGrainedSchedulerBackend counts.
//
// A [Scheduler] is a state machine without clock, I/O and goroutines. Package driver holds a lock
// around each call and carries out the [Effects] afterwards.
//
// Files in reading order: scheduler.go (executors and sets), offer.go (which task goes where),
// update.go (ends of attempts), set.go and queue.go (the tasks that wait).
//
// There are some additions to Spark's rules. Executors are sent more tasks than they have cores for
// if tasks are very short, so that none of them waits for the driver. And an executor is excluded
// only for tasks that then succeeded elsewhere, so that tasks which fail everywhere exclude none.
// A task that could not start is tried on other hosts without counting, and one whose executors crash
// gets one for itself.
package schedule
