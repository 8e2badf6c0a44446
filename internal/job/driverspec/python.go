package driverspec

import "github.com/firesteel/firesteel/internal/config/appconf"

// PythonPrefix begins the names of Firesteel's properties that select a Python environment.
const PythonPrefix = "spark.firesteel.python."

// Properties that select a Python environment, in addition to appconf.PythonRequirementsKey.
const (
	// ProjectPathKey lists the directories of that project from which Python imports, separated by colons.
	ProjectPathKey = appconf.PythonProjectKey + ".path"
	// ProjectScriptDirKey is the directory of that project in which the application's script is.
	ProjectScriptDirKey = appconf.PythonProjectKey + ".scriptDir"
)

// SparkPackages are the Python packages that PySpark needs for UDFs, and as a Spark Connect client.
var SparkPackages = []string{"pandas", "numpy", "pyarrow", "grpcio", "grpcio-status", "googleapis-common-protos",
	"protobuf", "zstandard"}
