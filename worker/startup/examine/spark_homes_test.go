package examine

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestUnsuitableJavaIsLogged(t *testing.T) {
	t.Parallel()
	env := func(version string) config.Env {
		home := workertest.FakeJava(t, "")
		workertest.WriteFile(t, filepath.Join(home, "release"), `JAVA_VERSION="`+version+`"`, 0o644)
		return config.Env{"JAVA_HOME": home}
	}
	for _, c := range []struct{ spark, workerJava, homeJava, want string }{
		{spark: "4.3.0", workerJava: "25.0.3"},
		{spark: "4.1.4", workerJava: "25.0.3", want: "Spark 4.1.4 supports Java 17 and 21"},
		{spark: "4.1.4", workerJava: "25.0.2", homeJava: "21.0.5"},
		{spark: "4.3.0", workerJava: "17.0.9", homeJava: "11.0.2", want: "Spark 4.3.0 needs Java 17 or newer"},
	} {
		var log strings.Builder
		h := Host{Log: slog.New(slog.NewTextHandler(&log, nil))}
		h.Env = env(c.workerJava)
		if c.homeJava != "" {
			h.HomeSetups = map[string]config.HomeSetup{"/spark": {Env: env(c.homeJava)}}
		}
		h.checkJava(t.Context(), releases.Home{Dir: "/spark", Version: c.spark})
		if got := log.String(); !strings.Contains(got, c.want) || strings.Contains(got, "Java") != (c.want != "") {
			t.Errorf("%+v: logged %q", c, got)
		}
	}
}
