// Package settings fetches the effective settings of all masters, and compares them.
package settings

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

type Report struct {
	Settings  []Setting `json:"settings"`
	NotListed int       `json:"notListed"` // defaults, without --all
	Differ    []string  `json:"differ"`    // names of settings that are not the same on all masters
	Silent    []string  `json:"notAnswered"`
	// Stored has NAME=VALUE for each setting that the cluster stores, whether or not it is effective yet.
	Stored []string `json:"stored"`
	Pending

	described   bool     // the table has the descriptions
	ineffective []string // the entries of Stored that no row shows
	awaited     []string // the names of the settings for which a master needs a restart
}

// Setting is a value of a setting, with the masters that have it.
type Setting struct {
	Name    string   `json:"name"`
	Value   string   `json:"value"`
	Given   bool     `json:"given"` // otherwise the value is the default
	Masters []string `json:"masters"`
	// Description is empty for a property that masters do not read.
	Description string `json:"description"`
	Stored      bool   `json:"stored"` // the value is the cluster's
}

func (s *Report) Table(t *output.Table) {
	header := []string{"SETTING", "VALUE", "SOURCE", "MASTERS", "DESCRIPTION"}
	if !s.described {
		header = header[:len(header)-1]
	}
	var rows [][]string
	for _, each := range s.Settings {
		source := "default"
		if each.Stored {
			source = "cluster"
		} else if each.Given {
			source = "configured"
		}
		if strings.HasPrefix(each.Description, "ignored: ") {
			source += ", ignored"
		}
		row := []string{each.Name, each.Value, source, strings.Join(each.Masters, ", "), each.Description}
		rows = append(rows, row[:len(header)])
	}
	t.Rows(header, rows)
	if s.NotListed > 0 {
		t.Line("%s not shown; use clusterctl settings --all", units.Plural(s.NotListed, "default setting"))
	}
	if len(s.Differ) > 0 {
		t.Line("Masters differ in %s: a result can depend on the master that a client reaches",
			strings.Join(s.Differ, ", "))
	}
	for _, setting := range s.ineffective {
		t.Line("Stored, but not effective on any master: %s", output.Cell(setting))
	}
	stored := map[string]string{}
	for _, setting := range s.Stored {
		name, value, _ := strings.Cut(setting, "=")
		stored[name] = value
	}
	for _, warning := range config.StoredWarnings(stored) {
		t.Line("Warning: %s", output.Cell(warning))
	}
	s.lines(t)
	for _, addr := range s.Silent {
		t.Line("%s did not respond", addr)
	}
}

// ofOneMaster are settings that differ between masters because each has its own machine.
var ofOneMaster = map[string]bool{"SPARK_MASTER_HOST": true, "SPARK_PUBLIC_DNS": true, "SPARK_MASTER_PORT": true,
	appconf.MasterUIPortKey: true, appconf.MasterRESTPortKey: true, appconf.MasterRESTHostKey: true,
	appconf.UIHostsKey: true}

// Fetch asks every master for its settings.
func Fetch(ctx context.Context, cl *client.Client) (*Report, error) {
	cl.Discover(ctx)
	all, failed := client.Each(ctx, cl,
		func(ctx context.Context, conn *grpc.ClientConn) (*clusterpb.ListSettingsReply, error) {
			return clusterpb.NewAdminClient(conn).ListSettings(ctx, &clusterpb.ListSettingsRequest{})
		})
	byID := map[string]*clusterpb.ListSettingsReply{} // a master may have two addresses
	for _, r := range all {
		byID[r.Value.GetMasterId()] = r.Value
	}
	replies := slices.Collect(maps.Values(byID))
	if len(replies) == 0 {
		return nil, cl.Unavailable(failed, 0)
	}
	out := mergeSettings(replies)
	for _, f := range failed {
		out.Silent = append(out.Silent, f.Address)
	}
	return out, nil
}

// Advice returns what makes the masters' settings equal, or "" if no difference is known.
func Advice(ctx context.Context, cl *client.Client) string {
	r, err := Fetch(ctx, cl)
	if err != nil || len(r.Differ) == 0 { // only operators may read the settings
		return ""
	}
	return r.advice()
}

