package layout

import (
	"fmt"
	"html/template"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/units"
)

// functions are those of all templates. Times and durations are in milliseconds, times since the
// epoch.
var functions = template.FuncMap{
	"asset": Asset, "count": Count[int], "plural": Plural, "size": Size, "memory": Memory, "bar": Bar, "sign": Sign,
	"percent": Percent, "lasted": Lasted, "since": Since, "clock": Clock, "second": Second, "iso": ISO, "log": LogLines,
	"join": strings.Join,
}

// Count formats a number with thousands separators: 1,000.
func Count[T int | int64 | uint64](n T) string { return units.Count(n) }

// Plural formats a number with its noun: 1 worker, 1,000 workers.
func Plural(n int, noun string) string { return units.Plural(n, noun) }

// Size formats a number of bytes with at most three digits: 512 B, 48.2 MiB, 900 GiB.
func Size(bytes int64) string { return units.Bytes(bytes) }

// Memory is Size for a number of MiB, the unit in which Spark counts memory.
func Memory(mib int) string { return units.MiB(mib) }

// Percent returns how much of all a part is, from 0 to 100. Only 0 is 0 and only all is 100.
func Percent(part, all int64) int {
	switch {
	case part <= 0 || all <= 0:
		return 0
	case part >= all:
		return 100
	}
	return int(min(99, max(1, math.Round(float64(part)/float64(all)*100))))
}

// Bar returns the classes of an element that is a bar: of all, so much is allocated. With a third
// number, so much is really used; a negative one means that this is not known.
func Bar(allocated, all int, used ...float64) string {
	s := "a" + strconv.Itoa(Percent(int64(allocated), int64(all)))
	if len(used) > 0 && used[0] >= 0 {
		s += " u" + strconv.Itoa(Percent(int64(used[0]*1000), int64(all)*1000))
	}
	return s
}

// Sign returns the class that puts a sign before a state, which may have qualifiers: "RUNNING (idle)".
func Sign(state string) string {
	switch state, _, qualified := strings.Cut(state, " ("); state {
	case "ALIVE":
		if !qualified {
			return "run"
		}
	case "RUNNING", "READY", "SPARE", "ACTIVE":
		return "run"
	case "WAITING", "SUBMITTED", "RELAUNCHING", "LAUNCHING", "PENDING", "STARTING", "WARMING", "RETRYING":
		return "wait"
	case "FINISHED", "EXITED", "RELEASED", "SUCCEEDED":
		return "done"
	case "KILLED", "STOPPING", "STOPPED", "PAUSED":
		return "stop"
	case "DECOMMISSIONED":
		return "drain"
	case "FAILED", "ERROR", "LOST", "DEAD", "FAILING", "MISSED":
		return "fail"
	}
	return "doubt"
}

const (
	second = int64(1000)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
)

// Lasted writes the duration of something that has ended, with two units at most: 58 ms, 1.4 s, 1 min 12 s, 3 h 2 min.
func Lasted(ms int64) string {
	ms = max(ms, 0)
	switch {
	case ms < second:
		return fmt.Sprintf("%d ms", ms)
	case ms < 10*second:
		return strconv.FormatFloat(float64(ms/100)/10, 'f', -1, 64) + " s"
	case ms < minute:
		return fmt.Sprintf("%d s", ms/second)
	case ms < hour:
		return twoUnits(ms, minute, "min", second, "s")
	case ms < day:
		return twoUnits(ms, hour, "h", minute, "min")
	}
	return twoUnits(ms, day, "d", hour, "h")
}

// Since writes a duration that goes on. After the first minute it changes once a minute, so that a
// page which is kept up to date is not sent every second.
func Since(from, now int64) string {
	ms := max(now-from, 0)
	switch {
	case ms < minute:
		return fmt.Sprintf("%d s", ms/second)
	case ms < hour:
		return fmt.Sprintf("%d min", ms/minute)
	}
	return Lasted(ms)
}

func twoUnits(ms, large int64, name string, small int64, smallName string) string {
	if rest := ms % large / small; rest > 0 {
		return fmt.Sprintf("%d %s %d %s", ms/large, name, rest, smallName)
	}
	return fmt.Sprintf("%d %s", ms/large, name)
}

func at(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

// Clock writes a time as seen now: 10:39:07 today, 14 Dec 22:03 this year, else 14 Dec 2025.
func Clock(ms, now int64) string {
	t, n := at(ms), at(now)
	switch {
	case t.Year() != n.Year():
		return t.Format("2 Jan 2006")
	case t.YearDay() != n.YearDay():
		return t.Format("2 Jan 15:04")
	}
	return t.Format("15:04:05")
}

// Second writes the time of the day, and ISO the whole time for programs.
func Second(ms int64) string { return at(ms).Format("15:04:05") }
func ISO(ms int64) string    { return at(ms).Format(time.RFC3339) }
