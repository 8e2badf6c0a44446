package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/libraries"
)

// librarySets reports mismatched jars, and Spark homes that have different libraries although one
// application can run on all of them.
func librarySets(all []*Machine) (string, []Finding) {
	var out []Finding
	byRelease := map[string]map[string][]string{}
	for _, m := range all {
		for _, home := range m.Report.GetLibraries().GetHomes() {
			for _, problem := range home.GetProblems() {
				out = append(out, Finding{Level: Warning, Where: m.Name(),
					Text:   home.GetSpark().GetDir() + ": " + problem,
					Advice: "delete jars that were added by hand, and run clusterctl libraries add for this home"})
			}
			release := releaseName(home.GetSpark())
			if byRelease[release] == nil {
				byRelease[release] = map[string][]string{}
			}
			if by, text := byRelease[release], librariesText(home); !slices.Contains(by[text], m.Name()) {
				by[text] = append(by[text], m.Name())
			}
		}
	}
	var summary []string
	for _, release := range slices.Sorted(maps.Keys(byRelease)) {
		by := byRelease[release]
		if len(by) > 1 {
			out = append(out, Finding{Level: Warning, Text: "libraries of " + release + " differ: " + groups(by),
				Advice: "run the same clusterctl libraries add on all workers"})
		} else if by[noLibraries] == nil {
			summary = append(summary, release+": "+groups(by))
		}
	}
	return strings.Join(summary, "; "), append(out, cometEncryption(all)...)
}

const noLibraries = "none"

// releaseName returns a home's feature release and Scala version.
func releaseName(home *clusterpb.InstalledSpark) string {
	parts := strings.SplitN(home.GetVersion(), ".", 3)
	return "Spark " + strings.Join(parts[:min(2, len(parts))], ".") + " (Scala " + home.GetScala() + ")"
}

func librariesText(home *clusterpb.HomeLibraries) string {
	var sets []string
	for name, version := range home.GetVersions() {
		if name != "kafka" { // its version follows Spark's patch version, which may differ
			name += " " + version
		}
		sets = append(sets, name)
	}
	if home.GetDeltaForCatalogs() && home.GetVersions()[libraries.Delta] == "" {
		sets = append(sets, "delta for team catalogs")
	}
	slices.Sort(sets)
	return cmp.Or(strings.Join(sets, ", "), noLibraries)
}

// cometEncryption warns if the site encrypts shuffle files, and applications can use Comet.
func cometEncryption(all []*Machine) []Finding {
	encrypting := slices.IndexFunc(all, func(m *Machine) bool { return m.Report.GetLibraries().GetIoEncryption() })
	comet := slices.IndexFunc(all, func(m *Machine) bool {
		l := m.Report.GetLibraries()
		return l.GetCometShuffle() || slices.ContainsFunc(l.GetHomes(), func(h *clusterpb.HomeLibraries) bool {
			return h.GetVersions()["comet"] != ""
		})
	})
	if encrypting < 0 || comet < 0 {
		return nil
	}
	return []Finding{{Level: Warning, Where: all[comet].Name(),
		Text: "Comet writes unencrypted shuffle files, although the Spark defaults of " + all[encrypting].Name() +
			" set spark.io.encryption.enabled",
		Advice: "if data must be encrypted on disk, remove Comet's settings and run clusterctl libraries remove comet"}}
}
