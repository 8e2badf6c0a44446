package releases

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

// The names of builds are stored in labels, so they never change, whichever releases join a table.
func TestTablesCoverEveryPatchRelease(t *testing.T) {
	t.Parallel()
	for build, latest := range map[Build]map[string]int{
		"3.4/2.12": {"3.4": 4, "3.5": 10}, "3.5/2.13": {"3.4": 3, "3.5": 10}, "4.0/2.13": {"4.0": 5},
		"4.1/2.13": {"4.1": 4, "4.2": 1}, "4.3/2.13": {"4.3": 0},
	} {
		for feature, last := range latest {
			for patch := range last + 1 {
				version := fmt.Sprintf("%s.%d", feature, patch)
				if !slices.ContainsFunc(ofBuild(build), func(r known) bool { return r.Version == version }) {
					t.Errorf("build %s lacks Spark %s", build, version)
				}
			}
		}
	}
}

// With all releases installed, a driver gets a home of its feature release that can run its tasks.
func TestEveryReleaseFindsACompatibleHome(t *testing.T) {
	t.Parallel()
	var homes []Home
	for _, table := range Tables() {
		for _, r := range table.Releases() {
			homes = append(homes, homeOf(t, r.Version, table.Scala()))
		}
	}
	for _, driver := range homes {
		label := LabelTasks(LabelByClasses(driver.Build, driver.ProbeSUID, driver.Tasks), driver.Tasks)
		compatible := func(h Home) bool { return h.Tasks == driver.Tasks && minor(h.Version) == minor(driver.Version) }
		if got, ok := Match(AppOf(label), homes); !ok || !compatible(got) {
			t.Errorf("Spark %s/%s runs on %s/%s", driver.Version, driver.Scala, got.Version, got.Scala)
		}
		for _, h := range homes {
			if got := slices.Contains(h.Labels(), label); got != compatible(h) {
				t.Errorf("Spark %s/%s announces %s of Spark %s: %v", h.Version, h.Scala, label, driver.Version, got)
			}
		}
	}
}

func TestSpark350IsNot34(t *testing.T) {
	t.Parallel()
	labels := homeOf(t, "3.5.0", "2.12").Labels()
	if slices.Contains(labels, "3.4/2.12@3.4") || !slices.Contains(labels, "3.4/2.12@3.5") {
		t.Errorf("labels %q", labels)
	}
	if got := MostExact(append(labels, AnySpark)); !slices.Equal(got, []string{"3.4/2.12@3.5=3.5.0"}) {
		t.Errorf("displayed as %q", got)
	}
}

// The state may have these labels, which masters of commit ccbb884 gave to releases that their tables lacked.
func TestLabelsOfEarlierVersions(t *testing.T) {
	t.Parallel()
	const byNumber = "?/2.13@xca3379baf22103ae"
	h := homeOf(t, "3.5.0", "2.13")
	const wish = "3.4/2.12@3.4=3.5.0"
	home := homeOf(t, "3.5.0", "2.12")
	if _, ok := Match(AppOf(wish), []Home{home}); !ok || !slices.Contains(home.Labels(), wish) {
		t.Errorf("%s is not run by %q", wish, home.Labels())
	}
	if got := LabelAmong(h.Build, h.ProbeSUID, h.Tasks, []string{byNumber}); got != byNumber {
		t.Errorf("with a Spark Worker that an earlier master has identified: %s", got)
	}
	if got := LabelAmong(h.Build, h.ProbeSUID, h.Tasks, homeOf(t, "3.4.3", "2.13").Labels()); got != "3.5/2.13@3.5" {
		t.Errorf("with a 3.4 worker: %s", got)
	}
}

