package main

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
)

var (
	features  = regexp.MustCompile(`(?s)\n## Features\r?\n(.*?)\n## `)
	linkText  = regexp.MustCompile(`\[([^\]]+)\]\(`)
	claimRow  = regexp.MustCompile(`(?m)^\| *([^|]*[^| ]) *\|([^|]*)\|`)
	claimTest = regexp.MustCompile("`(Test\\w+)`")
)

// checkClaims returns an error for each test of claimsFile that is not in the plan, each of its claims
// without a test, and each link under "Features" in README.md that it lacks.
func checkClaims(tree fs.FS, p *plan) error {
	table, err := fs.ReadFile(tree, claimsFile)
	if err != nil {
		return err
	}
	readme, err := fs.ReadFile(tree, "README.md")
	if err != nil {
		return err
	}
	rows, listed := claimRow.FindAllStringSubmatch(string(table), -1), features.FindSubmatch(readme)
	const headerRows = 2
	if len(rows) <= headerRows || listed == nil {
		return fmt.Errorf(`table of %s or section "Features" of README.md not found`, claimsFile)
	}
	inPlan := map[string]bool{}
	for _, t := range testsOf(p.lanesAndSuites()...) {
		inPlan[t.name] = true
	}
	var problems []error
	claimed := map[string]bool{}
	for _, row := range rows[headerRows:] {
		claim, tests := row[1], claimTest.FindAllStringSubmatch(row[2], -1)
		claimed[strings.ToLower(claim)] = true
		if tests == nil {
			problems = append(problems, fmt.Errorf("claim without a test: %s", claim))
		}
		for _, t := range tests {
			if !inPlan[t[1]] {
				problems = append(problems, fmt.Errorf("test of a claim is in no suite: %s (%s); add it to %s",
					t[1], claim, planFile))
			}
		}
	}
	for _, link := range linkText.FindAllSubmatch(listed[1], -1) {
		if !claimed[strings.ToLower(string(link[1]))] {
			problems = append(problems, fmt.Errorf("feature of README.md is not in %s: %s", claimsFile, link[1]))
		}
	}
	return errors.Join(problems...)
}
