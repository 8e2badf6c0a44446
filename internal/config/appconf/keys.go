package appconf

// The keys of Spark that several packages use. A key that only one package uses is declared there. The layers
// below internal cannot import this package, so they declare their own.
const (
	ACLsEnableKey                       = "spark.acls.enable"
	AppNameKey                          = "spark.app.name"
	ArchivesKey                         = "spark.archives"
	AuthenticateKey                     = "spark.authenticate"
	AuthenticateEnableSASLEncryptionKey = "spark.authenticate.enableSaslEncryption"
	AuthenticateSecretKey               = "spark.authenticate.secret"
	CoresMaxKey                         = "spark.cores.max"
	DeployAppIDPatternKey               = "spark.deploy.appIdPattern"
	DeployDriverIDPatternKey            = "spark.deploy.driverIdPattern"
	DeployRetainedApplicationsKey       = "spark.deploy.retainedApplications"
	DeployRetainedDriversKey            = "spark.deploy.retainedDrivers"
	DriverCoresKey                      = "spark.driver.cores"
	DriverDefaultJavaOptionsKey         = "spark.driver.defaultJavaOptions"
	DriverExtraClassPathKey             = "spark.driver.extraClassPath"
	DriverExtraJavaOptionsKey           = "spark.driver.extraJavaOptions"
	DriverExtraLibraryPathKey           = "spark.driver.extraLibraryPath"
	DriverMemoryKey                     = "spark.driver.memory"
	DriverSuperviseKey                  = "spark.driver.supervise"
	DynamicAllocationEnabledKey         = "spark.dynamicAllocation.enabled"
	ExecutorCoresKey                    = "spark.executor.cores"
	ExecutorMemoryKey                   = "spark.executor.memory"
	FilesKey                            = "spark.files"
	HadoopFSS3ImplKey                   = "spark.hadoop.fs.s3.impl"
	HadoopFSS3AEndpointKey              = "spark.hadoop.fs.s3a.endpoint"
	HadoopHiveMetastoreURIsKey          = "spark.hadoop.hive.metastore.uris"
	JarsKey                             = "spark.jars"
	JarsIvySettingsKey                  = "spark.jars.ivySettings"
	JarsPackagesKey                     = "spark.jars.packages"
	JarsRepositoriesKey                 = "spark.jars.repositories"
	LocalDirKey                         = "spark.local.dir"
	MasterKey                           = "spark.master"
	MasterRESTEnabledKey                = "spark.master.rest.enabled"
	MasterRESTFiltersKey                = "spark.master.rest.filters"
	MasterRESTHostKey                   = "spark.master.rest.host"
	MasterRESTPortKey                   = "spark.master.rest.port"
	MasterUIPortKey                     = "spark.master.ui.port"
	MemoryOffHeapSizeKey                = "spark.memory.offHeap.size"
	NetworkCryptoEnabledKey             = "spark.network.crypto.enabled"
	PluginsDefaultListKey               = "spark.plugins.defaultList"
	// PysparkPythonKey selects the interpreter. It takes precedence over PythonVersionKey.
	PysparkPythonKey         = "spark.pyspark.python"
	RedactionRegexKey        = "spark.redaction.regex"
	ShuffleServiceEnabledKey = "spark.shuffle.service.enabled"
	ShuffleServicePortKey    = "spark.shuffle.service.port"
	// SQLCatalogImplementationKey selects Hive's catalog, or one in memory.
	SQLCatalogImplementationKey     = "spark.sql.catalogImplementation"
	SQLDefaultCatalogKey            = "spark.sql.defaultCatalog"
	SQLExtensionsKey                = "spark.sql.extensions"
	SQLSessionTimeZoneKey           = "spark.sql.session.timeZone"
	SQLSourcesDefaultKey            = "spark.sql.sources.default"
	SQLWarehouseDirKey              = "spark.sql.warehouse.dir"
	SSLRPCEnabledKey                = "spark.ssl.rpc.enabled"
	SSLStandalonePortKey            = "spark.ssl.standalone.port"
	SubmitDeployModeKey             = "spark.submit.deployMode"
	SubmitPyFilesKey                = "spark.submit.pyFiles"
	TaskCPUsKey                     = "spark.task.cpus"
	UIFiltersKey                    = "spark.ui.filters"
	UIViewACLsKey                   = "spark.ui.view.acls"
	UIViewACLsGroupsKey             = "spark.ui.view.acls.groups"
	WorkerDriverTerminateTimeoutKey = "spark.worker.driverTerminateTimeout"
)