// A release that is newer than the tables runs its own drivers, whichever of its classes have changed.
func TestNewerReleaseRunsItsDrivers(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Home){
		"nothing": func(*Home) {},
		"options": func(h *Home) { h.ModuleOptions = []string{"-new"} },
		"tasks":   func(h *Home) { h.Tasks[0]++ },
		"probe":   func(h *Home) { h.ProbeSUID++ },
		"profile": func(h *Home) { h.Build = Build("x" + h.Build.fingerprint().ref + ".0badf00d/2.13"); h.Tasks[0]++ },
	} {
		h := homeOf(t, "4.3.0", "2.13")
		h.Version = "4.4.0"
		change(&h)
		label := LabelByClasses(h.Build, h.ProbeSUID, h.Tasks)
		app := AppOf(label)
		app.JavaOpts = h.ModuleOptions
		if _, ok := Match(app, []Home{h}); !ok || !slices.Contains(h.Labels(), label) {
			t.Errorf("other %s: %s is not run by %q", name, label, h.Labels())
		}
		if stock := WorkerLabelsByClasses("4.1/2.13|4.3/2.13", h.ProbeSUID, h.Tasks); !slices.Contains(stock, label) {
			t.Errorf("other %s: %s is not run by Spark's Worker with %q", name, label, stock)
		}
		if got := DescribeLabel(MostExact(h.Labels())[0]); got != "Spark 4.4.0 (Scala 2.13)" {
			t.Errorf("other %s: displayed as %s", name, got)
		}
	}
}

func TestAnySparkPrefersTheClientsVersion(t *testing.T) {
	t.Parallel()
	homes := []Home{{Version: "3.3.4"}, homeOf(t, "3.5.0", "2.12"), homeOf(t, "3.5.9", "2.12"),
		homeOf(t, "4.3.0", "2.13")}
	for preferred, want := range map[string]string{
		"3.5.0": "3.5.0", "3.5.2": "3.5.9", "3.3.4": "3.5.9", "2.4.7": "4.3.0", "": "4.3.0",
	} {
		app := AppOf(AnySpark)
		app.Preferred = preferred
		if got, _ := Match(app, homes); got.Version != want {
			t.Errorf("client %q: %q, want %s", preferred, got.Version, want)
		}
	}
}

// A peer logs an exception for each wrong guess.
func TestAskTasksGuessesWhatWorkersHave(t *testing.T) {
	t.Parallel()
	for _, r := range allKnown() {
		announced := Home{Version: r.Version, Build: r.build, ProbeSUID: r.ProbeSUID, Tasks: r.Tasks}.Labels()
		got, err := AskTasks(r.build, r.ProbeSUID, announced, func(class string, guess int64) (int64, error) {
			suid := r.Tasks[slices.Index(taskClasses[:], class)]
			if guess != suid {
				t.Errorf("Spark %s: wrong guess for %s", r.Version, class)
			}
			return suid, nil
		})
		if got != r.Tasks || err != nil || r.build.GuessAmong(announced) != r.ProbeSUID {
			t.Errorf("Spark %s: %v, %v, probe %d", r.Version, got, err, r.build.GuessAmong(announced))
		}
	}
}

func TestDescribePatchReleases(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{"3.5.0": "3.5.0", "3.4.1": "3.4.0 to 3.4.2"} {
		h := homeOf(t, version, "2.12")
		if got := DescribeLabel(LabelTasks(Label(h.Build, version), h.Tasks)); got != "Spark "+want+" (Scala 2.12)" {
			t.Errorf("%s: %s", version, got)
		}
	}
}

func TestUnsupportedReleases(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]bool{"2.4.8": false, "3.3.4": false, "3.3.2.3.3.7190.0-91": false,
		"3.4.0": true, "3.4.0-SNAPSHOT": true, "3.10.0": true, "10.0.0": true, "": true, "custom": true} {
		if got := Supported(version); got != want {
			t.Errorf("%q: %v", version, got)
		}
	}
	if got := MostExact(Home{Version: "3.3.4"}.Labels()); len(got) != 1 ||
		DescribeLabel(got[0]) != "Spark 3.3.4 (unsupported)" {
		t.Errorf("labels %q", got)
	}
	const probeOf334 = 2524975098402550175
	if err := CheckProbe(probeOf334); !errors.Is(err, ErrUnknownBuild) ||
		err.Error() != "unsupported Spark version 3.3: Firesteel requires Spark 3.4 or newer" {
		t.Error(err)
	}
	for _, r := range allKnown() {
		if err := CheckProbe(r.ProbeSUID); err != nil {
			t.Errorf("Spark %s: %v", r.Version, err)
		}
	}
}