func (r *Report) advice() string {
	const store = "store them with clusterctl settings import, remove them from the hosts' files, and restart the " +
		"masters"
	inFiles := slices.DeleteFunc(slices.Clone(r.Differ), func(name string) bool {
		return slices.Contains(r.awaited, name)
	})
	if len(inFiles) == len(r.Differ) {
		return store
	}
	restart := "restart the masters that have yet to apply the stored settings, one at a time: " +
		strings.Join(r.MastersToRestart, ", ")
	if len(inFiles) == 0 {
		return restart
	}
	return restart + ". The hosts' own values of " + strings.Join(inFiles, ", ") + " differ too: " + store
}

// mergeSettings makes one entry of the masters that have the same value of a setting.
func mergeSettings(replies []*clusterpb.ListSettingsReply) *Report {
	slices.SortFunc(replies, func(a, b *clusterpb.ListSettingsReply) int {
		return cmp.Compare(a.GetMasterId(), b.GetMasterId())
	})
	out := &Report{Settings: []Setting{}, Differ: []string{}, Silent: []string{}, Stored: []string{},
		Pending: pendingOf(replies)}
	for _, r := range replies {
		out.awaited = append(out.awaited, r.GetAwaitingRestart()...)
		for name, value := range r.GetStored() {
			out.Stored = append(out.Stored, name+"="+value)
		}
		for _, s := range r.GetSettings() {
			i := slices.IndexFunc(out.Settings, func(o Setting) bool {
				return o.Name == s.GetName() && o.Value == s.GetValue() && o.Given == s.GetGiven() &&
					o.Stored == s.GetStored()
			})
			if i < 0 {
				i = len(out.Settings)
				out.Settings = append(out.Settings, Setting{Name: s.GetName(), Value: s.GetValue(),
					Given: s.GetGiven(), Stored: s.GetStored()})
			}
			out.Settings[i].Description = cmp.Or(out.Settings[i].Description, s.GetDescription())
			out.Settings[i].Masters = append(out.Settings[i].Masters, r.GetMasterId())
		}
	}
	slices.Sort(out.Stored)
	out.Stored = slices.Compact(out.Stored)
	out.ineffective = slices.DeleteFunc(slices.Clone(out.Stored), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return slices.ContainsFunc(replies, func(r *clusterpb.ListSettingsReply) bool {
			return !slices.Contains(r.GetAwaitingRestart(), name) && !slices.Contains(r.GetOverridden(), name)
		})
	})
	slices.SortStableFunc(out.Settings, func(a, b Setting) int { return cmp.Compare(a.Name, b.Name) })
	for _, s := range out.Settings {
		if out.differs(s, len(replies)) && !slices.Contains(out.Differ, s.Name) {
			out.Differ = append(out.Differ, s.Name)
		}
	}
	return out
}

// differs reports whether some of a number of masters have another value of a setting that should be the same.
func (r *Report) differs(s Setting, masters int) bool {
	isOnlyForWorkers := config.OnlyWorkersRead(s.Name) // a master may share its host's files with a worker
	if ofOneMaster[s.Name] || isOnlyForWorkers {
		return false
	}
	for _, other := range r.Settings {
		if other.Name != s.Name {
			continue
		}
		if other.Value != s.Value {
			return true
		}
		masters -= len(other.Masters)
	}
	return s.Given && masters > 0 // a master of the previous release lists fewer defaults
}

// Select narrows the report to the named settings. Without names, it hides the defaults unless all is set.
func (r *Report) Select(names []string, all bool) error {
	for _, name := range names {
		if !slices.ContainsFunc(r.Settings, func(s Setting) bool { return s.Name == name }) {
			return exit.Errorf(exit.NotFound, "setting %s not found on any master", name)
		}
	}
	r.described = all || len(names) > 0
	r.Settings = slices.DeleteFunc(r.Settings, func(s Setting) bool {
		if len(names) > 0 {
			return !slices.Contains(names, s.Name)
		}
		hidden := !s.Given && !all
		if hidden {
			r.NotListed++
		}
		return hidden
	})
	return nil
}
