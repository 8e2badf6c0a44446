package view

import (
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/files/schedulefile"
)

// maxMissingShown is how many missing times of backfills a text lists.
const maxMissingShown = 10

// Failure explains why the schedule is FAILING, and is empty otherwise.
func (s Schedule) Failure() string {
	if s.State != ScheduleFailing {
		return ""
	}
	var texts []string
	if s.FailedDue != 0 {
		texts = append(texts, "The run for "+s.Clock(s.FailedDue)+" has failed or was missed. A run for that time, "+
			"or a later one, must succeed.")
	}
	if len(s.MissingDue) > 0 {
		texts = append(texts, s.incompleteBackfill())
	}
	return strings.Join(texts, " ")
}

// incompleteBackfill lists the missing times, with the commands that resolve them.
func (s Schedule) incompleteBackfill() string {
	shown := s.MissingDue[:min(len(s.MissingDue), maxMissingShown)]
	times := strings.Join(each(shown, s.Clock), ", ")
	if omitted := len(s.MissingDue) - len(shown); omitted > 0 {
		times += fmt.Sprintf(" and %d more", omitted)
	}
	first := schedulefile.In(s.TimeZone, int64(shown[0])).Format(time.RFC3339)
	return fmt.Sprintf("A backfill is incomplete: no run has succeeded for %s. Repeat each time, as in "+
		"clusterctl schedule run %s --date %s, or dismiss them all with clusterctl schedule resume %[2]s.",
		times, s.FullName(), first)
}
