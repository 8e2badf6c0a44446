package submit

import (
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func TestProjectAndArchivesOfAScheduleChangeSeparately(t *testing.T) {
	const old, updated = "old#firesteel-project-1", "new#firesteel-project-2"
	for _, test := range []struct{ flag, changed, want, requirements string }{
		{flag: "--name=x", want: "data," + old, requirements: "one==1"},
		{flag: "--archives=other", changed: "other", want: "other," + old, requirements: "one==1"},
		{flag: "--archives=", want: old, requirements: "one==1"},
		{flag: "--project=.", changed: updated, want: "data," + updated},
		{flag: "--project=", want: "data"},
	} {
		stored := &clusterpb.SubmitDriverRequest{Properties: map[string]string{appconf.ArchivesKey: "data," + old,
			appconf.PythonProjectKey: "firesteel-project-1", appconf.PythonRequirementsKey: "one==1"}}
		app := &cli.App{Flags: Flags(), HideHelp: true, Action: func(c *cli.Context) error {
			return Update(c, stored,
				&clusterpb.SubmitDriverRequest{Properties: map[string]string{appconf.ArchivesKey: test.changed}})
		}}
		err := app.Run([]string{"update", test.flag})
		if got := stored.GetProperties(); err != nil || got[appconf.ArchivesKey] != test.want ||
			got[appconf.PythonRequirementsKey] != test.requirements {
			t.Errorf("%+v: got %v, %v", test, got, err)
		}
	}
}
