// Package schedules serves clusterpb.Schedules. On the leader, it starts their runs and delivers their
// notices.
//
// It keeps nothing that a failover could lose. Each decision is one command for one version of a
// schedule, so a repeated or outdated one is refused.
//
// A run is an ordinary submission, which the leader prepares as the schedule's owner. One command
// records the due time and submits the driver (fsm.ScheduleStep). The command that ends the driver
// also completes its run, and queues the webhook's message in the state until it has been accepted.
// Fencing keeps a run on a lost worker from overlapping the next (DESIGN.md, "Fencing").
//
// A run stores its default catalog in its record (fsm.FixedCatalog). A Spark property would count
// as a selection, and an application can override a default but not a selection.
//
// Package fsm evaluates no cron expression or time zone, because masters may have different time
// zone databases. It stores the time up to which due times are accounted for, and the UTC offset of
// the last one, from which a leader with another database continues.
//
// A wrong clock would start or kill runs, so the leader compares its clock with those of a majority
// of the masters (package clockskew).
package schedules
