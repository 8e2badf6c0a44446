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
		ValueBytes:          r.sizeLimit(def.ValueBytes, KeyMaxValueSize),
		Bytes:               r.sizeLimit(def.Bytes, KeyMaxSubmissionSize),
		PendingPerUser:      r.atLeast(0, def.PendingPerUser, notNegative, KeyMaxPendingPerUser),
		PendingBytesPerUser: r.sizeLimit(def.PendingBytesPerUser, KeyMaxPendingSizePerUser),
		PendingBytes:        r.sizeLimit(def.PendingBytes, KeyMaxPendingSize),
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
