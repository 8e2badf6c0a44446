// Package crontime computes the due times of a cron expression in a time zone.
//
// Package cron parses the expression, and matches it against wall clock times. This package maps those to
// instants as Vixie cron does: a fixed time is due once on both days of a daylight saving change, and an
// expression that matches every hour follows the elapsed time.
package crontime

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // for hosts and images without a time zone database

	"github.com/robfig/cron/v3"
)

// Times is a parsed expression with its time zone.
type Times struct {
	wall   *cron.SpecSchedule // in UTC, which stands for the wall clock
	zone   *time.Location
	hourly bool
}

const (
	maxExpression = 500 // bytes
	allHours      = 1<<24 - 1
	usage         = "use five fields (minute, hour, day of month, month, day of week), such as '30 2 * * *', " +
		"or @hourly, @daily, @weekly, @monthly or @yearly"
)

// Parse returns the times of an expression in a zone, or an error for its author.
func Parse(expression string, zone *time.Location) (*Times, error) {
	wall, err := parse(expression)
	if err != nil {
		return nil, fmt.Errorf("invalid cron expression %.60q: %w", expression, err)
	}
	return &Times{wall: wall, zone: zone, hourly: wall.Hour&allHours == allHours}, nil
}

func parse(expression string) (*cron.SpecSchedule, error) {
	fields := strings.Fields(expression)
	switch {
	case len(expression) > maxExpression:
		return nil, fmt.Errorf("it is longer than %d bytes", maxExpression)
	case strings.Contains(expression, "TZ="):
		return nil, errors.New("the time zone is a separate setting: use --time-zone, or timeZone in a file")
	case len(fields) == 5:
		fields[4] = sundayAsZero(fields[4])
	case len(fields) != 1 || fields[0][0] != '@':
		return nil, errors.New(usage)
	default:
		fields[0] = strings.ToLower(fields[0])
	}
	parsed, err := cron.ParseStandard("TZ=UTC " + strings.Join(fields, " "))
	if err != nil && strings.Contains(err.Error(), "Atoi") {
		return nil, errors.New("a field has numbers, or three-letter names of months and days, with * , - and /; " +
			"L, W and # are not supported")
	} else if err != nil {
		return nil, fmt.Errorf("%w; %s", err, usage)
	}
	for i, size := range []int{60, 24}[:min(len(fields)-1, 2)] { // */90 does not mean every 90 minutes
		if step, _ := strconv.Atoi(strings.TrimPrefix(fields[i], "*/")); step > size {
			return nil, fmt.Errorf("a step of %d exceeds its field, which starts again after %d", step, size)
		}
	}
	wall, ok := parsed.(*cron.SpecSchedule)
	// Next looks five years ahead, which includes a leap year.
	if !ok || wall.Next(time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)).IsZero() {
		return nil, errors.New("it matches no date")
	}
	return wall, nil
}

var untilSunday = regexp.MustCompile(`(?i)^(?:([0-6]|mon|tue|wed|thu|fri|sat)-)?(?:7|sun)(?:/([1-7]))?$`)

// sundayAsZero rewrites the days of the week that end with Sunday, such as 7 or FRI-SUN, since package cron
// knows Sunday only as 0.
func sundayAsZero(field string) string {
	items := strings.Split(field, ",")
	for i, item := range items {
		m := untilSunday.FindStringSubmatch(item)
		if m == nil || m[1] == "" && m[2] != "" {
			continue
		}
		first, step := 7, 1
		if len(m[1]) == 1 {
			first = int(m[1][0] - '0')
		} else if m[1] != "" {
			first = 1 + strings.Index("montuewedthufrisat", strings.ToLower(m[1]))/3
		}
		if m[2] != "" {
			step = int(m[2][0] - '0')
		}
		var days []string
		for day := first; day <= 7; day += step {
			days = append(days, strconv.Itoa(day%7))
		}
		items[i] = strings.Join(days, ",")
	}
	return strings.Join(items, ",")
}

// Zone returns the time zone with an IANA name.
func Zone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	// The local zone may differ between masters.
	if err != nil || name == "" || name == "Local" || name == "localtime" {
		return nil, fmt.Errorf("unknown time zone %.60q: use an IANA name, such as Europe/Berlin or UTC", name)
	}
	return zone, nil
}

