package ui

import (
	"html/template"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// failedTaskList is one page of the failed tasks of a detached job.
type failedTaskList struct {
	Failed, Ended int
	Rows          []failedTaskRow
	Problem       string // why the tasks cannot be read
	Pages         []Link // to the previous and the next tasks
	Command       string // prints all output
}

type failedTaskRow struct {
	Number, ExitCode int
	Input, Problem   string
	Output           template.HTML
	Cut              bool
}

// failedTasks returns the section with the failed tasks of a driver. It is hidden unless the driver, which may be
// nil, is that of a detached job whose output the user may read.
func (v *view) failedTasks(d *fsm.Driver) part {
	list := &failedTaskList{}
	section := part{"failed-tasks", "failed-tasks", list}
	isJob := d != nil && d.Workload() == fsm.WorkloadDetachedJob
	if !isJob || v.server.cfg.Jobs == nil || len(d.Job.Journal) == 0 || !v.read.MayReadDriver(d) {
		return section
	}
	skip, _ := strconv.Atoi(v.query.Get("failed")) // an invalid number selects the first page
	skip = max(skip, 0)
	found := v.server.journals.get(v.server.cfg.Jobs, journalKey{id: d.ID, folder: d.Job.Folder, skip: skip})
	*list = failedTaskList{Failed: found.failed, Ended: found.ended, Problem: sentence(found.problem),
		Command: "clusterctl run logs " + d.ID}
	for _, t := range found.tasks {
		row := failedTaskRow{Number: t.Item.Seq, ExitCode: t.Outcome.ExitCode, Input: t.Item.Input, Cut: t.Cut,
			Output: layout.LogLines(strings.ToValidUTF8(string(t.Output), "\uFFFD"))}
		if t.Outcome.Problem != "" || t.Outcome.Signal != 0 {
			row.Problem = sentence(t.Outcome.String())
		}
		list.Rows = append(list.Rows, row)
	}
	if skip > 0 {
		previous := strconv.Itoa(max(0, skip-failedTasksPerPage))
		list.Pages = append(list.Pages, Link{v.withQuery("failed", previous), "Previous failed tasks"})
	}
	if next := skip + len(found.tasks); next < found.failed {
		list.Pages = append(list.Pages, Link{v.withQuery("failed", strconv.Itoa(next)), "Next failed tasks"})
	}
	return section
}
