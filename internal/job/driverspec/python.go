package driverspec

// PythonPrefix begins the names of Firesteel's properties that select a Python environment.
const PythonPrefix = "spark.firesteel.python."

// Properties that select a Python environment, in addition to RequirementsKey.
const (
	// InterpreterKey is Spark's property for the interpreter. It takes precedence over PythonVersionKey.
	InterpreterKey = "spark.pyspark.python"
	// PythonVersionKey has a minor version, such as 3.13.
	PythonVersionKey = "spark.firesteel.python.version"
	// ResolvedKey is "true" if the requirements list every package, so that no dependency is added to them.
	ResolvedKey = "spark.firesteel.python.resolved"
	// ProjectKey has the name under which the archive of a project is unpacked.
	ProjectKey = "spark.firesteel.python.project"
	// ProjectPathKey lists the directories of that project from which Python imports, separated by colons.
	ProjectPathKey = ProjectKey + ".path"
	// ProjectScriptDirKey is the directory of that project in which the application's script is.
	ProjectScriptDirKey = ProjectKey + ".scriptDir"
)

// SparkPackages are the Python packages that PySpark needs for UDFs, and as a Spark Connect client.
var SparkPackages = []string{"pandas", "numpy", "pyarrow", "grpcio", "grpcio-status", "googleapis-common-protos",
	"protobuf", "zstandard"}
