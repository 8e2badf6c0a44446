package manpage

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/urfave/cli/v2"
)

func TestTextIsRenderedLiterally(t *testing.T) {
	t.Parallel()
	level := &cli.StringFlag{Name: "level", Usage: "log `LEVEL`", Value: "info", EnvVars: []string{"LEVEL"}}
	kill := &cli.Command{Name: "kill", ArgsUsage: "ID...", Usage: "kill applications", Flags: []cli.Flag{
		level, &cli.BoolFlag{Name: "secret", Hidden: true}, &cli.BoolFlag{Name: "dry-run", Usage: "only list"}}}
	app := &cli.App{Name: "tool", Usage: "do things", Description: ".SH is text\n\n  tool run 'a\\fB' \"~/^ü\"",
		Flags: []cli.Flag{level}, Commands: []*cli.Command{{Name: "secret", Hidden: true},
			{Name: "app", Usage: "manage applications", Subcommands: []*cli.Command{kill}}}}
	cmd := exec.CommandContext(t.Context(), testtool.Path(t, "mandoc"), "-T", "utf8", "-W", "all")
	cmd.Stdin = strings.NewReader(render(app, 1, "1.2.3", time.Unix(86400, 0)))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text := regexp.MustCompile(".\b").ReplaceAllString(string(out), "") // bold and underlined letters
	for want, count := range map[string]int{"tool - do things": 1, ".SH is text": 1, `tool run 'a\fB' "~/^ü"`: 1,
		"--level LEVEL": 1, `log LEVEL (default: "info") [$LEVEL]`: 1, "tool app kill ID...": 1, "--dry-run": 1,
		"Firesteel 1.2.3": 1, "1970-01-02": 1, "secret": 0} {
		if got := strings.Count(text, want); got != count {
			t.Errorf("%q occurs %d times, want %d:\n%s", want, got, count, text)
		}
	}
}
