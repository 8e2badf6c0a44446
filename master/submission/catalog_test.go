package submission

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/spark/messages"
)

// A stock Spark Worker could not load the plugin that clusterctl env has added for client mode.
func TestCatalogPluginOfTheClientIsNotSubmitted(t *testing.T) {
	kept := []string{"-Dspark.firesteel.catalog=sales", "-Dspark.plugins.defaultList=site.Plugin"}
	c := messages.Command{JavaOpts: append([]string{"-Dspark.plugins.defaultList=firesteel.TeamCatalog"}, kept...)}
	if hideSecret(&c); !slices.Equal(c.JavaOpts, kept) {
		t.Errorf("got %q, want %q", c.JavaOpts, kept)
	}
}
