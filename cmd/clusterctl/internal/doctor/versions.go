package doctor

import (
	"context"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// storedSettings returns a warning for each stored value that should be changed, and for each worker that lacks one of
// the cluster's Spark versions.
func (d *doctor) storedSettings(ctx context.Context) (all []diagnose.Finding) {
	reply, err := d.cl.Admin().ListSettings(ctx, &clusterpb.ListSettingsRequest{})
	if err != nil {
		return []diagnose.Finding{{Check: "spark", Level: diagnose.Warning, Text: "not checked: " + err.Error()}}
	}
	for _, warning := range config.StoredWarnings(reply.GetStored()) {
		all = append(all, diagnose.Finding{Check: "settings", Level: diagnose.Warning, Text: warning})
	}
	for _, version := range config.SplitList(reply.GetStored()[config.KeySparkVersions]) {
		for _, w := range d.workers {
			if w.State == fsm.WorkerAlive.String() && !hasVersion(w, version) {
				all = append(all, diagnose.Finding{Check: "spark", Level: diagnose.Warning, Where: "worker " + w.ID,
					Text:   "the cluster's Spark " + version + " is not installed on " + w.Host,
					Advice: "run sudo clusterd setup on the worker's host"})
			}
		}
	}
	return all
}

// hasVersion reports whether a worker has a version, such as 4.1 or 4.1.4.
func hasVersion(w view.Worker, version string) bool {
	return slices.ContainsFunc(w.Releases, func(release string) bool {
		installed, _, _ := strings.Cut(strings.TrimPrefix(release, "Spark "), " ")
		return strings.HasPrefix(installed+".", version+".") || strings.HasPrefix(version, installed+".")
	})
}
