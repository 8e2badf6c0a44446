package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestMisspeltNames starts masters and workers with settings of Firesteel that do not exist.
func TestMisspeltNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ given, meant string }{
		{"spark.firesteel.worker.massloss.share", "spark.firesteel.worker.massLoss.share"},
		{"spark.firesteel.driverLease", "spark.firesteel.worker.driverLease"},
		{"spark.firesteel.authenticate.requried", "spark.firesteel.authenticate.required"},
		{"spark.firesteel.worker.quarantine.maximum", "spark.firesteel.worker.quarantine.max"},
	} {
		host := "localhost"
		env := Env{"SPARK_DAEMON_JAVA_OPTS": "-D" + c.given + "=1"}
		_, masterErr := LoadMaster(MasterFlags{Host: &host}, env)
		_, workerErr := LoadWorker(WorkerFlags{Host: &host}, env)
		for _, err := range []error{masterErr, workerErr} {
			if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), c.given) ||
				!strings.Contains(err.Error(), "did you mean "+c.meant+"?") {
				t.Errorf("%s: %v", c.given, err)
			}
		}
	}
}

// manual returns the text of the pages for users and operators.
func manual(t *testing.T) string {
	t.Helper()
	var text strings.Builder
	read := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		page, err := os.ReadFile(path)
		text.Write(page)
		return err
	}
	if err := errors.Join(filepath.WalkDir("../../docs", read), filepath.WalkDir("../../README.md", read)); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func TestDocumentedNamesAreKnown(t *testing.T) {
	t.Parallel()
	mentions := regexp.MustCompile(`spark\.firesteel\.[\w.]*\w`).FindAllString(manual(t), -1)
	if !slices.Contains(mentions, "spark.firesteel.queue") {
		t.Fatalf("the manual mentions only %q", mentions)
	}
	for _, key := range slices.Compact(slices.Sorted(slices.Values(mentions))) {
		if !slices.ContainsFunc(ownNames(), func(name string) bool {
			return matchesName(name, key) || strings.HasPrefix(name, key+".") // a group of settings
		}) {
			t.Errorf("%s is documented, but stops a daemon as an unknown setting: add it to furtherNames", key)
		}
	}
}

// Applications and daemons may share one spark-defaults.conf. It gets every --conf of the manual's examples,
// and every mentioned property that daemons do not read.
func TestApplicationPropertiesStopNoDaemon(t *testing.T) {
	t.Parallel()
	host, text := "localhost", manual(t)
	load := func(properties string) (*Conf, *Conf, error) {
		env := Env{"SPARK_CONF_DIR": t.TempDir()}
		write(t, filepath.Join(env["SPARK_CONF_DIR"], "spark-defaults.conf"), properties)
		m, masterErr := LoadMaster(MasterFlags{Host: &host}, env)
		w, workerErr := LoadWorker(WorkerFlags{Host: &host}, env)
		if err := errors.Join(masterErr, workerErr); err != nil {
			return nil, nil, err
		}
		return m.Conf, w.Conf, nil
	}
	master, worker, err := load("")
	if err != nil {
		t.Fatal(err)
	}
	var shared strings.Builder
	readKeys := append(allKeys(master.read.all()), allKeys(worker.read.all())...)
	for _, key := range regexp.MustCompile(`\bspark\.[\w.]*\w`).FindAllString(text, -1) {
		group := slices.ContainsFunc(ownNames(), func(name string) bool { return strings.HasPrefix(name, key+".") })
		read := slices.Contains(readKeys, key) || strings.HasPrefix(key, ConnectDefaultPrefix)
		if !read && !group && !daemonGroup.MatchString(key) {
			shared.WriteString(key + " 1\n")
		}
	}
	for _, m := range regexp.MustCompile(`--conf ['"]?(spark\.[\w.]+)=([\w./:,-]+)`).FindAllStringSubmatch(text, -1) {
		if !daemonGroup.MatchString(m[1]) {
			shared.WriteString(m[1] + " " + m[2] + "\n")
		}
	}
	if _, _, err := load(shared.String()); err != nil || !strings.Contains(shared.String(), "spark.firesteel.labels ") {
		t.Errorf("with %d properties: %v", strings.Count(shared.String(), "\n"), err)
	}
}

// daemonGroup matches the properties that daemons read only together with others.
var daemonGroup = regexp.MustCompile(
	`^spark\.(firesteel\.)?(authenticate|ssl|network\.crypto|ui\.oidc|worker\.resource)`)

// TestNamesWithFreeWords matches settings of which the user chooses a part.
func TestNamesWithFreeWords(t *testing.T) {
	t.Parallel()
	const name = "spark.firesteel.team.<name>.secret"
	for key, want := range map[string]bool{"spark.firesteel.team.a.secret": true, "spark.firesteel.team..secret": false,
		"spark.firesteel.team.secret": false, "spark.firesteel.team.a.secrets": false} {
		if got := matchesName(name, key); got != want {
			t.Errorf("%s: %t", key, got)
		}
	}
}
