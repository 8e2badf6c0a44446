package reference

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

const classDataTimeout = 30 * time.Minute

var classesCheck = regexp.MustCompile(`(?m)^classes .*`)

// AwaitClassData lets the workers build the class data archives that the cache lacks.
func (d *Deployment) AwaitClassData() {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), classDataTimeout)
	defer cancel()
	for _, r := range d.releases {
		ready := regexp.MustCompile(`Spark ` + regexp.QuoteMeta(r.Version) + ` with Java \S+ ready`)
		for requested := false; ; requested = true {
			report := d.Admin.Output("clusterctl doctor --no-canary || true") // other checks may warn
			state := strings.Join(classesCheck.FindAllString(report, -1), "\n")
			if ready.MatchString(state) {
				break
			}
			if !requested {
				d.Bob.Output("touch empty.py; clusterctl driver submit --upload-local --wait --spark-version " +
					r.Version + " empty.py")
			}
			// A worker reports the state only on request.
			if strings.Contains(state, "no archive") || !delay.For(ctx, 10*time.Second) {
				d.t.Fatalf("the class data archive of %v was not built:\n%s", r, report)
			}
		}
	}
}

// EnableClientArchives gives an account the archives for client mode that its first applications would
// have built, and lets it use them.
func (d *Deployment) EnableClientArchives(a *Account) {
	d.t.Helper()
	d.AwaitClassData()
	const cache = ".cache/firesteel/class-data"
	a.Output("mkdir -p " + cache)
	d.output("sh", "-ec", `cp -r "$0"/*-small "$1"; chown -R --reference "$1" "$1"`, d.ClassDataDir(),
		filepath.Join(a.Home(), cache))
	a.classData = true
}
