package scheduler

import (
	"math"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Each round of preemption may cost a busy Spark application one of spark.stage.maxConsecutiveAttempts,
// so rounds are limited. An application that took back all that it has lost would use them up within
// minutes, and then keep everyone waiting. So it leaves headroom.

// mayDisrupt reports whether a busy Spark application can bear another round.
func mayDisrupt(config *fsm.PreemptionConfig, a *fsm.App, claimant *request, at int64) bool {
	return !exhausted(config, a, at) && (claimant.held() == 0 || at >= quietUntil(config, a))
}

// quietUntil returns the earliest time of the next round for claimants that have an executor.
func quietUntil(config *fsm.PreemptionConfig, a *fsm.App) int64 {
	if len(a.Preempted) == 0 || !a.Workload().RunsSpark() {
		return math.MinInt64
	}
	return a.Preempted[len(a.Preempted)-1] + config.QuietMS
}

// exhausted reports whether an application has had all the rounds that it may have.
func exhausted(config *fsm.PreemptionConfig, a *fsm.App, at int64) bool {
	return at < countsUntil(config, a, config.MaxRounds)
}

// countsUntil returns until when at least n rounds count against an application.
func countsUntil(config *fsm.PreemptionConfig, a *fsm.App, n int) int64 {
	switch {
	case config.MaxRounds == 0 || len(a.Preempted) < n || !a.Workload().RunsSpark():
		return math.MinInt64
	case config.WindowMS == 0:
		return math.MaxInt64
	}
	return a.Preempted[len(a.Preempted)-n] + config.WindowMS
}

// maxHeadroom limits the sum over all rounds, in percent.
const maxHeadroom = 50

// headroom returns the cores that a request must leave free, and until when. They are rounded down, but
// an application with no round left leaves at least one. Its first executor may use them.
func (b *accounts) headroom(r *request) (cores int, until int64) {
	config := &b.state.QueueConfig().Preemption
	if r.held() == 0 || config.Mode != fsm.PreemptionEnforce {
		return 0, 0
	}
	for rounds := min(len(r.app.Preempted), config.MaxRounds); rounds > 0; rounds-- {
		if until = countsUntil(config, r.app.App, rounds); b.at >= until {
			continue
		}
		exact := float64(b.capacity.Cores) * min(float64(rounds)*config.Headroom, maxHeadroom) / 100
		if rounds == config.MaxRounds && exact > 0 {
			exact = max(exact, 1)
		}
		return int(exact), until
	}
	return 0, 0
}

// aboveHeadroom returns how many free cores a request may take. It leaves none on the workers of a pool that can
// still grow, since the pool would stop an empty worker and start another for the same request.
func (b *accounts) aboveHeadroom(r *request) int {
	cores, _ := b.headroom(r)
	isGrowing := func(p *fsm.Pool) bool { return len(b.futureWorkersOf(p)) > 0 }
	isWaived := cores > 0 && b.packs && slices.ContainsFunc(poolsFor(b.state, &r.Shape), isGrowing)
	if cores == 0 || isWaived {
		return fsm.Unlimited
	}
	return b.capacity.Cores - b.all.Used.Cores - cores
}
