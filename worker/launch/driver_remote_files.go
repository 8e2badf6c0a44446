package launch

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// openSchemes are the URL schemes for which a driver needs no library or credential that it could lack.
var openSchemes = []string{"", "file", "local", "http", "https", "ftp", "spark"}

// localizeRemote returns the file: URL of a local copy of a file that the driver may be unable to fetch, and any
// other resource as it is. Spark opens a driver's files before it has added its packages to the class path.
func (p *preparation) localizeRemote(resource, key string) (string, error) {
	u, invalid := url.Parse(strings.TrimSpace(resource))
	if invalid != nil || slices.Contains(openSchemes, u.Scheme) {
		return resource, nil //nolint:nilerr // Spark reports it
	}
	path := p.userJar
	if resource != p.driver.spec.Resource {
		connector := p.hasS3Connector()
		if u.Scheme != "s3" && (u.Scheme != "s3a" || connector) {
			return resource, nil
		}
		sum := sha256.Sum256([]byte(resource))
		dir := filepath.Join(p.dir, uploadsDir, fmt.Sprintf("%x", sum[:8]))
		err := os.MkdirAll(dir, 0o700)
		if err == nil {
			path, err = p.fetch(strings.TrimSpace(resource), dir)
		}
		// Only the SparkContext of a Java driver opens these, and it may have a connector from the packages.
		late := key != appconf.JarsKey && !p.command.RunsSparkSubmit() && p.command.Get(appconf.JarsPackagesKey) != ""
		if err != nil && (connector || late) && p.ctx.Err() == nil {
			return resource, p.tell("File left to the driver: " + err.Error())
		} else if err != nil {
			return "", err
		}
	}
	return driverspec.ListItem(url.URL{Scheme: "file", Path: path, Fragment: u.Fragment, OmitHost: true}), nil
}

// hasS3Connector reports whether hadoop-aws is on the class path with which a driver starts.
func (p *preparation) hasS3Connector() bool {
	entries, _ := p.builder().classPath() // building the command line reports the error
	return slices.ContainsFunc(entries, func(entry string) bool {
		files, _ := filepath.Glob(entry)
		return slices.ContainsFunc(files, func(f string) bool {
			return strings.Contains(filepath.Base(f), "hadoop-aws")
		})
	})
}
