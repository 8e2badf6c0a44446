package launch

import (
	_ "embed"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/worker/python/jobdir"
)

// A Connect client without a project runs in the directory of its server, in which Spark resolves its relative paths.
// Other jobs run there at the same time. Package jobdir keeps their uploads apart, and file_claims.py what they write.

// Files beside siteCustomize.
const (
	claimsModuleFile = "firesteel_file_claims.py"
	claimsPlanFile   = "claims.json"
	// claimedFile exists once the job has written to the directory.
	claimedFile = "claimed"
)

// otherJobTimeout is how long a job waits for a file that another job is using. That may be a stream, which never ends.
const otherJobTimeout = 10 * time.Minute

//go:embed file_claims.py
var claimsModule []byte

// claimsPlan is the input of file_claims.py. Its paths are absolute.
type claimsPlan struct {
	Directory string `json:"directory"`
	Run       string `json:"run"`
	// Uploads are the job's files in the directory, which other jobs must not overwrite.
	Uploads []string `json:"uploads"`
	// Script is the path of the job's own copy of its script.
	Script string `json:"script"`
	// Foreign is the path of the script if the file there has other content; otherwise it is "".
	Foreign        string  `json:"foreign"`
	TimeoutSeconds float64 `json:"timeoutSeconds"`
	Remedy         string  `json:"remedy"`
}

// shareWithOtherJobs prepares a client that has entered its server's directory. Python reads the script from the work
// directory, so that jobs with different scripts of one name need not wait for each other.
func (p *preparation) shareWithOtherJobs(source jobdir.Source, script string, entered jobdir.Entered) error {
	p.scriptName = filepath.Join(p.jobDir, script)
	plan := claimsPlan{Directory: p.jobDir, Run: p.driver.spec.RunID, Uploads: []string{}, Script: p.userJar,
		TimeoutSeconds: otherJobTimeout.Seconds(), Remedy: jobdir.UseOwnDirectory}
	for _, name := range slices.Sorted(source.Names()) {
		if name != script && !strings.Contains(name, "/") {
			plan.Uploads = append(plan.Uploads, filepath.Join(p.jobDir, name))
		}
	}
	if entered.LacksScript {
		plan.Foreign = p.scriptName
	}
	encoded, err := json.Marshal(plan)
	python := filepath.Join(p.dir, storagePythonDir)
	return errors.Join(err, os.WriteFile(filepath.Join(python, claimsPlanFile), encoded, 0o600),
		os.WriteFile(filepath.Join(python, claimsModuleFile), claimsModule, 0o600))
}

// hasClaimedFiles reports whether a client's Python code has written to its server's directory.
func (p *preparation) hasClaimedFiles() bool {
	_, err := os.Lstat(filepath.Join(p.dir, storagePythonDir, claimedFile))
	return err == nil
}
