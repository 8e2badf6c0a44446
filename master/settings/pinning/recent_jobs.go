package pinning

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// No pin can reach a job that will be submitted from a terminal or another scheduler. The retained drivers show whose
// jobs a changed default is likely to concern.

// maxListedPrograms is the number of a user's programs that a change names.
const maxListedPrograms = 5

// userJobs has the recent jobs of one user.
type userJobs struct {
	user     string
	programs []string // sorted and distinct
}

func (u userJobs) String() string {
	if rest := len(u.programs) - maxListedPrograms; rest > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(u.programs[:maxListedPrograms], ", "), rest)
	}
	return strings.Join(u.programs, ", ")
}

// programsByUser collects userJobs.
type programsByUser map[string][]string

func (all programsByUser) add(user, program string) {
	user = cmp.Or(user, "anonymous")
	all[user] = append(all[user], program)
}

func (all programsByUser) sorted() (found []userJobs) {
	for _, user := range slices.Sorted(maps.Keys(all)) {
		slices.Sort(all[user])
		found = append(found, userJobs{user: user, programs: slices.Compact(all[user])})
	}
	return found
}

// recentDrivers returns the live and the retained drivers.
func recentDrivers(s *fsm.State) []*fsm.Driver {
	return slices.Concat(slices.Collect(s.Drivers()), slices.Collect(s.CompletedDrivers()))
}

func userOf(d *fsm.Driver) string { return cmp.Or(d.Admission.Principal, d.Owner, d.User) }

func programOf(d *fsm.Driver) string { return cmp.Or(d.Program, d.ID) }

// recentJobs returns the recent drivers that users have submitted themselves and that match, by user.
func recentJobs(s *fsm.State, matches func(d *fsm.Driver, properties map[string]string) bool) []userJobs {
	programs := programsByUser{}
	for _, d := range recentDrivers(s) {
		isSubmitted := d.Scheduled == nil && d.Server == nil && d.Job == nil
		if isSubmitted && matches(d, propertiesOf(d)) {
			programs.add(userOf(d), programOf(d))
		}
	}
	return programs.sorted()
}

// propertiesOf returns the properties with which a driver was submitted; none if its description is not retained.
func propertiesOf(d *fsm.Driver) map[string]string {
	description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil {
		return nil
	}
	return driverspec.CommandOf(&description.Command).Properties()
}

// noteSiteTables adds a change if submitted drivers get other tables.
func (p *conversion) noteSiteTables() {
	before, after := p.resolve(jobconf.Work{})
	if maps.Equal(before.Tables(), after.Tables()) {
		return
	}
	getsFiles := func(d *fsm.Driver, properties map[string]string) bool {
		return d.Client == nil && properties[jobconf.SubmitTimeKey] == "" && properties[config.KeySparkDefaults] == ""
	}
	text := "Drivers that are submitted from now on use the tables that the masters' spark-defaults.conf specifies, " +
		"like notebooks."
	for _, jobs := range recentJobs(p.before, getsFiles) {
		text += fmt.Sprintf(" This concerns user %s (%s).", jobs.user, jobs)
	}
	p.note(fsm.UpgradeChange{
		Subject:   "submissions",
		Text:      text + " To keep them from that, store the former value, and restart the masters.",
		Remedy:    "clusterctl settings set " + config.KeySparkDefaults + "=false",
		OfDefault: true,
	})
}
