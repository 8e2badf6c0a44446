package crontime

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Doubt is a reason why a valid expression may not mean what its author intends.
type Doubt struct {
	Text string
	// Ambiguous is set if other schedulers reject it or run it at other times.
	Ambiguous bool
}

var (
	fieldNames = []string{"minute", "hour", "day of month", "month", "day of week"}
	// fieldSizes are the largest steps that do not exceed each field.
	fieldSizes = []int{60, 24, 31, 12, 7}
	anyStep    = regexp.MustCompile(`/(\d+)`)
	starRange  = regexp.MustCompile(`[*?]-`)
	// numericDay matches a day of the week that is a number, but no step.
	numericDay = regexp.MustCompile(`(^|[,-])\d`)
)

// Doubts returns the doubts about a valid expression.
func Doubts(expression string) (all []Doubt) {
	fields := strings.Fields(expression)
	if len(fields) != len(fieldNames) {
		return nil
	}
	add := func(ambiguous bool, format string, args ...any) {
		all = append(all, Doubt{Text: fmt.Sprintf(format, args...), Ambiguous: ambiguous})
	}
	for i, field := range fields {
		for _, m := range anyStep.FindAllStringSubmatch(field, -1) {
			if step, _ := strconv.Atoi(m[1]); step > fieldSizes[i] {
				add(true, "the step %d exceeds the %s field, so only its first value matches", step, fieldNames[i])
			}
		}
		if starRange.MatchString(field) {
			add(true, "the %s field %s matches every value, since a range cannot begin with *", fieldNames[i], field)
		}
	}
	day, weekday := fields[2], fields[4]
	isAny := func(field string) bool { return field == "*" || field == "?" || field == "*/1" }
	switch {
	case day == "?" && numericDay.MatchString(weekday):
		add(false, "day of week 1 is Monday, whereas in Quartz and on AWS it is Sunday: write names, such as MON-FRI")
	case isAny(day) || isAny(weekday):
	case day[0] == '*' || weekday[0] == '*':
		add(true, "it runs if either day field matches, whereas Linux cron requires both if one begins with *: "+
			"set one of them to *, or write the step with a range, such as 1-31/2, to mean either")
	default:
		add(false, "it runs on the days of the month %s, and also on every day of the week %s", day, weekday)
	}
	return all
}
