package schedulefile

import (
	"regexp"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

var placeholder = regexp.MustCompile(`\{\{ *([A-Za-z_]+) *\}\}`)

var placeholders = map[string]func(due time.Time) string{
	"date": func(due time.Time) string { return due.Format(time.DateOnly) },
	"time": func(due time.Time) string { return due.Format(time.RFC3339) },
	"yesterday": func(due time.Time) string {
		year, month, day := due.Date()
		return time.Date(year, month, day-1, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	},
}

// Request returns the submission of the run for a due time, which must be in the schedule's time zone.
func Request(s *fsm.ScheduleSpec, due time.Time) (*clusterpb.SubmitDriverRequest, error) {
	fill := func(text string) string {
		return placeholder.ReplaceAllStringFunc(text, func(match string) string {
			if value, known := placeholders[placeholder.FindStringSubmatch(match)[1]]; known {
				return value(due)
			}
			return match
		})
	}
	r := Definition("", s).GetDriver()
	for i, arg := range r.Args {
		r.Args[i] = fill(arg)
	}
	for _, values := range []map[string]string{r.Properties, r.Environment} {
		for key, value := range values {
			values[key] = fill(value)
		}
	}
	return r, driverspec.Complete(r)
}
