package backup

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// ScheduleNotice lists the schedules that run after a restore of a state, or returns "" if there are none.
// kept reports whether the cluster keeps its own version of a schedule.
func ScheduleNotice(s *fsm.State, kept func(fsm.ScheduleKey) bool) string {
	var list strings.Builder
	for sc := range s.Schedules() {
		if !sc.Paused && !s.OwnerRemoved(sc) && !kept(sc.Key) {
			fmt.Fprintf(&list, "  %s  (%s, %s)\n", sc.Key, sc.Spec.Cron, sc.Spec.TimeZone)
		}
	}
	if list.Len() == 0 {
		return ""
	}
	return "After the restore, these schedules run at their next due time, even if they were paused or removed\n" +
		"after the backup. To prevent that, run clusterctl schedule pause NAME before that time.\n" + list.String()
}
