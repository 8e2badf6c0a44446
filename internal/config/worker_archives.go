package config

// ArchiveLimits bound what a worker unpacks for a driver's spark.archives.
type ArchiveLimits struct {
	Count int   // of archives
	Files int   // in each archive
	Bytes int64 // of each archive when it is unpacked
}

// DefaultArchiveLimits are the default limits.
var DefaultArchiveLimits = ArchiveLimits{Count: 500, Files: 2_000_000, Bytes: 64 * GiB}

// Settings that errors refer to.
const (
	KeyArchivesMaxCount = "spark.firesteel.worker.archives.maxCount"
	KeyArchivesMaxFiles = "spark.firesteel.worker.archives.maxFiles"
	KeyArchivesMaxSize  = "spark.firesteel.worker.archives.maxSize"
)

func (r *reader) archiveLimits() ArchiveLimits {
	const positive = "The value should be positive."
	def := DefaultArchiveLimits
	return ArchiveLimits{
		Count: r.atLeast(1, def.Count, positive, r.about(KeyArchivesMaxCount,
			"maximum number of archives in a driver's spark.archives")),
		Files: r.atLeast(1, def.Files, positive, r.about(KeyArchivesMaxFiles,
			"maximum number of files in one archive of a driver")),
		Bytes: r.positiveBytes(def.Bytes, r.about(KeyArchivesMaxSize,
			"maximum unpacked size of one archive of a driver")),
	}
}
