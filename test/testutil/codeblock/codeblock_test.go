package codeblock

import (
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	t.Parallel()
	page := strings.ReplaceAll(`# Page

'''text
output
'''

<!-- not run: it needs root -->
'''sh
sudo true
'''

1. In a list:

   <!-- goes on, after: ready -->
   '''sh
   serve \
       --all
   '''
<!-- runs on: reference deployment -->
'''sh
id
'''
`, "'''", "```")
	blocks, err := Parse("p.md", page)
	want := []Block{
		{Page: "p.md", Line: 9, Text: "sudo true\n", Skip: "it needs root", Intro: "\n<!-- not run: it needs root -->"},
		{Page: "p.md", Line: 16, Text: "serve \\\n    --all\n", Ready: "ready",
			Intro: "\n1. In a list:\n\n   <!-- goes on, after: ready -->"},
		{Page: "p.md", Line: 21, Text: "id\n", OnReference: true, Intro: "<!-- runs on: reference deployment -->"},
	}
	if err != nil || !slices.Equal(blocks, want) {
		t.Errorf("got %#v, %v", blocks, err)
	}
	for _, bad := range []string{"\n    indented", "```\nno language\n```", "```shell\nunknown\n```",
		"<!-- runs on: a laptop -->\n```sh\nid\n```"} {
		if _, err := Parse("p.md", bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
