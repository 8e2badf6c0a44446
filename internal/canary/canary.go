// Package canary holds the smallest Spark program that needs a whole cluster: a driver in cluster
// mode whose two tasks run on an executor. Masters serve its jar, and clusterctl doctor submits it.
//
// canary.jar is made from Canary.java by
//
//	go run ./chaos/gencanary
package canary

import (
	"bytes"
	_ "embed"
	"net/http"
	"time"
)

const (
	// Path is where masters serve the jar.
	Path = "/v1/canary.jar"
	// Name is that of the application.
	Name = "clusterctl doctor"
	// MainClass is the class to start.
	MainClass = "Canary"
	// SourceSum names the file in the jar that has the SHA-256 of Canary.java.
	SourceSum = "Canary.java.sha256"
)

//go:embed canary.jar
var jar []byte

// Jar returns the jar.
func Jar() *bytes.Reader { return bytes.NewReader(jar) }

// Handler serves the jar.
func Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/java-archive")
		http.ServeContent(w, r, "canary.jar", time.Time{}, Jar())
	})
}
