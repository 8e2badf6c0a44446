package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// plan says when each test runs.
type plan struct {
	gate, slices []*section
	tags         map[test][]string // of every test in the tree
}

// section is a lane of the gate, or a slice.
type section struct {
	name   string // of a lane, or the number of a slice
	title  string
	env    []string // NAME=VALUE
	setup  []string // options of scripts/setup
	tests  []test
	phases []string // of scripts/test
}

const (
	gateKind, manualKind = "gate", "manual"

	// partVariable tells a test or a phase which part of its cases to run, as in 2/6.
	partVariable = "FIRESTEEL_PART"
)

var (
	header     = regexp.MustCompile(`^\[(?:(gate) ([a-z]+)|(slice)(?: in ([1-9]\d?) parts)?|(manual))\] +(\S.*)$`)
	assignment = regexp.MustCompile(`^[A-Z_]+=\S*$`)
)

func newSection(name, title string) *section {
	return &section{name: name, title: title, setup: []string{"--long"}}
}

// readPlan reads planFile, and adds a slice for each test that only runs if it is listed, but is not.
func readPlan(tree fs.FS) (*plan, error) {
	text, err := fs.ReadFile(tree, planFile)
	if err != nil {
		return nil, err
	}
	p := &plan{}
	p.tags, err = findTests(tree)
	if err != nil {
		return nil, err
	}
	unlisted := maps.Clone(p.tags)
	var current []*section // all parts of a slice
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '[':
			current, err = p.begin(line)
		case current == nil:
			err = errors.New("entry outside a section")
		default:
			for _, s := range current {
				err = p.add(s, strings.Fields(line), unlisted)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", planFile, i+1, err)
		}
	}
	byName := func(a, b test) int { return cmp.Compare(a.String(), b.String()) }
	for _, t := range slices.SortedFunc(maps.Keys(unlisted), byName) {
		if len(p.tags[t]) > 0 {
			p.addSlice(t.String() + ", which is not in " + planFile).tests = []test{t}
		}
	}
	return p, nil
}

func (p *plan) addSlice(title string) *section {
	s := newSection(strconv.Itoa(len(p.slices)+1), title)
	p.slices = append(p.slices, s)
	return s
}

// begin returns the sections that a header begins.
func (p *plan) begin(line string) (begun []*section, err error) {
	m := header.FindStringSubmatch(line)
	if m == nil {
		return nil, errors.New("invalid header: want [gate NAME], [slice], [slice in N parts] or [manual], and a title")
	}
	kind, lane, title := m[1]+m[3]+m[5], m[2], m[6]
	parts, _ := strconv.Atoi(m[4]) // 0 for a whole slice
	switch {
	case kind == manualKind:
		return []*section{newSection(kind, title)}, nil
	case kind == gateKind:
		if slices.ContainsFunc(p.gate, func(s *section) bool { return s.name == lane }) {
			return nil, fmt.Errorf("duplicate lane %s", lane)
		}
		p.gate = append(p.gate, newSection(lane, title))
		return p.gate[len(p.gate)-1:], nil
	case parts == 0:
		return []*section{p.addSlice(title)}, nil
	}
	for part := 1; part <= parts; part++ {
		s := p.addSlice(fmt.Sprintf("%s, part %d of %d", title, part, parts))
		s.env = []string{fmt.Sprintf("%s=%d/%d", partVariable, part, parts)}
		begun = append(begun, s)
	}
	return begun, nil
}

// add adds an entry to a section, and removes its tests from unlisted.
func (p *plan) add(s *section, words []string, unlisted map[test][]string) error {
	first, rest := words[0], words[1:]
	switch {
	case first == "setup":
		s.setup = rest
	case len(rest) == 0 && assignment.MatchString(first):
		s.env = append(s.env, first)
	case len(rest) == 0:
		return fmt.Errorf("invalid entry %q", first)
	case first == "phase":
		s.phases = append(s.phases, rest...)
	default:
		for _, name := range rest {
			t := test{first, name}
			if _, exists := p.tags[t]; !exists {
				return fmt.Errorf("test not found: %s", t)
			}
			s.tests = append(s.tests, t)
			delete(unlisted, t)
		}
	}
	return nil
}
