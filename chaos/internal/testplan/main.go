// Command testplan selects the tests of the gate and of each slice for scripts/test. It runs in the
// root of the source tree.
//
//	testplan phases     print the plan as bash functions and variables
//	testplan list       print the slices
//	testplan check      check the plan, and that the test of every claim is in the gate
//	testplan advance    select the next slice and seed for CI
//
// scripts/testing/plan.txt describes its own format.
package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

const (
	planFile   = "scripts/testing/plan.txt"
	turnFile   = ".ci/slice"
	claimsFile = "docs/internals/claims.md"
)

var errUsage = errors.New("usage: testplan phases|list|check|advance")

func main() {
	if err := run(os.Stdout, os.DirFS("."), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "testplan:", err)
		os.Exit(1)
	}
}

func run(w io.Writer, tree fs.FS, args []string) error {
	if len(args) != 1 {
		return errUsage
	}
	p, err := readPlan(tree)
	if err != nil {
		return err
	}
	now, err := readTurn(tree)
	if err != nil {
		return err
	}
	switch args[0] {
	case "phases":
		p.writeShell(w, now)
	case "list":
		for _, s := range p.slices {
			fmt.Fprintf(w, "%2s  %s\n", s.name, s.title)
		}
	case "check":
		if now.slice > len(p.slices) {
			return fmt.Errorf("%s: slice %d not found; there are %d", turnFile, now.slice, len(p.slices))
		}
		return checkClaims(tree, p)
	case "advance":
		next := now.next(len(p.slices))
		fmt.Fprintf(w, "CI now runs slice %d with seed %d: %s\n", next.slice, next.seed, p.slices[next.slice-1].title)
		return os.WriteFile(turnFile, fmt.Appendf(nil, turnFormat, next.slice, next.seed), 0o644)
	default:
		return errUsage
	}
	return nil
}

// turn is the slice that CI runs, and the seed of its random faults.
type turn struct{ slice, seed int }

const turnFormat = "slice %d\nseed %d\n"

func readTurn(tree fs.FS) (turn, error) {
	var t turn
	text, err := fs.ReadFile(tree, turnFile)
	if err != nil {
		return t, err
	}
	if _, err := fmt.Sscanf(string(text), turnFormat, &t.slice, &t.seed); err != nil || t.slice < 1 || t.seed < 1 {
		return t, fmt.Errorf(`%s: want the lines "slice N" and "seed N", with positive numbers`, turnFile)
	}
	return t, nil
}

func (t turn) next(slices int) turn { return turn{slice: t.slice%slices + 1, seed: t.seed + 1} }
