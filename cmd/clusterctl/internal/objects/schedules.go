package objects

import (
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
)

// Schedules renders a list of schedules.
func Schedules(t *output.Table, list *view.ScheduleList) {
	if len(list.Schedules) == 0 {
		t.Line("No schedules. To create one, run: clusterctl schedule create NAME --cron EXPRESSION APP")
		return
	}
	var rows [][]string
	for _, s := range list.Schedules {
		next, last := "", ""
		if len(s.Next) > 0 {
			next = s.Clock(s.Next[0])
		}
		if len(s.Runs) > 0 {
			last = s.Runs[0].State + " " + s.Clock(s.Runs[0].Due)
		}
		rows = append(rows, []string{s.FullName(), s.StateText(), s.Cron, next, last, strings.Join(s.Notify, ",")})
	}
	t.Rows([]string{"SCHEDULE", "STATE", "CRON", "NEXT", "LATEST RUN", "NOTIFY"}, rows)
}

// Schedule renders a schedule with its runs.
func Schedule(t *output.Table, s view.Schedule) {
	t.Line("%-11s %s", "Schedule", s.FullName())
	t.Line("%-11s %s", "State", s.StateText())
	for _, a := range s.Attributes() {
		t.Line("%-11s %s", a.Label, a.Value)
	}
	if s.Blocked != "" {
		t.Line("%-11s %s", "Blocked", s.Blocked)
	}
	if failure := s.Failure(); failure != "" {
		t.Line("%-11s %s", "Failure", failure)
	}
	for _, warning := range s.Warnings {
		t.Line("%-11s %s", "Warning", warning)
	}
	if len(s.Runs) == 0 {
		return
	}
	var rows [][]string
	for _, run := range s.Runs {
		attempts, took := "", ""
		if run.Attempts > 0 {
			attempts = output.Itoa(run.Attempts)
			took = (time.Duration(run.Duration(time.Now().UnixMilli())) * time.Millisecond).Round(time.Second).String()
		}
		rows = append(rows, []string{strconv.FormatUint(run.Number, 10), s.DueText(run), run.State, attempts, took,
			run.Driver(), output.FirstLine(run.Reason)})
	}
	t.Line("")
	t.Rows([]string{"RUN", "FOR", "STATE", "ATTEMPTS", "DURATION", "DRIVER", "REASON"}, rows)
}

// ScheduleChanges renders created or applied schedules with their next times.
func ScheduleChanges(t *output.Table, all *view.ScheduleChanges) {
	for _, c := range all.Changes {
		s := c.Schedule
		for _, difference := range c.Differences {
			t.Line("%s: %s", s.Name, difference)
		}
		if len(s.Next) == 0 {
			t.Line("%s: %s; it is %s", s.Name, c.Action, s.State)
			continue
		}
		t.Line("%s: %s; next runs:", s.Name, c.Action)
		for _, next := range s.Next {
			t.Line("  %s", s.Clock(next))
		}
	}
	if len(all.Changes) == 0 {
		t.Line("The file has no schedules.")
	} else if all.DryRun {
		t.Line("Dry run: no schedule was changed.")
	}
}

// Webhooks renders a list of webhooks.
func Webhooks(t *output.Table, list *view.WebhookList) {
	if len(list.Webhooks) == 0 {
		t.Line("No webhooks. An administrator can add one with: clusterctl webhook set NAME URL")
		return
	}
	var rows [][]string
	for _, w := range list.Webhooks {
		rows = append(rows, []string{w.Name, w.Host, output.Itoa(w.Pending), strconv.FormatUint(w.Dropped, 10),
			t.Clock(w.Delivered), w.Format, w.Error})
	}
	t.Rows([]string{"WEBHOOK", "HOST", "PENDING", "DROPPED", "LAST DELIVERY", "FORMAT", "ERROR"}, rows)
}
