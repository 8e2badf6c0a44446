// Package jars holds the Java programs that Firesteel embeds, each as a source file and a jar. The
// jars are committed, so a build needs no JDK. After changing a source, rebuild its jar at the top
// of the repository:
//
//	go run ./test/tools/genjars history.jar
package jars

import (
	"embed"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// Jar describes one embedded jar.
type Jar struct {
	File   string // the name of the jar in this directory
	Source string // the name of its Java source
	Class  string // the class that the source declares
	Spark4 bool   // the class requires Spark 4.0 or later
	// JakartaClass, if set, is a copy of Class for Spark 4, with "jakarta" in place of "javax".
	JakartaClass string
	// Library, if set, is the jar of a library set that is needed to compile the source.
	Library string
	// Helpers has the names of further classes in the package of Class, separated by spaces. Each has a source.
	Helpers string
	// Table, if set, is the content of the entry TableEntry.
	Table string
	// Resource, if set, is a file in this directory that the jar has beside its classes.
	Resource string
}

// TableEntry is the resource that Settings.java reads.
const TableEntry = "firesteel/settings.txt"

// turns has the classes with which drivers take turns at a Derby database. Private catalogs and those of groups both
// need them, and each jar is compiled by itself.
const turns = "CatalogCopy CatalogDatabase CatalogDriver CatalogLock CatalogTurns EmptyCatalog GroupFiles HiveInTurns"

var (
	// Canary is the application that clusterctl doctor submits.
	Canary = Jar{File: "canary.jar", Source: "Canary.java", Class: "Canary"}
	// Catalog is the Spark plugin that connects a driver to a team catalog.
	Catalog = Jar{File: "catalog.jar", Source: "TeamCatalog.java", Class: "firesteel.TeamCatalog",
		Helpers: turns + " DeltaJars GroupCatalog IcebergServices Settings SmallVacuum", Table: appconf.Table,
		Resource: "empty-catalog-10.14.zip"}
	// Connect runs Spark's Connect server on demand.
	Connect = Jar{File: "connect.jar", Source: "ConnectServer.java", Class: "firesteel.ConnectServer", Spark4: true,
		Helpers: "FailedStreams FirstTask PlannerPython PythonHeir SessionPython SessionStates Submission"}
	// HadoopFetch reads a file with the Hadoop libraries of a Spark home.
	HadoopFetch = Jar{File: "hadoop-fetch.jar", Source: "HadoopFetch.java", Class: "HadoopFetch"}
	// History runs Spark's History Server on demand.
	History = Jar{File: "history.jar", Source: "HistoryService.java", Class: "firesteel.HistoryService"}
	// Loan is the Java agent that collects garbage periodically while a heap has borrowed memory.
	Loan = Jar{File: "loan.jar", Source: "LoanAgent.java", Class: "firesteel.LoanAgent"}
	// Loss reports from inside a Spark executor what its loss would cost.
	Loss = Jar{File: "loss.jar", Source: "LossReporter.java", Class: "firesteel.LossReporter",
		Helpers: "BlockMigration DecommissionedExit"}
	// Packages makes spark.jars.packages reach the executors of a Java or Scala application in cluster
	// mode; Spark's DriverWrapper adds them only to the driver's class path. Its arguments are the
	// application's jar, main class and arguments.
	Packages = Jar{File: "packages.jar", Source: "FiresteelPackages.java", Class: "FiresteelPackages"}
	// Resolver downloads Maven artifacts with the Ivy of a Spark home.
	Resolver = Jar{File: "resolver.jar", Source: "FiresteelResolver.java", Class: "FiresteelResolver"}
	// Storage moves the relative paths of a Connect server to its user's lasting directory, lets it take turns
	// at its private catalog, and warms up a spare. Its arguments are those of Packages.
	Storage = Jar{File: "storage.jar", Source: "ServerStorage.java", Class: "firesteel.ServerStorage", Spark4: true,
		Helpers: turns + " Checkpoints FileSystemClients HeadStart HiddenWork JobBase LoadedFiles MemoryFiles " +
			"PrivateCatalog ProjectCopies ReadyPython Spare StandInCatalog StartedMetastore WarmUp",
		Resource: "empty-catalog-10.16.zip"}
	// Training loads the classes that go into a class data archive.
	Training = Jar{File: "training.jar", Source: "FiresteelTraining.java", Class: "FiresteelTraining"}
	// UIFilter is the servlet filter that protects the web UI of a cluster-mode driver.
	UIFilter = Jar{File: "filter.jar", Source: "TokenFilter.java", Class: "firesteel.javax.TokenFilter",
		JakartaClass: "firesteel.jakarta.TokenFilter"}
	// Writes is the Spark plugin that keeps a driver's writes and streams from losing rows. It also has the extension
	// that makes the statements of a driver with a team catalog or a private catalog see the changes of others, and the
	// one that rejects ambiguous statements in a Delta Lake catalog.
	Writes = Jar{File: "writes.jar", Source: "SharedPaths.java", Class: "firesteel.SharedPaths",
		Library: "delta-storage-3.2.0.jar",
		Helpers: "AbandonedStaging CheckedListings ClassFiles ColumnOrder CurrentDefinitions CurrentDirectories " +
			"CurrentTables DeltaDirectories DeltaLogFiles DeltaOnFiles DeltaOnS3 DeltaRefusals DeniedPaths " +
			"DirectoryFormats DroppedTables LocalMaster MarkedTables NotebookPaths RemovedRows SafeWrites " +
			"ScalaValues ScriptDirectory SharedPathsProbe StageOutput StreamCheckpoints StreamRecord TableLocations " +
			"TablePlans"}

	// All lists the jars for the generator and the test.
	All = []Jar{Canary, Catalog, Connect, HadoopFetch, History, Loan, Loss, Packages, Resolver, Storage,
		Training, UIFilter, Writes}
)

//go:embed *.jar
var files embed.FS

// Bytes returns a copy of the jar file, or nil if it has not been generated yet.
func (j Jar) Bytes() []byte {
	data, _ := files.ReadFile(j.File) // TestJarsMatchSources reports a missing file
	return data
}

// HasClass reports whether a name is that of the jar's class, for any Spark version.
func (j Jar) HasClass(name string) bool {
	return name != "" && (name == j.Class || name == j.JakartaClass)
}

// Sources returns Source and the sources of Helpers.
func (j Jar) Sources() []string {
	all := []string{j.Source}
	for helper := range strings.FieldsSeq(j.Helpers) {
		all = append(all, helper+".java")
	}
	return all
}

// ResourceEntry returns the name of the jar entry that has Resource.
func (j Jar) ResourceEntry() string { return "firesteel/" + j.Resource }

// SourceSum returns the name of the jar entry that has the SHA-256 of the concatenated Sources.
func (j Jar) SourceSum() string { return j.Source + ".sha256" }
