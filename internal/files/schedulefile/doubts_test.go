package schedulefile

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

func TestDoubts(t *testing.T) {
	for want, inputs := range map[string][]string{
		"rejected": {"0 0 1-7 * */7", "0 0 */2 * 1", "0/90 * * * *", "0-59/90 * * * *", "0 0/48 * * *", "0 0 */60 * *",
			"*-5 * * * *", "{{ds}}", "{{date:yyyyMMdd}}", "{{date-1}}", "{{ date | nodash }}", "{{DATE}}",
			"{{ macros.ds_add(ds, -1) }}", "{{job.start_time.iso_date}}", "{{ ds_nodash }}", "$(date +%F)",
			"`date`"},
		"warned": {"0 9 ? * 2-6", "0 0 1,15 * 1", "{{name}}", "{{ dataset }}", "“db”"},
		"accepted": {"*/15 * * * *", "0 0 */2 * *", "0 0 * * */2", "0 9 ? * MON-FRI", "0 0 * * 1-5", "{{ date }}",
			"{{APP_ID}}", `{"a":{"b":1}}`, "Müller", "ÅÄÖÜ"},
	} {
		for _, input := range inputs {
			spec := &fsm.ScheduleSpec{Cron: "@daily", Args: []string{input}}
			if len(strings.Fields(input)) == 5 && input[0] != '{' {
				spec = &fsm.ScheduleSpec{Cron: input}
			}
			got := "accepted"
			if CheckUnambiguous(spec, nil) != nil {
				got = "rejected"
			} else if len(Warnings(spec)) > 0 {
				got = "warned"
			}
			if got != want || CheckUnambiguous(spec, spec) != nil {
				t.Errorf("%s is %s, want %s; if it is stored: %v", input, got, want, CheckUnambiguous(spec, spec))
			}
		}
	}
}

func TestZoneInAnotherCase(t *testing.T) {
	for given, want := range map[string]string{"": "UTC", "utc": "UTC", "america/new_york": "America/New_York",
		"Europe/Isle_of_Man": "Europe/Isle_of_Man", "mars": "mars"} {
		if got := zoneName(given); got != want {
			t.Errorf("%q is stored as %q, want %q", given, got, want)
		}
	}
}
