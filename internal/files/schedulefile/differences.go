package schedulefile

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/redact"
)

// uploadURL matches the beginning of an upload's URL. The group has the first digits of its digest.
var uploadURL = regexp.MustCompile(`upload://([0-9a-f]{8})[0-9a-f]*/([^,"]*)`)

// Differences returns a line for each setting that differs between two definitions, with its key in the file.
func Differences(before, after *fsm.ScheduleSpec) (lines []string) {
	add := func(key, was, is string, secret bool) {
		show := func(value string) string {
			if secret && value != "" {
				return redact.Mark
			}
			return cmp.Or(fmt.Sprintf("%.200s", uploadURL.ReplaceAllString(value, "$2 ($1)")), "(none)")
		}
		if was != is {
			lines = append(lines, key+": "+show(was)+" -> "+show(is))
		}
	}
	a, b := Definition("", before), Definition("", after)
	for _, f := range fields {
		if f.Key != "conf" && f.Key != "env" {
			add(f.Key, strings.Trim(f.Format(a), `"`), strings.Trim(f.Format(b), `"`), false)
		}
	}
	addMap := func(prefix string, was, is map[string]string) {
		keys := slices.AppendSeq(slices.Collect(maps.Keys(was)), maps.Keys(is))
		for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
			isSecret := func(value string) bool {
				return redact.IsSecret(key, value) || redact.Text(key+"="+value) != key+"="+value
			}
			add(prefix+key, quoted(was, key), quoted(is, key), isSecret(was[key]) || isSecret(is[key]))
		}
	}
	addMap("conf ", before.Properties, after.Properties)
	addMap("env ", before.Environment, after.Environment)
	return lines
}

// quoted returns a value on one line, and "" if it is not set.
func quoted(values map[string]string, key string) string {
	value, set := values[key]
	if set && (value == "" || strings.Contains(value, "\n")) {
		return fmt.Sprintf("%q", value)
	}
	return value
}
