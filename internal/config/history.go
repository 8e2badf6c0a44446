package config

import (
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/redact"
)

const (
	keyEventLogDir        = "spark.firesteel.eventLog.dir"
	keyHistoryIdle        = "spark.firesteel.history.idleTimeout"
	keyHistoryOwners      = "spark.firesteel.history.trustedOwners"
	keyWorkerEventLogSize = "spark.firesteel.worker.eventLog.maxSize"
)

// History holds a master's settings for the Spark UI of completed applications.
type History struct {
	EventLogDir string // URI of the shared directory; "" if there is none
	MemoryMiB   int    // heap of a History Server
	IdleTimeout time.Duration
	// TrustedOwners has the comma-separated accounts that may own the event log of any application.
	TrustedOwners string
}

func (r *reader) history() History {
	const leastMiB, mostMiB = 256, 1 << 20
	memory := r.bytes(1024*MiB, MiB, r.about(appconf.HistoryMemoryKey,
		"heap size of a History Server, in MiB unless it has a unit")) / MiB
	if memory < leastMiB || memory > mostMiB {
		r.refuse(appconf.HistoryMemoryKey, strconv.FormatInt(memory, 10)+"m",
			"The value should be between 256m and 1t.")
	}
	return History{EventLogDir: r.eventLogDir(), MemoryMiB: int(memory), TrustedOwners: r.str("",
		r.about(keyHistoryOwners,
			"accounts that may own the event log of any application, comma-separated; * for all")),
		IdleTimeout: r.between(time.Second, 7*24*time.Hour, 15*time.Minute, r.about(keyHistoryIdle,
			"time without requests after which a History Server stops"))}
}

// eventLogDir reads the shared directory, which must mean the same on every host and is shown to all users.
func (r *reader) eventLogDir() string {
	text := strings.TrimSpace(r.str("", r.about(keyEventLogDir,
		"shared directory for [event logs](../user-guide/history-server.md): a path, or a file, hdfs or "+
			"s3a URI")))
	if text == "" {
		return ""
	}
	u, err := url.Parse(text)
	if path.IsAbs(text) {
		u, err = &url.URL{Scheme: "file", Path: path.Clean(text)}, nil
	}
	if err != nil || u.Scheme == "" || u.Opaque+u.RawQuery+u.Fragment != "" || u.Scheme == "file" && u.Host != "" {
		r.refuse(keyEventLogDir, redact.URL(text), "The value should be an absolute path, or a URI such as "+
			"file:///mnt/events, hdfs://namenode/events or s3a://bucket/events.")
		return ""
	}
	if _, ok := u.User.Password(); ok {
		r.refuse(keyEventLogDir, u.Redacted(), "The URI must not contain a password, because all users can read it.")
		return ""
	}
	if strings.Trim(u.Path, "/") == "" {
		r.refuse(keyEventLogDir, text, "Spark cannot log to the root of a bucket or file system: add a directory.")
		return ""
	}
	return u.String()
}

func (r *reader) workerEventLogBytes() int64 {
	size := r.bytes(64*MiB, Byte, r.about(keyWorkerEventLogSize,
		"size limit of an event log that the masters store; 0 disables these logs"))
	if size != 0 && size < MiB {
		r.refuse(keyWorkerEventLogSize, strconv.FormatInt(size, 10), "The value should be 0, or at least 1m.")
	}
	return size
}
