package launch

import (
	"path/filepath"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
)

// addLossReporter makes a Spark executor report what its loss would cost, see serverjar.LossFile.
//
// The reporter is loaded as a metrics source, because that has a key of its own. A driver's settings would replace a
// list of plugins, and not every Java runtime supports agents.
func addLossReporter(p *preparation) error {
	p.command.SetOption("spark.metrics.conf.executor.source.firesteel.class", jars.Loss.Class)
	p.command.SetOption("firesteel.lossFile", filepath.Join(p.dir, serverjar.LossFile))
	return p.addJar(".firesteel-loss.jar", jars.Loss)
}
