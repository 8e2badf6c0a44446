package driverspec

import (
	"strings"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

// ProjectPrefix begins the name of a project's archive, and of its directory on the workers.
const ProjectPrefix = "firesteel-project-"

// AddToList appends files to a comma-separated list. A list that the user has set to nothing then begins with a comma,
// which Spark ignores, so that it still replaces the site's list.
func AddToList(properties map[string]string, key string, files ...string) {
	if own, isSet := properties[key]; isSet {
		files = append([]string{strings.Trim(own, ",")}, files...)
	}
	properties[key] = strings.Join(files, ",")
}

// IsOfProject reports whether an archive is one of those that clusterctl makes of a project.
func IsOfProject(archive string) bool {
	return strings.Contains(archive, "#"+ProjectPrefix) || strings.Contains(archive, "#"+fileattrs.DirPrefix)
}
