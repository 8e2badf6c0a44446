package pinning

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// pinDirectories stores the directories of a schedule that would otherwise get others. A script whose runs begin in an
// empty directory can depend on that, and Spark can have files in a server's directory. It changes sc and
// describes the changes.
func (p *plan) pinDirectories(sc *fsm.Schedule) (changes []string) {
	properties := sc.Spec.Properties
	hasProject := properties[appconf.PythonProjectKey] != ""
	isClient := properties[appconf.ConnectClientKey] != ""
	// After the upgrade to 0.10.0, the setting that gave projects a lasting directory may have been removed.
	showsLastingDir := p.before.Format() > formerFormat && sc.Output != nil
	projectsHadLastingDirs := showsLastingDir || jobconf.HadLastingDirs(p.before, p.site.Master)
	hadLastingDir := hasProject && projectsHadLastingDirs
	hadJobBase := hasProject && p.before.CreatedWithJobBase()
	added := map[string]string{}
	if properties[appconf.JobDirKey] == "" && !hadLastingDir {
		added[appconf.JobDirKey] = driverspec.FreshJobDir
		changes = append(changes, appconf.JobDirKey+"="+driverspec.FreshJobDir+", so that each run still begins "+
			"in an empty directory (to let its runs share their files, update it with --unset "+appconf.JobDirKey+")")
	}
	if isClient && properties[appconf.PathBaseKey] == "" && !hadJobBase {
		added[appconf.PathBaseKey] = driverspec.ServerBase
		changes = append(changes, appconf.PathBaseKey+"="+driverspec.ServerBase+", so that it fails instead of "+
			"missing the files that Spark has in the notebook directory")
	}
	if len(added) > 0 {
		sc.Spec.Properties = merged(properties, added)
	}
	return changes
}
