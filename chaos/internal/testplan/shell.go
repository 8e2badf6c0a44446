package main

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/util/shell"
)

// releasesVariable selects the Spark versions of a section, which the set-up must then install.
const releasesVariable = "FIRESTEEL_SPARK_RELEASES="

// step is a command that scripts/test runs as a phase.
type step struct {
	name    string
	command []string
	setup   []string
}

// writeShell writes a function phase_NAME for each step, and fills the arrays that scripts/testing/plan.sh
// declares.
func (p *plan) writeShell(w io.Writer, now turn) {
	fmt.Fprintf(w, "ci_slice=%d ci_seed=%d\n", now.slice, now.seed)
	for _, s := range slices.Concat(p.gate, p.slices) {
		var names []string
		for _, step := range p.steps(s) {
			names = append(names, step.name)
			fmt.Fprintf(w, "phase_%s() { %s; }\nneeds[%[1]s]=%[3]s\n", step.name, commandLine(s.env, step.command),
				shell.Quote(strings.Join(step.setup, " ")))
		}
		fmt.Fprintf(w, "steps[%s]=%s titles[%[1]s]=%[3]s\n", s.name, shell.Quote(strings.Join(names, " ")),
			shell.Quote(s.title))
	}
	for _, s := range p.gate {
		fmt.Fprintf(w, "gate_lanes+=(%s)\n", s.name)
	}
}

func commandLine(env, command []string) string {
	var words []string
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		words = append(words, name+"="+shell.Quote(value))
	}
	for _, word := range command {
		words = append(words, shell.Quote(word))
	}
	return strings.Join(words, " ")
}

// steps returns one run of go test for each package of a section, in the order of the plan, and then its
// phases.
func (p *plan) steps(s *section) (all []step) {
	setup := slices.Clone(s.setup)
	for _, variable := range s.env {
		if versions, ok := strings.CutPrefix(variable, releasesVariable); ok {
			setup = append(setup, strings.Split(versions, ",")...)
		}
	}
	var dirs []string
	names, tags := map[string][]string{}, map[string][]string{}
	for _, t := range s.tests {
		if names[t.dir] == nil {
			dirs = append(dirs, t.dir)
		}
		names[t.dir] = append(names[t.dir], t.name)
		tags[t.dir] = append(tags[t.dir], p.tags[t]...)
	}
	for _, dir := range dirs {
		needed := slices.Compact(slices.Sorted(slices.Values(tags[dir])))
		options := slices.Clone(setup)
		for _, tag := range needed {
			options = append(options, strings.Fields(setupOptions[tag])...)
		}
		all = append(all, step{name: s.name + "-" + path.Base(dir), setup: options, command: []string{
			"listed_tests", "./" + dir, strings.Join(needed, ","), "^(" + strings.Join(names[dir], "|") + ")$"}})
	}
	for _, phase := range s.phases {
		all = append(all, step{name: s.name + "-" + phase, setup: setup, command: []string{"phase_" + phase}})
	}
	return all
}
