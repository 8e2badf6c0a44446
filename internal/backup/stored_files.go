package backup

// Names in JobsDir of the files that do not belong to a detached job, see package master/jobs.
const (
	UploadPrefix   = "upload-"   // of the directory of an uploaded file
	EventLogPrefix = "eventlog-" // of the directory of an event log
	FileRecord     = "file.json" // describes the file in such a directory
)
