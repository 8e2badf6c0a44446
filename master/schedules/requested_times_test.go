package schedules

import (
	"fmt"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestYesterdayIsInTheTimeZoneOfTheSchedule(t *testing.T) {
	at := time.Date(2026, 3, 1, 20, 0, 0, 0, time.UTC).UnixMilli() // it is 2 March in Tokyo
	got, err := requestedTimes(&fsm.ScheduleSpec{Cron: "30 2 * * *", TimeZone: "Asia/Tokyo"}, "yesterday..today", at)
	if want := "[2026-03-01 02:30:00 +0900 JST 2026-03-02 02:30:00 +0900 JST]"; fmt.Sprint(got) != want || err != nil {
		t.Errorf("got %v (%v), want %s", got, err, want)
	}
}
