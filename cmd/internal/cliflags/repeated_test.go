package cliflags

import (
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestRepeated(t *testing.T) {
	t.Parallel()
	level := &cli.StringFlag{Name: "level"}
	app := &cli.App{Flags: []cli.Flag{level}, Commands: []*cli.Command{{Name: "start", Flags: []cli.Flag{level,
		&cli.StringFlag{Name: "home", Usage: "comma-separated `DIRS`"}, &cli.BoolFlag{Name: "wait"},
		&cli.IntFlag{Name: "cores", Aliases: []string{"c"}}, &cli.StringSliceFlag{Name: "conf"}}}}}
	const last = " is given more than once, and only the last value is used"
	for line, want := range map[string]string{
		"start --home a --wait --home=b --home c": "--home" + last + "; to use several, separate them with commas",
		"start -c 1 --cores 2":                    "--cores" + last,
		"--level start start --level b":           "--level" + last,
		"start --home a --home a --wait --wait":   "",
		"start --conf a --conf b --conf":          "",
		"start --home a program --home b":         "",
		"start --home a -- --home b":              "",
		"start --conf --home --home b":            "",
	} {
		if got := strings.Join(Repeated(app, strings.Fields("tool "+line)), "\n"); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
