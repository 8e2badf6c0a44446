// Package storage defines the layout of the directory in which users' tables and files outlive their servers:
//
//	users/USER/SERVER/   working directory of a Spark Connect server, with spark-warehouse and metastore_db
//	users/USER/@runs/ID/ fresh directory of a job
//	users/USER/@jobs/DIR lasting directory of jobs
//	users/USER/@streams/ where the user's streaming queries have their checkpoints, see StreamRecord.java
//	groups/GROUP/        files that the members of a group share
//	groups/GROUP/catalogs/NAME/ metastore_db and warehouse of a team catalog that has no server
//	catalogs/NAME/       settings and JDBC driver of a team catalog, which only its group can read
//
// Users' directories are created by the users' own processes. A worker writes below users/ only with a
// user's account.
package storage

import (
	"crypto/sha256"
	"fmt"
	"path"
	"strings"
)

// Setting is the worker setting that names the shared storage directory.
const Setting = "spark.firesteel.storage.dir"

// Names that ServerStorage.java shares with workers and masters.
const (
	// Variable has the shared or the local storage directory in the environment of a Spark Connect server.
	Variable = "FIRESTEEL_STORAGE_DIR"
	// NoticeVariable has, in the environment of a server or a task executor, why it lacks a group's directory.
	NoticeVariable = "FIRESTEEL_STORAGE_NOTICE"
	// PlaceProperty is set in a session of a server to open its storage. The value is the number of worker
	// hosts, a colon and the result of ServerDir.
	PlaceProperty = "spark.firesteel.storage.place"
	// NoticesProperty then has a line for each notice: a part of the errors that it explains, a tab, its text.
	NoticesProperty = "spark.firesteel.storage.notices"
	// TakesTurnsProperty is then "true" if other servers of the same directory can run beside this one, and "false"
	// if it keeps an embedded Derby database for itself. Until then it is empty. A server before 0.9.0 lacks it.
	TakesTurnsProperty = "spark.firesteel.storage.takesTurns"
	// BaseProjectProperty is set in a job's session on its own server, after the job's files, to the name of its
	// project. That makes the job directory, if it has one, the base of relative paths; see JobBase.java.
	BaseProjectProperty = "spark.firesteel.storage.baseProject"
	// LocalNotice begins the notice of a server that uses the local storage directory of its host.
	LocalNotice = "Tables and relative paths are stored in "
	// LocalPathsNotice takes its place if the server's tables are elsewhere, as in an object store. NoPathsNotice
	// begins the notice of such a server that has no directory.
	LocalPathsNotice = "Relative paths are stored in "
	NoPathsNotice    = "Cannot use relative paths"
)

// Directories at the top of the storage directory.
const (
	Users    = "users"
	Groups   = "groups"
	Catalogs = "catalogs"
)

// CatalogProperty is the Spark property that selects a team catalog, see TeamCatalog.java.
const CatalogProperty = "spark.firesteel.catalog"

// maxName is the longest result of Name, below the 255 bytes that file systems allow.
const maxName = 200

// Name returns the directory name for a user, server or group. Different names have different results, which
// never begin with a dot and need no quoting in a URI, a Hadoop glob or a JDBC URL. Other bytes than letters,
// digits and "-_.@" are written as ~XX, and the NUL of access.UniqueName as "+".
func Name(name string) string {
	var b strings.Builder
	for i, c := range []byte(name) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '-', c == '_', c == '@',
			c == '.' && i > 0:
			b.WriteByte(c)
		case c == 0:
			b.WriteByte('+')
		default:
			fmt.Fprintf(&b, "~%02X", c)
		}
	}
	if b.Len() == 0 || b.Len() > maxName {
		return fmt.Sprintf("%.*s~~%x", maxName-2-2*sha256.Size, b.String(), sha256.Sum256([]byte(name)))
	}
	return b.String()
}

// UserDir returns the directory of a user, relative to the storage directory. user is the result of access.UniqueName.
func UserDir(user string) string { return path.Join(Users, Name(user)) }

// ServerDir returns the working directory of a server, which is in UserDir.
func ServerDir(user, server string) string { return path.Join(UserDir(user), Name(server)) }

// The parents of the fresh and the lasting job directories, and of the records of streams, in UserDir. No server can
// have these names.
const (
	Runs    = "@runs"
	Jobs    = "@jobs"
	Streams = "@streams"
)

// StreamsProperty is the system property of a driver that has the absolute path of Streams, see StreamRecord.java.
const StreamsProperty = "firesteel.streams.dir"

// The names of a private catalog's database and of its default warehouse in a ServerDir.
const (
	Metastore = "metastore_db"
	Warehouse = "spark-warehouse"
	// WarehouseRecord has the URL of the warehouse with which the catalog was created, see PrivateCatalog.java.
	WarehouseRecord = ".firesteel-warehouse"
)

// ChunkSize is the most bytes that one request reads or writes.
const ChunkSize = 512 << 10

// JobState is the directory in which workers record what they have installed in a job directory.
const JobState = ".firesteel-job"

// PartialPrefix begins the name of a file that is being copied. Spark's readers skip such names.
const PartialPrefix = ".firesteel-partial-"

// ChecksumName returns the name of the checksum that Hadoop stores beside a local file. If only the file
// is replaced, Spark fails to read it.
func ChecksumName(name string) string { return "." + name + ".crc" }

// GroupCatalogDir returns the directory of a team catalog that has no server, relative to the storage directory.
func GroupCatalogDir(group, catalog string) string {
	return path.Join(GroupDir(group), Catalogs, Name(catalog))
}

// GroupDir returns the directory of a group, relative to the storage directory.
func GroupDir(group string) string { return path.Join(Groups, Name(group)) }
