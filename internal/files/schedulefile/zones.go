package schedulefile

import (
	"cmp"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/crontime"
)

// zoneMaxAge is how long a time zone is used before it is read again, since the host's data can be updated.
const zoneMaxAge = 5 * time.Second

// zones has a cachedZone for each valid name, since loading one reads a file.
var zones sync.Map

type cachedZone struct {
	location *time.Location
	loaded   time.Time
}

func zone(name string) (*time.Location, error) {
	entry, _ := zones.Load(name)
	cached, known := entry.(cachedZone)
	if known && time.Since(cached.loaded).Abs() < zoneMaxAge {
		return cached.location, nil
	}
	location, err := crontime.Zone(name)
	if err != nil && known { // the file is being replaced
		location, err = cached.location, nil
	}
	if err == nil && name == path.Clean(name) { // other spellings are countless
		zones.Store(name, cachedZone{location: location, loaded: time.Now()})
	}
	return location, err
}

var wordOfZone = regexp.MustCompile(`[a-z]+`)

// zoneName returns the name to store for a time zone, which may be empty or in another case.
func zoneName(given string) string {
	capitalized := wordOfZone.ReplaceAllStringFunc(strings.ToLower(given), func(word string) string {
		return strings.ToUpper(word[:1]) + word[1:]
	})
	for _, name := range []string{cmp.Or(given, "UTC"), strings.ToUpper(given), capitalized} {
		if _, err := zone(name); err == nil {
			return name
		}
	}
	return given
}

// In returns a time in milliseconds since the epoch in a schedule's time zone, or in UTC if this host lacks that.
func In(timeZone string, ms int64) time.Time {
	if z, err := zone(timeZone); err == nil {
		return time.UnixMilli(ms).In(z)
	}
	return time.UnixMilli(ms).UTC()
}

// Times returns the due times of a schedule.
func Times(s *fsm.ScheduleSpec) (*crontime.Times, error) {
	z, err := zone(s.TimeZone)
	if err != nil {
		return nil, err
	}
	return crontime.Parse(s.Cron, z)
}

// Through returns the time after which the next due time of a schedule comes. That is Schedule.Through, unless
// the last due time was computed with other time zone data: the schedule then continues from its wall clock time.
func Through(sc *fsm.Schedule, times *crontime.Times) int64 {
	last := sc.LastDue
	if last == nil || last.TimeZone != sc.Spec.TimeZone || last.At > sc.Through {
		return sc.Through
	}
	same := times.Translate(time.UnixMilli(last.At).In(time.FixedZone("", last.Offset))).UnixMilli()
	if last.At == sc.Through {
		return same
	}
	return max(same, sc.Through)
}
