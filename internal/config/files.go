package config

import (
	"strconv"
	"time"
)

// Files holds the limits of the masters' file store. Sizes are in bytes on each master.
type Files struct {
	UploadBytes     int64         // for the uploads of all users; 0 disables uploads
	UploadQuota     int64         // for those of one user
	UploadRetention time.Duration // after the last submission of a file
	EventLogBytes   int64         // 0: event logs are not stored
	JobQuota        int64         // for the detached jobs of one user; 0 is no limit
}

// DefaultFiles are the default limits.
var DefaultFiles = Files{UploadBytes: 20 << 30, UploadQuota: 4 << 30, UploadRetention: 24 * time.Hour,
	EventLogBytes: 2 << 30, JobQuota: 20 << 30}

// Settings that errors refer to.
const (
	KeyUploadsMaxSize   = "spark.firesteel.uploads.maxSize"
	KeyUploadsQuota     = "spark.firesteel.uploads.quota"
	KeyUploadsRetention = "spark.firesteel.uploads.retention"
	KeyEventLogMaxSize  = "spark.firesteel.eventLog.maxSize"
	KeyJobsQuota        = "spark.firesteel.jobs.quota"
)

func (r *reader) files() Files {
	def := DefaultFiles
	return Files{
		UploadBytes: r.diskSize(def.UploadBytes, r.about(KeyUploadsMaxSize,
			"disk space on each master for the uploaded files of all users; 0 disables uploads")),
		UploadQuota: r.diskSize(def.UploadQuota, r.about(KeyUploadsQuota,
			"disk space on each master for the uploaded files of one user")),
		UploadRetention: r.between(10*time.Minute, 365*24*time.Hour, def.UploadRetention, r.about(KeyUploadsRetention,
			"how long an uploaded file is retained after it was last submitted")),
		EventLogBytes: r.diskSize(def.EventLogBytes, r.about(KeyEventLogMaxSize,
			"disk space on each master for event logs of cluster-mode drivers; the oldest of the owner who "+
				"uses the most are deleted first, and 0 stores none")),
		JobQuota: r.diskSize(def.JobQuota, r.about(KeyJobsQuota,
			"disk space on each master for one user's detached jobs, above which new ones are rejected; 0 is "+
				"unlimited")),
	}
}

// diskSize reads a size in bytes that is 0 or at least 1 MiB, so that a missing unit is noticed.
func (r *reader) diskSize(def int64, key string) int64 {
	size := r.bytes(def, 1, key)
	if size != 0 && size < 1<<20 {
		r.refuse(key, strconv.FormatInt(size, 10), "The value should be 0, or a size of 1m or more, such as 10g.")
		return def
	}
	return size
}
