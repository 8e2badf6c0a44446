package settings

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Changes is the result of setting, unsetting or importing settings.
type Changes struct {
	Changes []Change `json:"changes"`
	// Skipped says for each property of an imported file why it is not stored.
	Skipped []string `json:"skipped"`
	DryRun  bool     `json:"dryRun"`
	// Silent has the masters that could not be asked whether they need a restart.
	Silent []string `json:"notAnswered"`
	Pending
}

// Change is what has happened to one setting.
type Change struct {
	Name     string `json:"name"`
	Action   string `json:"action"` // set, unset or unchanged
	Value    string `json:"value"`
	Previous string `json:"previous"`
	Effect   string `json:"effect"` // when it takes effect
}

// Pending lists the daemons that do not follow the stored settings.
type Pending struct {
	MastersToRestart []string `json:"mastersToRestart"`
	WorkersToReload  []string `json:"workersToReload"`
	// Overridden has "NAME on MASTER" for each stored setting that a master's own files replace.
	Overridden []string `json:"overridden"`
}

func pendingOf(replies []*clusterpb.ListSettingsReply) Pending {
	p := Pending{MastersToRestart: []string{}, WorkersToReload: []string{}, Overridden: []string{}}
	for _, r := range replies {
		if len(r.GetAwaitingRestart()) > 0 {
			p.MastersToRestart = append(p.MastersToRestart, r.GetMasterId())
		}
		for _, name := range r.GetOverridden() {
			p.Overridden = append(p.Overridden, name+" on "+r.GetMasterId())
		}
		p.WorkersToReload = append(p.WorkersToReload, r.GetOutdatedWorkers()...)
	}
	slices.Sort(p.WorkersToReload)
	p.WorkersToReload = slices.Compact(p.WorkersToReload)
	return p
}

func (p *Pending) lines(t *output.Table) {
	line := func(format string, names []string) {
		const most = 10
		if more := len(names) - most; more > 0 {
			names = append(slices.Clone(names[:most]), fmt.Sprintf("and %d more", more))
		}
		if len(names) > 0 {
			t.Line(format, strings.Join(names, ", "))
		}
	}
	line("Masters to restart, one at a time: %s", p.MastersToRestart)
	line("Workers to reload, with clusterctl worker reload --all: %s", p.WorkersToReload)
	line("The host's own value takes precedence for %s", p.Overridden)
}

// Table implements output.Result.
func (c *Changes) Table(t *output.Table) {
	var rows [][]string
	for _, each := range c.Changes {
		rows = append(rows, []string{each.Name, each.Action, each.Value, each.Previous, each.Effect})
	}
	t.Rows([]string{"SETTING", "CHANGE", "VALUE", "PREVIOUS", "TAKES EFFECT"}, rows)
	for _, reason := range c.Skipped {
		t.Line("Skipped: %s", output.Cell(reason))
	}
	if c.DryRun {
		t.Line("This was a dry run: nothing was changed.")
		return
	}
	c.lines(t)
	for _, addr := range c.Silent {
		t.Line("%s did not respond: run clusterctl settings when it is back", addr)
	}
}

// ChangesOf returns the result of a request, and asks the masters who has yet to follow it.
func ChangesOf(ctx context.Context, cl *client.Client, request *clusterpb.ChangeSettingsRequest,
	reply *clusterpb.ChangeSettingsReply) *Changes {
	out := &Changes{Changes: []Change{}, Skipped: []string{}, DryRun: request.GetDryRun(), Silent: []string{},
		Pending: pendingOf(nil)}
	for _, c := range reply.GetChanges() {
		out.Changes = append(out.Changes, Change{Name: c.GetName(), Action: c.GetAction(),
			Value: request.GetSet()[c.GetName()], Previous: c.GetPrevious(), Effect: c.GetEffect()})
	}
	if report, err := Fetch(ctx, cl); err == nil { // the change has succeeded in any case
		out.Pending, out.Silent = report.Pending, report.Silent
	}
	return out
}

var quoted = regexp.MustCompile(`^("[^"]*"|'[^']*')$`)

// Warnings returns a warning for each property that Spark accepts, but probably does not read as it is meant.
func Warnings(set map[string]string) (warnings []string) {
	for _, key := range slices.Sorted(maps.Keys(set)) {
		property := strings.TrimPrefix(key, config.ConnectDefaultPrefix)
		if name, isNear := appconf.NearMiss(property); isNear {
			warnings = append(warnings, fmt.Sprintf("unknown property %s, which Spark ignores: did you mean %s?", key,
				strings.TrimSuffix(key, property)+name))
		}
		if quoted.MatchString(set[key]) && !strings.HasSuffix(key, "JavaOptions") { // those are split as by a shell
			warnings = append(warnings, "quoted value of "+key+": Spark reads the quotes as part of the value")
		}
	}
	return warnings
}

// shellVariable matches what the format of properties makes of an assignment in a shell script.
var shellVariable = regexp.MustCompile(`^(export|[A-Z][A-Z0-9]*(_[A-Z0-9]+)+)$`)

// envFile is where the packaged services read their variables.
const envFile = "/etc/firesteel/spark-env.sh"

// checkKind returns an error for a file of another kind, of which every line would be skipped.
func checkKind(text []byte, names []string) error {
	switch isOfSpark := func(name string) bool { return strings.HasPrefix(name, "spark.") }; {
	case slices.ContainsFunc(names, isOfSpark):
		return nil
	case bytes.HasPrefix(text, []byte("#!")), slices.ContainsFunc(names, shellVariable.MatchString):
		return errors.New("it is a shell script such as spark-env.sh, which belongs to a host: copy it to " + envFile +
			" on each host, and restart the services")
	case len(names) > 0:
		return errors.New("it has no Spark property: import a spark-defaults.conf, whose names begin with spark")
	}
	return nil
}

// ParseFile returns the properties of a spark-defaults.conf that the cluster can store, and why it cannot store the
// others. Secrets therefore never leave this host.
func ParseFile(text []byte) (storable map[string]string, skipped []string, err error) {
	storable, err = config.ParseProperties(bytes.NewReader(text))
	if err != nil {
		return nil, nil, err
	}
	names := slices.Sorted(maps.Keys(storable))
	if err := checkKind(text, names); err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		err := config.CheckStored(name, storable[name])
		if shellVariable.MatchString(name) {
			err = fmt.Errorf("%s: an environment variable cannot be stored; set it in each host's %s", name, envFile)
		}
		if err != nil {
			skipped = append(skipped, err.Error())
			delete(storable, name)
		}
	}
	return storable, skipped, nil
}
