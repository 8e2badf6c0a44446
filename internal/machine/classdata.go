package machine

// States of a clusterpb.ClassDataArchive.
const (
	ClassDataDisabled    = "disabled"    // by the worker's settings
	ClassDataUnused      = "unused"      // no executor or driver has needed it yet
	ClassDataBuilding    = "building"    // or waiting to be built
	ClassDataReady       = "ready"       // executors and drivers use it
	ClassDataUnavailable = "unavailable" // the worker's Java or conf directory rules it out
	ClassDataFailed      = "failed"      // the build has failed, or the archive is corrupt
)
