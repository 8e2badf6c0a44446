package launch

// Both lists come before an application's own options, and an executor overrides its system properties
// with its driver's settings, so the application's settings take precedence.

// executorMigrationOptions make a decommissioned executor move its cached blocks and shuffle files to
// other executors and exit after its last task. They have no effect until it is decommissioned.
var executorMigrationOptions = []string{
	"-Dspark.decommission.enabled=true",
	"-Dspark.storage.decommission.enabled=true",
	"-Dspark.storage.decommission.replicationReattemptInterval=1s", // by default, the exit takes 30 s longer
}

// driverMigrationOptions keep failed fetches from decommissioned executors from counting against
// spark.stage.maxConsecutiveAttempts.
var driverMigrationOptions = []string{
	"-Dspark.stage.ignoreDecommissionFetchFailure=true",
	"-Dspark.scheduler.maxRetainedRemovedDecommissionExecutors=100",
}