// Next returns the first due time after t, in the time zone; zero if there is none within five years.
func (c *Times) Next(t time.Time) time.Time {
	for {
		// The offset from UTC is constant from start to end.
		local := t.Truncate(time.Second).Add(time.Second).In(c.zone)
		start, end := local.ZoneBounds()
		if !end.IsZero() && !end.After(local) { // ZoneBounds ends a leap year a day early
			end = local.Add(time.Hour)
		}
		offset := offsetAt(local)
		after := t.UTC().Add(offset)
		if last := start.Add(-time.Second); !c.hourly && !start.IsZero() {
			// Continue from the last wall time before the change: skipped times are due, repeated ones are not.
			if before := last.UTC().Add(offsetAt(last)); t.Before(start) || before.After(after) {
				after = before
			}
		}
		wall := c.wall.Next(after)
		if wall.IsZero() {
			return wall
		}
		due := wall.Add(-offset).In(c.zone)
		if due.Before(start) {
			return start
		}
		if end.IsZero() || due.Before(end) {
			return due
		}
		t = end.Add(-time.Second)
	}
}

// Local returns t in the time zone.
func (c *Times) Local(t time.Time) time.Time { return t.In(c.zone) }

// Translate returns the time from which to continue after a due time that was computed with other time zone
// data, and has that data's offset. No later due time repeats its wall clock time or an earlier one. An
// expression that matches every hour does not go back for wall clock times that the new data skips.
func (c *Times) Translate(due time.Time) time.Time {
	wall := due.Add(offsetAt(due))
	same := wall.Add(-offsetAt(c.Local(due)))
	if later := wall.Add(-offsetAt(c.Local(same))); later.After(same) { // the offset changes between them
		same = later
	}
	if c.hourly && same.Before(due) {
		return due
	}
	return same
}

func offsetAt(t time.Time) time.Duration {
	_, seconds := t.Zone()
	return time.Duration(seconds) * time.Second
}

// At returns the time that a user means by a date or a time in the zone. A date means its first due time, or
// its beginning if it has none.
func (c *Times) At(text string) (time.Time, error) {
	if wall, err := time.Parse(time.DateOnly, text); err == nil {
		day := c.first(wall)
		if due := c.Next(day.Add(-time.Second)); due.Format(time.DateOnly) == text {
			return due, nil
		}
		return day, nil
	}
	iso := strings.Replace(text, " ", "T", 1)
	if t, err := time.Parse(time.RFC3339, iso); err == nil {
		return t.In(c.zone), nil
	}
	for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04"} {
		if wall, err := time.Parse(layout, iso); err == nil {
			return c.first(wall), nil
		}
	}
	return time.Time{}, fmt.Errorf("invalid date %.40q: use a date or a time such as 2026-03-01 or 2026-03-01T14:30",
		text)
}

// Between returns the due times from the beginning of one date to the end of another, or an error if there are more
// than limit.
func (c *Times) Between(from, to string, limit int) (all []time.Time, err error) {
	first, err1 := time.Parse(time.DateOnly, strings.TrimSpace(from))
	last, err2 := time.Parse(time.DateOnly, strings.TrimSpace(to))
	if err1 != nil || err2 != nil || last.Before(first) {
		return nil, errors.New("use two dates, the earlier one first, such as 2026-03-01..2026-03-07")
	}
	end := c.first(last.AddDate(0, 0, 1))
	for due := c.Next(c.first(first).Add(-time.Second)); !due.IsZero() && due.Before(end); due = c.Next(due) {
		if len(all) == limit {
			return nil, fmt.Errorf("it has more than %d due times; request those from %s later", limit,
				due.Format(time.DateOnly))
		}
		all = append(all, due)
	}
	if len(all) == 0 {
		return nil, errors.New("the schedule is not due on these dates")
	}
	return all, nil
}

// first returns when the wall clock first reaches a time, which is given in UTC.
func (c *Times) first(wall time.Time) time.Time {
	before := wall.Add(-24 * time.Hour).In(c.zone)
	t := wall.Add(-offsetAt(before)).In(c.zone)
	if offsetAt(t) == offsetAt(before) {
		return t
	}
	change, _ := t.ZoneBounds()
	if t = wall.Add(-offsetAt(t)).In(c.zone); t.Before(change) { // the change has skipped it
		return change
	}
	return t
}
