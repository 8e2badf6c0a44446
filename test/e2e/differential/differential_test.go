//go:build realspark

package differential

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func TestDifferencesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/spark-compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Intended differences\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for name := range differences {
		if !strings.Contains(section, "\n| "+name+" |") {
			t.Errorf("docs/reference/spark-compatibility.md does not list the difference %q", name)
		}
	}
}

func TestSameAsStockSpark(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	releases, err := spark.Default()
	if err != nil {
		t.Fatal(err)
	}
	binary, err := cluster.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	unseen, ran := maps.Clone(differences), 0
	for _, in := range installations {
		t.Run(in.name, func(t *testing.T) {
			ran++
			release := releases[slices.IndexFunc(releases, func(r spark.Release) bool { return r.Major() == in.major })]
			stock, ours := observe(t, in, release, ""), observe(t, in, release, binary)
			for name, want := range in.want {
				if ours[name] != want {
					t.Errorf("%s: got %q, want %q", name, ours[name], want)
				}
			}
			for _, result := range compare(in.name, stock, ours) {
				name, intended := explain(result)
				if !intended {
					t.Error("unintended difference: ", result)
				}
				delete(unseen, name)
			}
		})
	}
	if ran == len(installations) && len(unseen) > 0 {
		t.Errorf("intended differences that no installation shows: %q", slices.Sorted(maps.Keys(unseen)))
	}
}

// observe runs an installation on clusterd, or on stock Spark if binary is "".
func observe(t *testing.T, in installation, release spark.Release, binary string) observations {
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	defer cancel()
	s := &side{T: t, ctx: ctx, in: in, release: release, binary: binary}
	s.install()
	s.operate()
	s.run.Sweep()
	return s.seen
}

// compare returns the observations that differ, in the form that differences describes.
func compare(installation string, stock, ours observations) (results []string) {
	all := maps.Clone(stock)
	maps.Copy(all, ours)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		show := func(o observations) string {
			if value, ok := o[name]; ok {
				return value
			}
			return "none"
		}
		if show(stock) != show(ours) {
			results = append(results, fmt.Sprintf("%s/%s: %s => %s", installation, name, show(stock), show(ours)))
		}
	}
	return results
}

func explain(result string) (difference string, ok bool) {
	for name, pattern := range differences {
		if regexp.MustCompile(pattern).MatchString(result) {
			return name, true
		}
	}
	return "", false
}
