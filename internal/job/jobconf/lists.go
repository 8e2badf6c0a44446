package jobconf

import (
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// JoinLists returns the lists of a submission that have only files that Firesteel has added, each after the site's
// files. A list that the user has given replaces the site's, as in spark-submit, even if it is empty.
func JoinLists(site, own map[string]string, resource string) map[string]string {
	onlyAdded := map[string]bool{
		appconf.JarsKey: resource != "" && own[appconf.JarsKey] == resource,
		appconf.ArchivesKey: !slices.ContainsFunc(strings.Split(own[appconf.ArchivesKey], ","),
			func(archive string) bool { return !driverspec.IsOfProject(archive) }),
	}
	joined := map[string]string{}
	for key, joins := range onlyAdded {
		if joins && site[key] != "" {
			joined[key] = site[key] + "," + own[key]
		}
	}
	return joined
}