// The keys of Firesteel that several packages use. Package storage has those of catalogs and directories.
const (
	AuthenticatePreviousSecretKey = "spark.firesteel.authenticate.previousSecret"
	// ConnectClientKey makes a driver run its Python script as a client of its owner's Spark Connect server. Its
	// value is the name of the server.
	ConnectClientKey = "spark.firesteel.connect.client"
	// DroppedEnvKey is where the master lists the names of the submitter's variables that a driver does not get,
	// separated by commas. As a JVM option, it is also in the launch command that stock Spark Workers write to the
	// driver's log.
	DroppedEnvKey    = "spark.firesteel.droppedEnv"
	HistoryMemoryKey = "spark.firesteel.history.memory"
	// IdempotencyKey makes the repetition of a submission harmless.
	IdempotencyKey = "spark.firesteel.idempotencyKey"
	// JobDirKey has the name of the lasting directory in which a driver runs, driverspec.FreshJobDir or
	// driverspec.NotebookJobDir.
	JobDirKey = "spark.firesteel.jobDir"
	LabelsKey = "spark.firesteel.labels"
	// PathBaseKey has driverspec.ServerBase or driverspec.JobBase. The conversion of data before 0.10.0 writes it.
	PathBaseKey = "spark.firesteel.pathBase"
	PriorityKey = "spark.firesteel.priority"
	// PythonProjectKey has the name under which the archive of a project is unpacked.
	PythonProjectKey = "spark.firesteel.python.project"
	// PythonRequirementsKey has the text of an application's requirements file.
	PythonRequirementsKey = "spark.firesteel.python.requirements"
	// PythonResolvedKey is "true" if the requirements list every package, so that no dependency is added to them.
	PythonResolvedKey = "spark.firesteel.python.resolved"
	// PythonVersionKey has a minor version, such as 3.13.
	PythonVersionKey                 = "spark.firesteel.python.version"
	QueueKey                         = "spark.firesteel.queue"
	ReplaceAfterKey                  = "spark.firesteel.replaceAfter"
	UIHostsKey                       = "spark.firesteel.ui.hosts"
	UIOIDCIssuerKey                  = "spark.firesteel.ui.oidc.issuer"
	WorkerAllowRootKey               = "spark.firesteel.worker.allowRoot"
	WorkerClassDataMaxSizeKey        = "spark.firesteel.worker.classData.maxSize"
	WorkerDiskAppLimitKey            = "spark.firesteel.worker.disk.appLimit"
	WorkerDriverLeaseKey             = "spark.firesteel.worker.driverLease"
	WorkerHideProcessesKey           = "spark.firesteel.worker.hideProcesses"
	WorkerMemoryLimitKey             = "spark.firesteel.worker.memoryLimit"
	WorkerMemoryOverheadKey          = "spark.firesteel.worker.memoryOverhead"
	WorkerPrivateViewKey             = "spark.firesteel.worker.privateView"
	WorkerReplaceAfterKey            = "spark.firesteel.worker.replaceAfter"
	WorkerRunAsKey                   = "spark.firesteel.worker.runAs"
	WorkerShuffleServiceSparkHomeKey = "spark.firesteel.worker.shuffle.service.sparkHome"
	WorkerUIDBaseKey                 = "spark.firesteel.worker.uidBase"
)
