package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// sharedProperties has a value for each property that reaches both daemons and applications.
var sharedProperties = map[string]string{
	keyDecommission: "true", keyKillEnabled: "false", keyPortRetries: "100", keyReverseProxy: "true",
	keyReverseProxyURL: "https://spark.example", "spark.resources.discoveryPlugin": "a.Plugin",
	"spark.ui.requestHeaderSize": "16k", "spark.ui.strictTransportSecurity": "max-age=60",
	appconf.ShuffleServiceEnabledKey: "true", appconf.ShuffleServicePortKey: "7447",
	"spark.shuffle.service.fetch.rdd.enabled": "true",
	"spark.shuffle.service.db.enabled":        "false", "spark.shuffle.io.serverThreads": "8",
	"spark.metrics.conf.*.sink.prometheusServlet.path": "/prometheus",
}

// A new setting of the daemons that applications read too must be added to one of these lists.
func TestPropertiesOfDaemonsAndApplicationsAreEnumerated(t *testing.T) {
	t.Parallel()
	appliedByDaemons := strings.Fields(`spark.acls.enable spark.admin.acls spark.admin.acls.groups spark.modify.acls
		spark.modify.acls.groups spark.ui.view.acls spark.ui.view.acls.groups
		spark.executor.logs.rolling.enableCompression spark.executor.logs.rolling.maxRetainedFiles
		spark.executor.logs.rolling.maxSize spark.executor.logs.rolling.strategy
		spark.executor.logs.rolling.time.interval spark.storage.cleanupFilesAfterExecutorExit`)
	notStored := []string{"spark.local.dir", appconf.RedactionRegexKey, "spark.ui.filters"}
	for name := range daemonsByKey() {
		_, isShared := sharedProperties[name]
		switch scope := ScopeOf(name); {
		case !appconf.IsSiteDefault(name, ""):
		case isShared && scope.Drivers:
		case slices.Contains(appliedByDaemons, name) && scope == daemonsByKey()[name]:
		case slices.Contains(notStored, name) && scope == Scope{}:
		default:
			t.Errorf("%s has the scope %+v, and is in no list for that scope", name, scope)
		}
	}
}

func TestSharedPropertyReachesDaemonsAndApplications(t *testing.T) {
	t.Parallel()
	for name, value := range sharedProperties {
		if err := CheckStored(name, value); err != nil {
			t.Error(err)
		}
		for source, host := range map[string]struct {
			file   string
			stored map[string]string
		}{"stored": {stored: map[string]string{name: value}}, "in the host's file": {file: name + " " + value}} {
			env, dir := hostWith(t, host.file, "", host.stored)
			m := siteOf(t, MasterFlags{DataDir: dir}, env)
			w, err := LoadWorker(WorkerFlags{DataDir: dir}, env)
			if err != nil {
				t.Fatal(err)
			}
			got := map[string]string{"driver": m.DriverDefaults(host.stored, m.Site.ForDrivers)[name],
				"Connect server": m.ServerDefaults(host.stored)[name], "worker": w.Conf.values[name]}
			if daemonsByKey()[name].Masters || strings.HasPrefix(name, keyMetricsConf) {
				got["master"] = m.Conf.values[name]
			}
			for reader, has := range got {
				if has != value {
					t.Errorf("%s %s: the %s has %q, want %q", name, source, reader, has, value)
				}
			}
			if uses := m.UsesShuffleService(host.stored); uses != (name == appconf.ShuffleServiceEnabledKey) {
				t.Errorf("%s %s: UsesShuffleService = %t", name, source, uses)
			}
		}
	}
}
