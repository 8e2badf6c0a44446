package schedulefile

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/files/crontime"
)

var (
	anyPlaceholder = regexp.MustCompile(`\{\{\s*(.*?)\s*\}\}`)
	// sparkPlaceholder matches names such as APP_ID, which Spark replaces.
	sparkPlaceholder = regexp.MustCompile(`^[A-Z][A-Z0-9_]*$`)
	// foreignPlaceholder matches the times of Airflow, Databricks, Argo and Kestra, and variations of Firesteel's.
	foreignPlaceholder = regexp.MustCompile(`(?i)^((date|time|yesterday|today|tomorrow|now|ds|ts|logical_date|` +
		`execution_date|start_date|start_time)\b|(ds|ts|prev|next|yesterday|tomorrow|data_interval)_|` +
		`(macros|dag_run|job|workflow|trigger|execution)\.)`)
	shellDate         = regexp.MustCompile("(?i)(\\$[({]|`) *date\\b")
	typographicQuotes = regexp.MustCompile(`^[“„‘«].*[”“’»]$`)
	gmtZone           = regexp.MustCompile(`^Etc/GMT([+-])([1-9]\d?)$`)
)

// ownFlags are flags of clusterctl that are easily put after the application by mistake.
var ownFlags = []string{"--notify", "--retries", "--time-zone", "--time-limit", "--secret", "--connect"}

// doubts returns the likely mistakes in a valid definition.
func doubts(s *fsm.ScheduleSpec) (all []crontime.Doubt) {
	add := func(ambiguous bool, format string, args ...any) {
		all = append(all, crontime.Doubt{Text: fmt.Sprintf(format, args...), Ambiguous: ambiguous})
	}
	for _, d := range crontime.Doubts(s.Cron) {
		add(d.Ambiguous, "ambiguous cron expression %.60q: %s", s.Cron, d.Text)
	}
	if m := gmtZone.FindStringSubmatch(s.TimeZone); m != nil {
		add(false, "the time zone %s is UTC%s%s, with the opposite sign", m[0],
			map[string]string{"+": "-", "-": "+"}[m[1]], m[2])
	}
	texts := slices.Concat(s.Args, slices.Collect(maps.Values(s.Properties)),
		slices.Collect(maps.Values(s.Environment)))
	for _, text := range texts {
		for _, m := range anyPlaceholder.FindAllStringSubmatch(text, -1) {
			ours := placeholders[m[1]] != nil && placeholder.MatchString(m[0])
			if !ours && (!sparkPlaceholder.MatchString(m[1]) || placeholders[strings.ToLower(m[1])] != nil) {
				add(foreignPlaceholder.MatchString(m[1]), "unknown placeholder %.40q is not replaced: use "+
					"{{date}}, {{yesterday}} or {{time}}", m[0])
			}
		}
		if shellDate.MatchString(text) {
			add(true, "no shell expands %.40q: use {{date}}, {{yesterday}} or {{time}}", text)
		}
		if typographicQuotes.MatchString(text) {
			add(false, "the typographic quotes of %.40q are part of the value: use straight ones", text)
		}
	}
	for _, arg := range s.Args {
		if flag, _, _ := strings.Cut(arg, "="); slices.Contains(ownFlags, flag) {
			add(false, "%s is passed to the application: a flag of the schedule must precede it", flag)
		}
	}
	if strings.EqualFold(s.Properties[appconf.DriverSuperviseKey], "true") {
		add(false, "a supervised driver is restarted until it succeeds, so its failures are neither retried nor "+
			"reported: use --retries instead, or set --time-limit")
	}
	slices.SortFunc(all, func(a, b crontime.Doubt) int { return strings.Compare(a.Text, b.Text) })
	return slices.Compact(all)
}

// Warnings returns the likely mistakes in a valid definition.
func Warnings(s *fsm.ScheduleSpec) (warnings []string) {
	for _, d := range doubts(s) {
		warnings = append(warnings, d.Text)
	}
	return warnings
}

// CheckUnambiguous returns an error if a valid definition would run at other times, or with other arguments, than it
// does elsewhere. What the stored definition already has is accepted; stored may be nil.
func CheckUnambiguous(s, stored *fsm.ScheduleSpec) error {
	for _, d := range doubts(s) {
		if d.Ambiguous && (stored == nil || !slices.Contains(doubts(stored), d)) {
			return fmt.Errorf("%s. To keep it as it is, add --literal", d.Text)
		}
	}
	return nil
}
