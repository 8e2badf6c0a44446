package driverspec

const (
	// DriverEnvPrefix begins the properties that set a variable for a driver, as spark.executorEnv. does
	// for executors.
	DriverEnvPrefix = "spark.firesteel.driverEnv."
)
