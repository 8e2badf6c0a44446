package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRun(t *testing.T) {
	t.Parallel()
	var events strings.Builder
	for _, e := range [][3]string{
		{"TestListed", "skip", "no IPv6"}, {"TestListedNot", "skip", "no compiler"}, {"TestLong", "skip", "long test"},
		{"TestRanLater", "skip", "not now"}, {"TestRanLater", "pass", "fine"},
	} {
		const event = `{"Action":%q,"Package":"` + module + `rpc","Test":%q,"Output":%q}` + "\n"
		fmt.Fprintf(&events, event, "output", e[0], "    a_test.go:1: "+e[2]+"\n")
		fmt.Fprintf(&events, event, e[1], e[0], "")
	}
	files := []string{filepath.Join(t.TempDir(), "list"), filepath.Join(t.TempDir(), "json")}
	for i, text := range []string{"# comment\nrpc TestListed needs IPv6\nweb TestListedNot other package\n",
		events.String()} {
		if err := os.WriteFile(files[i], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const always = "listed      rpc TestListed: needs IPv6\nNOT LISTED  rpc TestListedNot: no compiler\n"
	for short, want := range map[bool]string{true: always, false: always + "NOT LISTED  rpc TestLong: long test\n"} {
		var out strings.Builder
		unlisted, err := run(&out, files, short)
		if err != nil || out.String() != want || unlisted != strings.Count(want, "NOT LISTED") {
			t.Errorf("short %t: %d unlisted, %v:\n%s", short, unlisted, err, &out)
		}
	}
}
