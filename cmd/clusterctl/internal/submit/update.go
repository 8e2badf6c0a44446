package submit

import (
	"maps"
	"strings"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// unchanged is the application of changes that have none. It is no file on this host.
const unchanged = "local:"

// Changes returns a request with only what a command line sets. command is an application with its arguments.
// It is empty, or begins with "", if the application stays.
func Changes(c *cli.Context, command []string) (r *clusterpb.SubmitDriverRequest, err error) {
	r = &clusterpb.SubmitDriverRequest{AppResource: unchanged}
	if mode := c.String("deploy-mode"); mode != "cluster" {
		return nil, cliflags.Errorf(c,
			"invalid --deploy-mode %s: clusterctl supports only cluster mode; use spark-submit for client mode", mode)
	}
	if len(command) > 0 {
		r.Args = command[1:]
	}
	if len(command) > 0 && command[0] != "" {
		if r.AppResource, err = resolve(command[0]); err != nil {
			return nil, cliflags.Errorf(c, "%v", err)
		}
	}
	if r.Properties, err = properties(c); err != nil {
		return nil, err
	}
	r.Environment, err = pairs(c, "env")
	return r, err
}

// Update applies the result of Changes to a stored request, and the flags that remove something.
func Update(c *cli.Context, r, changes *clusterpb.SubmitDriverRequest) error {
	for _, name := range c.StringSlice("unset") {
		before := len(r.GetProperties()) + len(r.GetEnvironment())
		delete(r.Properties, name)
		delete(r.Properties, secretref.PropertyPrefix+name)
		delete(r.Environment, name)
		if len(r.GetProperties())+len(r.GetEnvironment()) == before {
			return cliflags.Errorf(c, "invalid --unset %q: it is not set; see clusterctl schedule export", name)
		}
	}
	for flag, key := range map[string]string{"connect": appconf.ConnectClientKey,
		"supervise": appconf.DriverSuperviseKey} {
		if c.IsSet(flag) && !c.Bool(flag) {
			delete(r.Properties, key)
		}
	}
	if r.GetProperties()[appconf.ConnectClientKey] != "" && c.Bool("connect") && !c.IsSet("connect-server") {
		delete(changes.Properties, appconf.ConnectClientKey) // it keeps its server
	}
	dropEmptiedLists(c, changes.GetProperties())
	if err := updateProject(c, r.GetProperties(), changes.GetProperties()); err != nil {
		return err
	}
	for _, f := range asFiles {
		if c.IsSet(f.flag) { // it may be empty
			delete(r.Properties, f.property)
		}
	}
	r.Properties, r.Environment = merged(r.GetProperties(), changes.GetProperties()),
		merged(r.GetEnvironment(), changes.GetEnvironment())
	if changes.GetAppResource() != unchanged {
		r.AppResource = changes.GetAppResource()
	}
	if len(changes.GetArgs()) > 0 || c.Bool("no-args") {
		r.Args = changes.GetArgs()
	}
	for flag, text := range map[string]*string{"class": &r.MainClass, "spark-version": &r.SparkVersion} {
		if c.IsSet(flag) {
			*text = c.String(flag)
		}
	}
	return nil
}

// dropEmptiedLists makes an empty flag remove a schedule's own list, so that it gets the site's list again.
func dropEmptiedLists(c *cli.Context, changes map[string]string) {
	for _, f := range asFiles {
		if !c.IsSet(f.flag) || c.String(f.flag) != "" {
			continue
		}
		changes[f.property] = strings.TrimPrefix(changes[f.property], ",") // a project may follow
		if changes[f.property] == "" {
			delete(changes, f.property)
		}
	}
}

func merged(stored, changes map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, stored)
	maps.Copy(all, changes)
	return all
}
