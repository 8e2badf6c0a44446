//go:build realspark

package differential

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// mode is how a program reaches the cluster.
type mode string

const (
	clientMode  mode = "client"
	clusterMode mode = "cluster"
	connectMode mode = "connect"
	// jobMode is driver submit --connect, with the Python of pythons.Laptop. Only programs that name it run in it.
	jobMode mode = "job"
)

var modes = []mode{clientMode, clusterMode, connectMode}

// program is a file in testdata/corpus. The package comment describes its directives.
type program struct {
	name, source string
	directives   map[string]string
}

var (
	directive      = regexp.MustCompile(`(?m)^# ([a-z-]+): (.*)$`)
	directiveForms = map[string]string{"modes": `((client|cluster|connect|job) ?)+`, "hosts": "one", "spark": "4",
		"args": ".+", "conf": `(\S+=\S+ ?)+`, "submit": ".+", "setup": ".+", "exit": `\d+`, "supervise": "yes",
		"stop-after": ".+", "may-fail": "(client|connect)"}
)

func readCorpus(t *testing.T) (corpus []program) {
	t.Helper()
	files, err := filepath.Glob("testdata/corpus/*.py")
	check(t, err)
	for _, file := range files {
		source, err := os.ReadFile(file)
		check(t, err)
		p := program{strings.TrimSuffix(filepath.Base(file), ".py"), string(source), map[string]string{}}
		for _, m := range directive.FindAllStringSubmatch(p.source, -1) {
			if !regexp.MustCompile("^" + directiveForms[m[1]] + "$").MatchString(m[2]) {
				t.Fatalf("%s: invalid directive %q", file, m[0])
			}
			p.directives[m[1]] = strings.TrimSpace(p.directives[m[1]] + "\n" + m[2])
		}
		corpus = append(corpus, p)
	}
	// Programs with the same properties share a Connect server.
	slices.SortStableFunc(corpus, func(a, b program) int { return slices.Compare(a.conf(), b.conf()) })
	return corpus
}

func (p program) has(directive string) bool { return p.directives[directive] != "" }
func (p program) conf() []string            { return strings.Fields(p.directives["conf"]) }
func (p program) exitStatus() string        { return cmp.Or(p.directives["exit"], "0") }

func (p program) runsIn(m mode) bool {
	return !p.has("modes") || slices.Contains(strings.Fields(p.directives["modes"]), string(m))
}

func (p program) mayFailIn(m mode) bool { return p.directives["may-fail"] == string(m) }

func (p program) release(m mode, releases []spark.Release) spark.Release {
	if m == connectMode || m == jobMode || p.has("spark") {
		return releases[len(releases)-1]
	}
	return releases[0]
}

// confFlags returns the properties as flags of spark-submit.
func (p program) confFlags() (flags string) {
	for _, property := range p.conf() {
		flags += " --conf " + property
	}
	return flags
}

// invocation returns what follows "python3" in a command.
func (p program) invocation() string { return " " + p.name + ".py " + p.directives["args"] }

// submission returns what follows "spark-submit" or "clusterctl driver submit" in a command.
func (p program) submission() string {
	return p.confFlags() + " " + p.directives["submit"] + p.invocation()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
