package job

import (
	"fmt"
	"math"
	"time"
)

// progress counts the tasks of a job.
type progress struct {
	ended, failed, running int
	total                  int       // -1: not known
	first, last            time.Time // the earliest start and the latest end of those that have ended
}

func (p *progress) add(r *Result) {
	p.ended++
	if r.Outcome.Failed() {
		p.failed++
	}
	if p.first.IsZero() || r.Log.Started.Before(p.first) {
		p.first = r.Log.Started
	}
	if end := r.Log.Started.Add(r.Log.Took); end.After(p.last) {
		p.last = end
	}
}

func (p *progress) done() string {
	if p.total < 0 {
		return fmt.Sprintf("%d done", p.ended)
	}
	return fmt.Sprintf("%d of %d done", p.ended, p.total)
}

// line returns the progress of a job that runs.
func (p *progress) line(now time.Time) string {
	line := fmt.Sprintf("%s, %d running, %d failed", p.done(), p.running, p.failed)
	if p.ended == 0 || !now.After(p.first) {
		return line
	}
	rate := float64(p.ended) / now.Sub(p.first).Seconds()
	if rate >= 1 {
		line += fmt.Sprintf(", %.1f/s", rate)
	} else {
		line += fmt.Sprintf(", %.1f/h", rate*3600)
	}
	if p.total > p.ended {
		line += fmt.Sprintf(", %v left", time.Duration(math.Ceil(float64(p.total-p.ended)/rate))*time.Second)
	}
	return line
}

// summary returns the last line of a job that has ended.
func (p *progress) summary() string {
	return fmt.Sprintf("%s, %d failed, in %v", p.done(), p.failed, p.last.Sub(p.first).Round(time.Millisecond))
}
