package submit

import (
	"io"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/urfave/cli/v2"
)

func TestConnectFlagsSetTheProperty(t *testing.T) {
	for line, want := range map[string]string{
		"etl.py --connect":                                         "",
		"--connect etl.py":                                         "default",
		"--connect-server nightly etl.py":                          "nightly",
		"--connect --class Main app.jar":                           "error: only a Python script",
		"--connect --connect-server a/b etl.py":                    "error: invalid server name",
		"--connect -c " + appconf.ConnectClientKey + "=own etl.py": "own",
	} {
		var got string
		app := cli.App{Flags: Flags(), Writer: io.Discard, Action: func(c *cli.Context) error {
			r, err := Request(c)
			got = r.GetProperties()[appconf.ConnectClientKey]
			return err
		}}
		err := app.Run(strings.Fields("submit " + line))
		if text, fails := strings.CutPrefix(want, "error: "); fails != (err != nil) ||
			fails && !strings.Contains(err.Error(), text) || !fails && got != want {
			t.Errorf("%s: got %q, %v; want %q", line, got, err, want)
		}
	}
}
