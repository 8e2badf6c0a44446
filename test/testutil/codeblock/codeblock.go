// Package codeblock finds the shell commands in a page of the manual.
//
// A block of commands has the language sh. An HTML comment on the line before it selects its test:
//
//	(no comment)                              docs/commands runs it
//	<!-- goes on, after: TEXT -->             docs/commands starts it, and waits for TEXT
//	<!-- runs on: reference deployment -->    test/e2e/tutorial runs it
//	<!-- not run: REASON -->                  neither runs it
package codeblock

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Block is a fenced block of shell commands.
type Block struct {
	Page        string
	Line        int // of its first command, from 1
	Text        string
	Intro       string // the page's text since the previous fenced block
	Skip        string // why it is not run
	Ready       string // what a server prints when it is ready
	OnReference bool   // it runs on the reference deployment
}

func (b Block) String() string { return fmt.Sprintf("%s:%d", b.Page, b.Line) }

var (
	fence          = regexp.MustCompile("^( *)```(\\w*)$")
	marker         = regexp.MustCompile(`^ *<!-- (not run|goes on, after|runs on): (.+) -->$`)
	otherLanguages = []string{"text", "ini", "properties", "sql", "json", "yaml", "go", "python", "java", "mermaid",
		"nginx"}
)

// Parse returns the blocks of commands in a page. It rejects indented blocks and blocks without a
// known language, which no test would run.
func Parse(page, text string) ([]Block, error) {
	var blocks []Block
	lines := strings.Split(text, "\n")
	for i, intro := 0, 0; i < len(lines); i++ {
		if strings.HasPrefix(lines[i], "    ") && i > 0 && lines[i-1] == "" {
			return nil, fmt.Errorf("%s:%d: indented block: put it between ``` and give it a language", page, i+1)
		}
		open := fence.FindStringSubmatch(lines[i])
		if open == nil {
			continue
		}
		b := Block{Page: page, Line: i + 2, Intro: strings.Join(lines[intro:i], "\n")}
		for i++; i < len(lines) && strings.TrimSpace(lines[i]) != "```"; i++ {
			b.Text += strings.TrimPrefix(lines[i], open[1]) + "\n"
		}
		intro = i + 1
		if slices.Contains(otherLanguages, open[2]) {
			continue
		}
		if open[2] != "sh" {
			return nil, fmt.Errorf("%v: unknown language %q: use sh, %s", b, open[2],
				strings.Join(otherLanguages, ", "))
		}
		if err := b.applyMarker(); err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
	return blocks, nil
}

func (b *Block) applyMarker() error {
	switch m := marker.FindStringSubmatch(b.Intro[strings.LastIndex(b.Intro, "\n")+1:]); {
	case m == nil:
	case m[1] == "not run":
		b.Skip = m[2]
	case m[1] == "goes on, after":
		b.Ready = m[2]
	case m[2] == "reference deployment":
		b.OnReference = true
	default:
		return fmt.Errorf("%v: no test runs blocks on %q: use \"reference deployment\"", b, m[2])
	}
	return nil
}
