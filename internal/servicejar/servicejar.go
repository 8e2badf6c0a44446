// Package servicejar holds the main classes of the servers that the masters run on demand as cluster-mode
// drivers, and the names by which a worker and such a class communicate.
//
// A main class binds a free port on HostVariable, requires the bearer token in TokenVariable, writes the
// port and a newline to the file in PortFileVariable, and exits with code 0 after IdleProperty seconds
// without use.
//
// connect.jar is made from ConnectServer.java by
//
//	go run ./chaos/internal/genjars
package servicejar

import (
	_ "embed"

	"github.com/firesteel/firesteel/internal/historyjar"
)

// Environment variables and the system property of a server.
const (
	HostVariable     = "FIRESTEEL_SERVICE_HOST"
	TokenVariable    = "FIRESTEEL_SERVICE_TOKEN"
	PortFileVariable = "FIRESTEEL_SERVICE_PORT_FILE"
	IdleProperty     = "spark.firesteel.service.idleSeconds"
)

// Program is what runs one kind of server.
type Program struct {
	MainClass string
	Jar       string // the contents of the jar file
	// TokenVariable is another variable that gets the token, if Spark itself checks it.
	TokenVariable string
}

// Programs has the programs by fsm.ServiceKind.
var Programs = map[string]Program{
	"connect": {ConnectClass, connectJar, "SPARK_CONNECT_AUTHENTICATE_TOKEN"},
	"history": {MainClass: historyjar.MainClass, Jar: historyjar.Jar},
}

const (
	// ConnectClass runs Spark's Connect server. It requires Spark 4.0 or later.
	ConnectClass = "firesteel.ConnectServer"
	// ConnectSourceSum names the file in connect.jar that has the SHA-256 of ConnectServer.java.
	ConnectSourceSum = "ConnectServer.java.sha256"
)

//go:embed connect.jar
var connectJar string
