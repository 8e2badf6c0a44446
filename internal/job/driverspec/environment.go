package driverspec

const (
	// DriverEnvPrefix begins the properties that set a variable for a driver, as spark.executorEnv. does
	// for executors.
	DriverEnvPrefix = "spark.firesteel.driverEnv."
	// DroppedEnvKey is the property in which the master lists the names of the submitter's variables
	// that a driver does not get, separated by commas. As a JVM option, it is also in the launch command
	// that stock Spark Workers write to the driver's log.
	DroppedEnvKey = "spark.firesteel.droppedEnv"
)
