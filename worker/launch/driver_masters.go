package launch

import (
	"slices"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// withCurrentMasters returns the command line of a driver's JVM with the masters that the cluster has now. Those of
// the submission may all have been replaced since.
func (r *driverRun) withCurrentMasters(line CommandLine) CommandLine {
	if r.cfg.UpdateMasters == nil || r.prep.kind&(sparkDriver|server) == 0 {
		return line
	}
	c := driverspec.Command{JavaOpts: line.Args[:line.Main], MainClass: line.Args[line.Main],
		Arguments: line.Args[line.Main+1:]}
	r.cfg.UpdateMasters(&c)
	line.Args = slices.Concat(c.JavaOpts, []string{c.MainClass}, c.Arguments)
	return line
}
