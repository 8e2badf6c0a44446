package reference

import (
	"path/filepath"

	"github.com/firesteel/firesteel/spark/libraries"
)

// ProvideDelta gives an isolated host the Delta Lake that clusterd setup downloads with Spark.
func (h *Host) ProvideDelta() {
	n := h.network
	n.t.Helper()
	for _, r := range n.releases {
		scala := map[int]string{3: "2.12", 4: "2.13"}[r.Major()]
		jars := libraries.DeltaSetIn(filepath.Join(n.cache, "libraries"), r.Version, scala)
		if jars == nil {
			n.t.Fatalf("Delta Lake for Spark %s not found: run scripts/setup --long --storage", r.Version)
		}
		n.output(append([]string{"install", "-D", "-m", "644", "-t", h.Outside(libraries.CatalogDir)}, jars...)...)
	}
}
