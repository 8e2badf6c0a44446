package launch

import (
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestLocaleForNonASCIIArguments(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ argument, lang, want string }{
		{argument: "Zürich", want: "C.UTF-8"}, {argument: "Bern"}, {argument: "Zürich", lang: "de_CH.UTF-8"},
	} {
		spec := DriverSpec{Command: messages.Command{Arguments: submitArguments("job.py", c.argument)}}
		p := preparationOf(t, spec, DriversConfig{Config: Config{Env: config.Env{"LANG": c.lang}}}, "")
		if err := keepArgumentText(p); err != nil || p.builder().getenv("LC_CTYPE") != c.want {
			t.Errorf("%+v: got %q, %v", c, p.builder().getenv("LC_CTYPE"), err)
		}
	}
}
