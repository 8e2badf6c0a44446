package bench

import (
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/test/bench/tpch"
)

// tpchMetric is one duration of a run.
type tpchMetric struct {
	name string
	goal float64 // the highest ratio to the baseline; 0 is no goal
	of   func(tpchRun) time.Duration
}

type tpchMetrics []tpchMetric

func wholeApplication(goal float64) tpchMetrics {
	return tpchMetrics{
		{"whole application", goal, func(r tpchRun) time.Duration { return r.total }},
		{"whole application, executor CPU", 0, func(r tpchRun) time.Duration { return r.Executors[0].CPU }},
		{"whole application, driver CPU", 0, func(r tpchRun) time.Duration { return r.Driver.CPU }},
		{"start", 0, func(r tpchRun) time.Duration { return r.start }},
	}
}

// queryTimes returns the wall time, the executor's CPU time and the driver's CPU time of some
// queries. Each is a sum over all rounds but the skipped first ones.
func queryTimes(name string, skip int, queries []int, goal float64) tpchMetrics {
	sum := func(of func(tpch.Query) time.Duration) func(tpchRun) time.Duration {
		return func(r tpchRun) (total time.Duration) {
			for _, q := range slices.Concat(r.Rounds[skip:]...) {
				if slices.Contains(queries, q.Number) {
					total += of(q)
				}
			}
			return total
		}
	}
	return tpchMetrics{
		{name, goal, sum(func(q tpch.Query) time.Duration { return q.Wall })},
		{name + ", executor CPU", 0, sum(func(q tpch.Query) time.Duration { return q.ExecutorCPU })},
		{name + ", driver CPU", 0, sum(func(q tpch.Query) time.Duration { return q.DriverCPU })},
	}
}

func queryHalves(prefix string, skip int, goal float64) tpchMetrics {
	return slices.Concat(queryTimes(prefix+"all queries", skip, tpch.All, goal),
		queryTimes(prefix+"tuning half", skip, tpch.Tuning, 0),
		queryTimes(prefix+"held-out half", skip, tpch.HeldOut, 0))
}

func eachQuery() (all tpchMetrics) {
	for _, number := range tpch.All {
		all = append(all, queryTimes(fmt.Sprint("query ", number), 0, []int{number}, 0)[0])
	}
	return all
}

// lateRounds returns the times of the second half of the rounds.
func lateRounds(rounds int, goal float64) tpchMetrics {
	return queryTimes(fmt.Sprintf("rounds %d to %d", rounds/2+1, rounds), rounds/2, appQueries, goal)
}

// compare returns the lines of all metrics. The last variant is the baseline of the ratios.
func (all tpchMetrics) compare(variants []*tpchVariant) (lines []Line) {
	for _, m := range all {
		baseline := variants[len(variants)-1]
		for _, v := range variants {
			subject := v.name + ", " + m.name
			lines = append(lines, spreadLine(subject, m.samples(v)))
			if v != baseline {
				lines = append(lines, turnRatioLine(subject+", ratio", m.samples(v), m.samples(baseline), m.goal))
			}
		}
	}
	return lines
}

func (m tpchMetric) samples(v *tpchVariant) (s Samples) {
	for _, run := range v.runs {
		s = append(s, m.of(run))
	}
	return s
}

// spreadLine returns the median and the range of samples, in seconds.
func spreadLine(subject string, s Samples) Line {
	l := s.Line(subject, Bounds{})
	l.Figure = fmt.Sprintf("%s s (%s to %s)", number(s.Median().Seconds()), number(slices.Min(s).Seconds()),
		number(slices.Max(s).Seconds()))
	return l
}

// turnRatioLine returns the ratio of the medians, and the range of the ratios within each turn.
func turnRatioLine(subject string, s, baseline Samples, goal float64) Line {
	ratio := func(a, b time.Duration) float64 { return float64(a) / float64(max(b, 1)) } // JSON has no infinity
	var turns []float64
	for i := range s {
		turns = append(turns, ratio(s[i], baseline[i]))
	}
	l := Most(subject, "ratio", "x", ratio(s.Median(), baseline.Median()), goal, len(s))
	l.Values["min_ratio"], l.Values["max_ratio"] = slices.Min(turns), slices.Max(turns)
	l.Figure += fmt.Sprintf(" (%.2f to %.2f)", slices.Min(turns), slices.Max(turns))
	return l
}
