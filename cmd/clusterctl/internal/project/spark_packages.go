package project

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// boundsVersion is the newest supported PySpark, which declares sparkBounds. These are within the
// bounds of all earlier versions.
const boundsVersion = "4.3"

var sparkBounds = map[string]string{"pandas": ">=2.2.0", "numpy": ">=1.23.2", "pyarrow": ">=18.0.0",
	"grpcio": ">=1.76.0", "grpcio-status": ">=1.76.0", "googleapis-common-protos": ">=1.71.0", "zstandard": ">=0.25.0"}

// supportedPandas excludes the versions about which PySpark warns.
const supportedPandas = "pandas<3"

// installerOption matches the lines of a requirements file that apply to all of its packages.
var installerOption = regexp.MustCompile(`^(-[if]|--(index-url|extra-index-url|find-links|trusted-host|` +
	`no-binary|only-binary))`)

func (m manifest) installerOptions() []string {
	isOther := func(line string) bool { return !installerOption.MatchString(line) }
	return slices.DeleteFunc(slices.Clone(m.requirements), isOther)
}

// withSparkPackages adds the packages that PySpark needs. It changes none of the project's own.
func (p *project) withSparkPackages(ctx context.Context, own, known packages) (packages, error) {
	resolve := func() (packages, error) { return p.resolveSparkPackages(ctx, own, known) }
	added, err := p.cachedResolution(resolve, own, known)
	if err != nil {
		return nil, fmt.Errorf("cannot add the packages that PySpark needs to %s: %w", p.root, err)
	}
	all := preferring(own, added)
	var tooOld []string
	for _, pkg := range p.atPatchLevel(all) {
		if bound := sparkBounds[pkg.Name]; pkg.Version != "" && !satisfies(pkg.Version, bound) {
			tooOld = append(tooOld, fmt.Sprintf("%s%s (the project has %s)", pkg.Name, bound, pkg.Version))
		}
	}
	if len(tooOld) > 0 {
		p.Warn("warning: PySpark %s requires %s; with that Spark version, --connect and UDFs can fail until you "+
			"upgrade these in the project", boundsVersion, abridged(tooOld))
	}
	return all, nil
}

func (p *project) resolveSparkPackages(ctx context.Context, own, known packages) (added packages, err error) {
	var missing, bounds []string
	for _, name := range driverspec.SparkPackages {
		if own.find(name) == nil {
			missing, bounds = append(missing, name), append(bounds, name+sparkBounds[name])
		}
	}
	if len(missing) == 0 {
		return nil, nil
	}
	input, err := p.writeInput("pyspark.txt", append(p.manifest.installerOptions(), missing...)...)
	if err != nil {
		return nil, err
	}
	inputs := append(p.poetryIndexes(), input)
	// The project's versions, or the site's index, may rule out the preferred limits.
	attempts := [][]string{bounds, nil}
	if own.find("pandas") == nil && known.find("pandas") == nil {
		attempts = [][]string{append([]string{supportedPandas}, bounds...), bounds, {supportedPandas}, nil}
	}
	for _, limits := range attempts {
		if added, err = p.compile(ctx, inputs, slices.Concat(own.pins(), limits), known); err == nil {
			break
		} else if !strings.Contains(err.Error(), "No solution found") {
			return nil, err
		}
	}
	return added, err
}

// pins returns constraints that keep the versions of the packages from indexes.
func (all packages) pins() (pins []string) {
	for _, pkg := range all {
		if pkg.isFromIndex() {
			pins = append(pins, withMarker(pkg.Name+"=="+pkg.Version, pkg.Marker))
		}
	}
	return pins
}
