package fault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/test/harness/probe"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// These bounds detect a cluster that is stuck, even on a busy machine. scripts/bench has the targets.
const (
	// livenessBound is the time for a job while a majority of the masters and a worker are healthy.
	livenessBound = 30 * time.Second
	// workflowBound is the time for several steps, each of which another fault may delay.
	workflowBound = 2 * time.Minute
)

// uploadScript stores a file on the masters, and reads it back through a detached job.
const uploadScript = `{ head -c 200000 /dev/urandom; printf '\n%s\n' "$WORD"; } >"$WORD"
id=$(clusterctl run --name upload --detach --upload "$WORD" -- tail -n 1 "$WORD")
rm "$WORD"
exec clusterctl run attach "$id"`

// startProbes starts the users' commands. The first is the liveness probe.
func (s *scenario) startProbes(ctx context.Context) {
	s.pool = s.site.AddPool()
	ana := s.site.Ana.Account
	upload := probe.Command{Name: "upload", Account: ana, Timeout: workflowBound, Script: uploadScript}
	pool := probe.Command{Name: "pool job", Account: ana, Timeout: workflowBound,
		Script: `exec clusterctl run --name pooled --label ` + reference.PoolLabel + ` -- echo "$WORD"`}
	s.probes = []*probe.Series{
		probe.Job(s.site.Bob.Account, livenessBound).Repeat(ctx, time.Second, 4),
		upload.Repeat(ctx, 5*time.Second, 1),
		pool.Repeat(ctx, 20*time.Second, 1), // the pool is empty in between
	}
}

// checkLiveness reports the runs of the probes that have failed without an excuse.
func (s *scenario) checkLiveness() {
	for _, series := range s.probes {
		for _, r := range series.Stop() {
			if s.history.violatedBy(r) && !s.history.stranded(r) {
				s.problem("liveness: the %s of %.1fs failed, during %v: %.500v", series.Name,
					r.Start.Sub(s.began).Seconds(), s.history.during(r.Start, r.End), r.Err)
			}
		}
	}
}

// stranded reports whether a probe has run out of time because a long fault of a worker began under it. A
// command on a silent worker is not started again before spark.worker.timeout.
func (h history) stranded(r probe.Result) bool {
	return r.Took() >= livenessBound && !errors.Is(r.Err, probe.ErrWrongOutput) &&
		slices.ContainsFunc(h, func(e episode) bool {
			return kinds[e.kind].worker && e.start.After(r.Start) && e.start.Before(r.End) &&
				e.end.Sub(e.start) >= livenessBound/2
		})
}

// episode is a fault that has been injected, or the upgrade.
type episode struct {
	kind        Kind
	start, end  time.Time
	description string
}

// history has the episodes in their order.
type history []episode

// during returns the kinds of the episodes that overlap a period.
func (h history) during(from, to time.Time) (all []Kind) {
	for _, e := range h {
		if e.start.Before(to) && e.end.After(from) {
			all = append(all, e.kind)
		}
	}
	return all
}

// violatedBy reports whether a probe had a wrong result, or failed although there was a quorum since
// its start, or for the last livenessBound.
func (h history) violatedBy(r probe.Result) bool {
	since := r.End.Add(-min(r.Took(), livenessBound))
	noQuorum := slices.ContainsFunc(h.during(since, r.End), func(k Kind) bool { return kinds[k].noQuorum })
	return errors.Is(r.Err, probe.ErrWrongOutput) || r.Err != nil && !noQuorum
}

// probeSummary returns the number and the durations of a command's runs.
func probeSummary(results []probe.Result) string {
	var took []time.Duration
	for _, r := range results {
		if r.Err == nil {
			took = append(took, r.Took().Round(time.Millisecond))
		}
	}
	text := fmt.Sprintf("%d of %d runs succeeded", len(took), len(results))
	if slices.Sort(took); len(took) > 0 {
		text += fmt.Sprintf(" (p50 %v, max %v)", took[len(took)/2], took[len(took)-1])
	}
	return text
}
