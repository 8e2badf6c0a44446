// Package driverspec describes cluster-mode drivers. Every way to submit one builds a [Request], and [Command]
// is the only parser and editor of a driver's properties.
package driverspec

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"google.golang.org/protobuf/proto"
)

// exactVersion matches the version of one release, not of a feature release.
var exactVersion = regexp.MustCompile(`^\d+\.\d+\.\d+`)

// Complete checks the main class and sets the properties that follow from the other fields, as
// spark-submit does, for clusterctl and the HTTP API. An error is about the main class.
func Complete(r *clusterpb.SubmitDriverRequest) error {
	if r.Properties == nil {
		r.Properties = map[string]string{}
	}
	if r.Environment == nil {
		r.Environment = map[string]string{}
	}
	resource, properties := r.GetAppResource(), r.Properties
	properties[appconf.AppNameKey] = cmp.Or(properties[appconf.AppNameKey], r.GetMainClass(), path.Base(resource))
	properties[appconf.SubmitDeployModeKey] = "cluster"
	switch script := slices.Contains([]string{".py", ".R", ".r"}, path.Ext(resource)); {
	case script && r.GetMainClass() != "":
		return errors.New("a Python or R application has no main class")
	case script: // without a main class, masters of every version pass all arguments to the script
	case r.GetMainClass() == "":
		return fmt.Errorf("the main class of %s is required", path.Base(resource))
	default: // executors need the application's own jar
		AddToList(properties, appconf.JarsKey, resource)
	}
	if exactVersion.MatchString(r.GetSparkVersion()) {
		r.Environment[releases.HomeWish] = r.GetSparkVersion()
	}
	return nil
}

// Reduce returns a copy of a request without what Complete adds.
func Reduce(r *clusterpb.SubmitDriverRequest) *clusterpb.SubmitDriverRequest {
	r = proto.CloneOf(cmp.Or(r, &clusterpb.SubmitDriverRequest{}))
	resource, properties := r.GetAppResource(), r.Properties
	if properties[appconf.AppNameKey] == cmp.Or(r.GetMainClass(), path.Base(resource)) {
		delete(properties, appconf.AppNameKey)
	}
	if properties[appconf.SubmitDeployModeKey] == "cluster" {
		delete(properties, appconf.SubmitDeployModeKey)
	}
	if others, own := strings.CutSuffix(","+properties[appconf.JarsKey], ","+resource); own && others == "" {
		delete(properties, appconf.JarsKey)
	} else if own {
		properties[appconf.JarsKey] = others[1:]
	}
	if r.Environment[releases.HomeWish] == r.GetSparkVersion() && exactVersion.MatchString(r.GetSparkVersion()) {
		delete(r.Environment, releases.HomeWish)
	}
	return r
}

// scheme matches the scheme of a URL (RFC 3986), but not one letter, which is a drive.
var scheme = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]+:`)

// IsURL reports whether a resource is a URL, and not a path.
func IsURL(resource string) bool { return scheme.MatchString(resource) }
