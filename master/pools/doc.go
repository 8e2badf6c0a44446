// Package pools starts and stops the workers of pools during one leader term. Every master also serves
// clusterpb.Pools.
//
// scheduler.PlanPools decides, and the Controller commits the decisions. It then makes the providers agree
// with the state: an instance is recorded before its provider starts it, and stays recorded until the provider
// no longer lists it. A new leader therefore needs nothing from the previous one.
//
//   - controller.go has the loop, reconcile.go the starts and stops, and listing.go the providers' lists.
//   - trial.go decides whether a new worker works, and demand.go how much work an application has.
//   - faults.go reports what a provider fails to list or stop.
//   - provider.go runs providers. The directory providers has those that ship with Firesteel.
//
// docs/operations/pools.md describes the behavior, and docs/reference/pools.md the protocol of providers.
//
// # Design
//
// The plan registers hypothetical workers in a copy of the state and runs the scheduler, so the
// growth of a pool cannot disagree with queues, labels or Spark versions. The state machine checks
// each stop again, because work may have been placed after the plan. A worker with a shuffle
// service is assumed to have shuffle files from the placement of an executor until it reports that
// it has none.
//
// If the outcome of a provider's start is unknown, the instance counts towards the pool's maximum
// until the call has timed out and the provider's list has caught up. A change of a pool's
// provider, options or workers creates a new record. The old record remains, so that its instances
// are stopped with the options that started them.
//
// Only a failure to deliver a sound worker makes a pool back off. A failed list or stop, or an
// instance that never disappears, predicts nothing about the next start, and can last for days. It
// is reported as an fsm.ProviderFault, and the pool's maximum limits its cost. If such instances
// fill the pool, it cannot deliver a worker, and counts as failing until one of them is gone.
//
// An application without a core limit would take every worker that is started for another. The
// leader therefore commits its approximate number of unfinished tasks, which limits its cores on
// pools. Task durations only limit growth, so they stay in the leader's memory.
//
// The certificate of a worker has the name of its instance, and is valid only while that has a
// record; see [GivenUp]. Revoking the certificate of each stopped worker would exceed the limit of
// the revocation list.
package pools
