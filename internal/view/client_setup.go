package view

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/releases"
)

// Endpoints are the addresses that clients connect to.
type Endpoints struct {
	Masters string // spark:// URL
	Connect string // sc:// URL; empty without a gateway
	Login   string // the command that logs in clusterctl and prompts for a token
}

// SetupStep is a part of the instructions for connecting to the cluster. It never contains a secret.
type SetupStep struct {
	Title, Note string
	Lines       []string // for a POSIX shell
}

// ClientSetup returns how the caller connects from another host. user is the name to use on a cluster
// without authentication, and may be empty.
func (r *Reader) ClientSetup(e Endpoints, user string) (steps []SetupStep) {
	caller := access.CallerOf(r.ctx)
	secured := caller != nil && !caller.Unrestricted
	if secured {
		steps = append(steps, SetupStep{"Log in once", "The command prompts for your token.", []string{e.Login}})
	}
	if !r.MayCall("Users/GetSparkSettings") {
		return steps
	}
	classic := SetupStep{"Submit with a Spark installation", "Workers must be able to connect to your host.",
		[]string{"pyspark --master " + shell.Quote(e.Masters)}}
	if secured {
		classic.Lines = []string{`eval "$(clusterctl env)"`, "pyspark"}
	}
	job := SetupStep{"Submit a job", "The driver runs on a worker, so your host needs neither Spark nor Java.",
		[]string{"clusterctl submit job.py"}}
	steps = append(steps, r.connectSetup(e.Connect, user, secured), classic, job)
	if secured {
		steps = append(steps, r.storageSetup(caller.User))
	}
	return steps
}

// storageSetup lists a user's directories. Only workers know the path of the storage directory.
func (r *Reader) storageSetup(user string) SetupStep {
	note := "Spark Connect saves your tables and relative paths in " +
		storage.ServerDir(access.UniqueName(r.state, user), "default") + "."
	if u, managed := r.state.User(user); managed && len(u.Groups()) > 0 {
		var dirs []string
		for _, group := range u.Groups() {
			dirs = append(dirs, storage.GroupDir(group))
		}
		note += " You share " + strings.Join(dirs, ", ") + " with your colleagues."
	}
	return SetupStep{"Find your files", note + " These paths are in the workers' storage directory, which the " +
		"command prints.", []string{"clusterctl storage usage"}}
}

func (r *Reader) connectSetup(gateway, user string, secured bool) SetupStep {
	step, version := SetupStep{Title: "Use Spark Connect from a notebook or script"}, r.newestSpark()
	switch {
	case gateway == "":
		step.Note = "This master has no Spark Connect gateway. An administrator can enable it with --connect-port."
		return step
	case releases.CompareVersions(version, releases.OldestWithConnect) < 0:
		step.Note = "Spark Connect needs an ALIVE Firesteel worker with Spark 4.0 or later, and there is none."
		return step
	}
	remote := gateway
	if !secured && user != "" {
		if !strings.Contains(remote, "/;") {
			remote += "/"
		}
		remote += ";user_id=" + strings.ReplaceAll(url.QueryEscape(user), "+", "%20")
	}
	environment := "export SPARK_REMOTE=" + shell.Quote(remote)
	if secured {
		environment = `eval "$(clusterctl env --connect)"`
	}
	step.Lines = []string{"pip install 'pyspark-client==" + version + ".*'", environment}
	step.Note = "Start Python or Jupyter in that shell. SparkSession.builder.getOrCreate() then connects to " +
		gateway + " and starts your server. It needs no Java. If you have Firesteel's wheel, call " +
		"firesteel.session() instead: it also brings your packages, and survives the failure of a master."
	return step
}

var featureRelease = regexp.MustCompile(`^Spark (\d+\.\d+)`)

// newestSpark returns the newest feature release on which a server can run, such as "4.3"; "0" if there is none.
func (r *Reader) newestSpark() string {
	newest, seen := "0", map[string]bool{}
	for w := range r.state.Workers() {
		key := strings.Join(w.Releases, "\n")
		if w.State != fsm.WorkerAlive || w.Kind != fsm.WorkerFiresteel || seen[key] {
			continue
		}
		seen[key] = true
		for _, name := range releaseNames(w.Releases) {
			if m := featureRelease.FindStringSubmatch(name); m != nil && releases.CompareVersions(m[1], newest) > 0 {
				newest = m[1]
			}
		}
	}
	return newest
}
