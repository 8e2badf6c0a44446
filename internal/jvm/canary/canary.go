// Package canary serves the smallest Spark program that needs a whole cluster: a driver in cluster
// mode whose two tasks run on an executor. Masters serve its jar, and clusterctl doctor submits it.
package canary

import (
	"bytes"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// Path is where masters serve the jar.
	Path = "/v1/canary.jar"
	// Name is that of the application.
	Name = fsm.DiagnosticName
)

// Request returns the submission of the canary, whose jar is served at a master's web URL. Its settings make it as
// small as Spark allows.
func Request(webURL, sparkVersion string) *clusterpb.SubmitDriverRequest {
	return &clusterpb.SubmitDriverRequest{AppResource: webURL + Path, MainClass: jars.Canary.Class,
		SparkVersion: sparkVersion, Properties: map[string]string{
			appconf.AppNameKey: Name, appconf.SubmitDeployModeKey: "cluster",
			appconf.DriverMemoryKey: "512m", appconf.DriverCoresKey: "1",
			appconf.ExecutorMemoryKey: "512m", appconf.ExecutorCoresKey: "1", appconf.CoresMaxKey: "1",
			"spark.ui.enabled": "false", "spark.eventLog.enabled": "false",
			appconf.DynamicAllocationEnabledKey: "false",
			storage.CatalogProperty:             "",
		}}
}

// Jar returns the jar.
func Jar() *bytes.Reader { return bytes.NewReader(jars.Canary.Bytes()) }

// Handler serves the jar.
func Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/java-archive")
		http.ServeContent(w, r, "canary.jar", time.Time{}, Jar())
	})
}
