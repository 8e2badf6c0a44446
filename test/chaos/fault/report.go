package fault

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/chaos/timeline"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// print prints the report, writes its HTML form, and returns ErrFailed if there are problems.
func (s *scenario) print(r Report) error {
	var text strings.Builder
	s.printTraffic(&text, r)
	s.printUsage(&text)
	for _, p := range r.Problems {
		fmt.Fprintf(&text, "  PROBLEM     %s\n", p)
	}
	verdict := fmt.Sprintf("PASS  seed %d", r.Seed)
	if len(r.Problems) > 0 {
		verdict = fmt.Sprintf("FAIL  seed %d", r.Seed)
	}
	if r.Dir != "" {
		fmt.Fprintf(&text, "  logs        %s\n", r.Dir)
	}
	fmt.Fprint(s.Out, "\n", &text)
	var err error
	if s.ReportFile != "" {
		if err = s.page(verdict, text.String()).WriteFile(s.ReportFile); err == nil {
			fmt.Fprintf(s.Out, "  report      %s\n", s.ReportFile)
		}
	}
	fmt.Fprintf(s.Out, "\n  %s\n  again: %s\n", verdict, s.command())
	if len(r.Problems) > 0 {
		return errors.Join(fmt.Errorf("%w: %d problems, the first: %s", ErrFailed, len(r.Problems), r.Problems[0]), err)
	}
	return err
}

func (s *scenario) printTraffic(out io.Writer, r Report) {
	var faults []string
	total := 0
	for _, k := range slices.Sorted(maps.Keys(r.Faults)) {
		faults = append(faults, fmt.Sprintf("%s %d", k, r.Faults[k]))
		total += r.Faults[k]
	}
	t := r.Traffic
	fmt.Fprintf(out, "  faults      %d: %s\n", total, strings.Join(faults, ", "))
	if s.net != nil {
		fmt.Fprintf(out, "  network     %d packets dropped\n", s.dropped+s.site.Dropped)
	}
	if s.drivers != nil {
		fmt.Fprintf(out,
			"  apps        %d registered (wait p50 %v, max %v), %d unanswered, %d unregistered\n"+
				"  executors   %d started; %d rounds of real jobs\n",
			t.Registered, s.drivers.Wait(0.5), s.drivers.Wait(1), t.Unanswered, t.Unregistered, t.Launches, s.rounds)
	}
	if s.submissions != nil {
		attempts, runs, processes := s.submissions.Summary()
		fmt.Fprintf(out, "  submissions %d accepted in %d attempts; %d runs, %d processes\n", t.Submitted, attempts,
			runs, processes)
	}
	if s.readers != nil {
		failed, compared := s.readers.Summary()
		fmt.Fprintf(out, "  reads       %d linearizable, %d failed; %d digests compared\n", t.AppReads+t.ExecReads,
			failed, compared)
	}
	fmt.Fprintf(out, "  histories   %v\n", r.Check)
	for _, series := range s.probes {
		fmt.Fprintf(out, "  %-11s %s\n", series.Name+"s", probeSummary(series.Stop()))
	}
	if s.minutely != nil {
		fmt.Fprintf(out, "  schedule    %s\n", s.minutely.summary)
	}
	if s.connect != nil {
		fmt.Fprintf(out, "  Connect     %d queries succeeded, %d failed\n", len(s.connect.Find(spark.Round)),
			len(s.connect.Find(badRound)))
	}
}

// printUsage prints the first and the last reading of each resource.
func (s *scenario) printUsage(out io.Writer) {
	if s.observer == nil {
		return
	}
	for _, r := range resources {
		var all []string
		for _, d := range s.observer.daemons {
			if p := d.readings[r]; len(p) > 0 {
				all = append(all, fmt.Sprintf("%s %.0f to %.0f", d.id, p[0].Value, p[len(p)-1].Value))
			}
		}
		fmt.Fprintf(out, "  %-11s %s\n", r.name, strings.Join(all, ", "))
	}
}

func (s *scenario) page(verdict, summary string) timeline.Page {
	p := timeline.Page{Title: verdict, Command: s.command(), Summary: summary, Start: s.began, End: time.Now()}
	for _, e := range s.history {
		p.Faults = append(p.Faults,
			timeline.Span{Lane: string(e.kind), Start: e.start, End: e.end, Text: e.description})
	}
	for _, series := range s.probes {
		succeeded, excused := timeline.Series{Name: "succeeded"}, timeline.Series{Name: "failed without a quorum"}
		violated := timeline.Series{Name: "violation"}
		for _, r := range series.Stop() {
			into := &succeeded
			if s.history.violatedBy(r) {
				into = &violated
			} else if r.Err != nil {
				into = &excused
			}
			into.Points = append(into.Points, timeline.Point{At: r.Start, Value: r.Took().Seconds()})
		}
		p.Charts = append(p.Charts, timeline.Chart{Title: "Seconds for each " + series.Name,
			Series: []timeline.Series{succeeded, excused, violated}})
	}
	if s.observer == nil {
		return p
	}
	p.Leaders = s.observer.leaders
	for _, r := range resources {
		chart := timeline.Chart{Title: "Usage: " + r.name}
		for _, d := range s.observer.daemons {
			chart.Series = append(chart.Series, timeline.Series{Name: d.id, Points: d.readings[r]})
		}
		p.Charts = append(p.Charts, chart)
	}
	return p
}

// command returns the command line that repeats the run.
func (s *scenario) command() string {
	cmd := fmt.Sprintf("./scripts/chaos --seed %d --minutes %g --netns %s --jobs=%t", s.Seed, s.For.Minutes(),
		s.Network, s.Jobs)
	cmd += fmt.Sprintf(" --rate %d --stock-workers=%t --upgrade=%t", s.Rate, !s.ManagedUsers, s.Upgrade)
	if s.EachKind {
		cmd += " --each-kind"
	}
	if s.Race {
		cmd += " --race"
	}
	if s.Commit != "" {
		cmd += " --commit " + s.Commit
	}
	if len(s.Config.Faults) < len(kinds) {
		var names []string
		for _, k := range s.Config.Faults {
			names = append(names, string(k))
		}
		cmd += " --faults " + strings.Join(names, ",")
	}
	return cmd
}
