// Package serverjar lists the main classes of the servers that the masters run on demand as cluster-mode
// drivers, and the names by which a worker and such a class communicate.
//
// A main class binds a free port on HostVariable, requires the bearer token in TokenVariable, writes the
// port and a newline to the file in PortFileVariable, keeps ActivityFile up to date, and exits with code
// 0 after IdleProperty seconds without use.
package serverjar

import "github.com/firesteel/firesteel/internal/jvm/jars"

// Environment variables and the system property of a server.
const (
	HostVariable     = "FIRESTEEL_SERVICE_HOST"
	TokenVariable    = "FIRESTEEL_SERVICE_TOKEN"
	PortFileVariable = "FIRESTEEL_SERVICE_PORT_FILE"
	IdleProperty     = "spark.firesteel.service.idleSeconds"
)

// DefaultsProperty lists, separated by commas, the properties of a server that have only their built-in default.
// The spark-defaults.conf of its worker overrides them.
const DefaultsProperty = "spark.firesteel.service.defaults"

// Properties by which the masters remember how a Spark Connect server was started.
const (
	// GivenProperty lists, separated by commas, the properties that came from the session that started the server.
	GivenProperty = "spark.firesteel.service.given"
	// ByJobProperty is "true" if that session was a job's.
	ByJobProperty = "spark.firesteel.service.byJob"
	// SpareProperty is "true" if the server was started as a spare.
	SpareProperty = "spark.firesteel.service.spare"
	// SessionPythonProperty is "true" if the server's sessions have their own Python environments.
	SessionPythonProperty = "spark.firesteel.service.sessionPython"
)

// Names that the masters share with ConnectServer.java.
const (
	// HoldProperty is set in a session to its ID. The session then does not expire, and the server is not idle,
	// until the session is released.
	HoldProperty = "spark.firesteel.service.hold"
	// SeparatesSessionsProperty reads "true" if the server supports ClientProperty, see SessionStates.java.
	SeparatesSessionsProperty = "spark.firesteel.service.separatesSessions"
	// ClientProperty is set in a new session to its ID, a space and the name of its client. The sessions of one client
	// then have their own cache and global temporary views, until the last one is closed.
	ClientProperty = "spark.firesteel.service.client"
	// InUseProperty reads "false" if the server has no work, and no session whose client may return. The server
	// then rejects ClientProperty for some seconds, in which the reader can stop it.
	InUseProperty = "spark.firesteel.service.inUse"
	// ClientPythonProperty has the minor Python version of a session's client, see SessionPython.java.
	ClientPythonProperty = "spark.firesteel.service.clientPython"
	// PythonPinsProperty has the versions that the server's worker has installed, in the request of an executor.
	PythonPinsProperty = "spark.firesteel.service.pythonPins"
	// ServerPythonProperty has the server's interpreter in that request, if the session uses it as it is.
	ServerPythonProperty = "spark.firesteel.service.serverPython"
	// RetainPythonProperty makes the Python settings of a session outlast the SQL command RESET when it is read.
	RetainPythonProperty = "spark.firesteel.service.retainPython"
	// OfferPythonProperty is set in a session of the warm-up that has run a Python function. The first session of the
	// spare's user then reuses that Python process, see PythonHeir.java.
	OfferPythonProperty = "spark.firesteel.service.offerPython"
	// ControlUser is the user of the masters' own sessions.
	ControlUser = "(firesteel)"
	// ServerAgent is the user agent of the Python processes that a server starts, as for foreachBatch.
	ServerAgent = "firesteel-server"
)

// WarmUpProperty makes a spare load the code for tables when it is read, see WarmUp.java. Its value is the version
// of the server's Python, a space, and "pandas" if that has pandas and PyArrow.
const WarmUpProperty = "spark.firesteel.service.warmUp"

// WarmUpSessionProperty is set to its ID in a session whose queries no listener of the site may see. That fails once
// the spare has a user.
const WarmUpSessionProperty = "spark.firesteel.service.warmUpSession"

// OutdatedProperty reads "true" if files that the server has loaded have changed, see LoadedFiles.java.
const OutdatedProperty = "spark.firesteel.service.outdated"

// Program is what runs one kind of server.
type Program struct {
	Jar jars.Jar
	// TokenVariable is another variable that gets the token, if Spark itself checks it.
	TokenVariable string
	// Loopback makes the ports that Spark opens listen only on loopback. The server must have no executors.
	Loopback bool
}

// Programs has the programs by fsm.ServerKind.
var Programs = map[string]Program{
	"connect": {Jar: jars.Connect, TokenVariable: "SPARK_CONNECT_AUTHENTICATE_TOKEN"},
	"history": {Jar: jars.History, Loopback: true},
}
