package commands

import (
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
`, "'''", "```")
	blocks, err := parse("p.md", page)
	want := []block{{page: "p.md", line: 9, text: "sudo true\n", skip: "it needs root"},
		{page: "p.md", line: 16, text: "serve \\\n    --all\n", ready: "ready"}}
	if err != nil || len(blocks) != 2 || blocks[0] != want[0] || blocks[1] != want[1] {
		t.Errorf("got %+v, %v", blocks, err)
	}
	for _, bad := range []string{"\n    indented", "```\nno language\n```", "```shell\nunknown\n```"} {
		if _, err := parse("p.md", bad); err == nil {
			t.Errorf("%q was taken", bad)
		}
	}
}
