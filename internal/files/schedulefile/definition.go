// Package schedulefile checks the definitions of schedules, and reads and writes the schedule file, which is YAML
// or JSON. The file is described in docs/user-guide/schedules.md.
package schedulefile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// DefaultRetryDelay is the wait before the first retry.
const DefaultRetryDelay = time.Minute

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// CheckName returns an error unless a schedule or a webhook can have a name.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid name %.70q: use up to 63 letters, digits, '.', '_' and '-', beginning with a "+
			"letter or digit", name)
	}
	return nil
}

// Spec returns the stored form of a definition, with its defaults. If the definition is invalid, it returns
// the key of the file that is at fault, and why.
func Spec(d *clusterpb.ScheduleDefinition) (spec *fsm.ScheduleSpec, key string, err error) {
	r := driverspec.Reduce(d.GetDriver())
	spec = &fsm.ScheduleSpec{
		Cron: strings.Join(strings.Fields(d.GetCron()), " "), TimeZone: zoneName(d.GetTimeZone()),
		Retries: int(d.GetRetries()), RetryDelayMS: cmp.Or(d.GetRetryDelayMs(), DefaultRetryDelay.Milliseconds()),
		TimeLimitMS: d.GetTimeLimitMs(), AllowOverlap: d.GetAllowOverlap(), Group: d.GetGroup(),
		Notify:      slices.Compact(slices.Sorted(slices.Values(d.GetNotify()))),
		AppResource: r.GetAppResource(), MainClass: r.GetMainClass(), Args: r.GetArgs(),
		Properties: r.GetProperties(), Environment: r.GetEnvironment(), SparkVersion: r.GetSparkVersion(),
	}
	if err := CheckName(d.GetName()); err != nil {
		return nil, "name", err
	}
	key, err = check(spec)
	return spec, key, err
}

func check(s *fsm.ScheduleSpec) (key string, err error) {
	invalidDuration := func(ms int64) bool { return ms < 1000 || ms > fsm.MaxScheduleDurationMS }
	if _, err := zone(s.TimeZone); err != nil {
		return "timeZone", err
	}
	if _, err := Times(s); err != nil {
		return "cron", err
	}
	switch {
	case s.Retries < 0 || s.Retries > fsm.MaxScheduleRetries:
		return "retries", fmt.Errorf("invalid number of retries %d: use 0 to %d", s.Retries, fsm.MaxScheduleRetries)
	case invalidDuration(s.RetryDelayMS):
		return "retryDelay", errors.New("invalid retry delay: use 1 second to 365 days")
	case s.TimeLimitMS != 0 && invalidDuration(s.TimeLimitMS):
		return "timeLimit", errors.New("invalid time limit: use 1 second to 365 days")
	case s.AppResource == "":
		return "app", errors.New("the application is required")
	case s.Size() > fsm.MaxScheduleBytes:
		return "name", fmt.Errorf("definition too large: it has %d bytes, and the limit is %d; put large values "+
			"into an uploaded file", s.Size(), fsm.MaxScheduleBytes)
	case s.Properties[appconf.IdempotencyKey] != "":
		return "conf", fmt.Errorf("%s cannot be combined with a schedule", appconf.IdempotencyKey)
	}
	_, err = Request(s, time.Time{})
	return "app", err
}

// Definition is the inverse of Spec. It shares nothing with the state.
func Definition(name string, s *fsm.ScheduleSpec) *clusterpb.ScheduleDefinition {
	return &clusterpb.ScheduleDefinition{
		Name: name, Cron: s.Cron, TimeZone: s.TimeZone, Retries: int32(s.Retries), RetryDelayMs: s.RetryDelayMS,
		TimeLimitMs: s.TimeLimitMS, AllowOverlap: s.AllowOverlap, Notify: slices.Clone(s.Notify), Group: s.Group,
		Driver: &clusterpb.SubmitDriverRequest{
			AppResource: s.AppResource, MainClass: s.MainClass, Args: slices.Clone(s.Args),
			Properties: maps.Clone(s.Properties), Environment: maps.Clone(s.Environment), SparkVersion: s.SparkVersion,
		},
	}
}

// Program returns the main class, or the file name of a Python or R program.
func Program(s *fsm.ScheduleSpec) string { return cmp.Or(s.MainClass, path.Base(s.AppResource)) }
