package config

// SubmissionLimits bound new drivers and applications: spark.firesteel.submission.*. Sizes are in bytes,
// and 0 means no limit.
type SubmissionLimits struct {
	ValueBytes          int64 // of one argument, property or environment variable
	Bytes               int64 // of one submission
	PendingPerUser      int   // waiting drivers, and applications without executors
	PendingBytesPerUser int64
	PendingBytes        int64 // of all users
}

// DefaultSubmissionLimits are the default limits. The first two are what Linux usually allows for one
// argument of a process, and for all of them.
var DefaultSubmissionLimits = SubmissionLimits{ValueBytes: 128 * KiB, Bytes: 2 * MiB, PendingPerUser: 50_000,
	PendingBytesPerUser: 256 * MiB, PendingBytes: 768 * MiB}

// Settings that errors refer to.
const (
	KeyMaxValueSize          = "spark.firesteel.submission.maxValueSize"
	KeyMaxSubmissionSize     = "spark.firesteel.submission.maxSize"
	KeyMaxPendingPerUser     = "spark.firesteel.submission.maxPendingPerUser"
	KeyMaxPendingSizePerUser = "spark.firesteel.submission.maxPendingSizePerUser"
	KeyMaxPendingSize        = "spark.firesteel.submission.maxPendingSize"
)

func (r *reader) submissionLimits() SubmissionLimits {
	const notNegative = "The value should not be negative."
	def := DefaultSubmissionLimits
	return SubmissionLimits{
		ValueBytes: r.sizeLimit(def.ValueBytes, r.about(KeyMaxValueSize,
			"maximum size of one argument, property or environment variable in a submission; 0 means "+
				"unlimited")),
		Bytes: r.sizeLimit(def.Bytes, r.about(KeyMaxSubmissionSize,
			"maximum size of a submission's arguments, properties and environment; 0 means unlimited")),
		PendingPerUser: r.atLeast(0, def.PendingPerUser, notNegative, r.about(KeyMaxPendingPerUser,
			"maximum number of one user's pending drivers and applications; 0 means unlimited")),
		PendingBytesPerUser: r.sizeLimit(def.PendingBytesPerUser, r.about(KeyMaxPendingSizePerUser,
			"maximum total size of one user's pending drivers and applications; 0 means unlimited")),
		PendingBytes: r.sizeLimit(def.PendingBytes, r.about(KeyMaxPendingSize,
			"maximum total size of all pending drivers and applications; 0 means unlimited")),
	}
}

// sizeLimit reads a size in bytes that is 0 or at least 4 KiB, so that a missing unit is noticed.
func (r *reader) sizeLimit(def int64, key string) int64 {
	size := r.bytes(def, Byte, key)
	if size != 0 && size < 4*KiB {
		r.refuse(key, r.str("", key), "The value should be 0 for no limit, or a size of 4k or more, such as 256m.")
	}
	return size
}
