//go:build realspark

package differential

// differences maps the name of each intended difference, as in the first column of the table in
// docs/reference/spark-compatibility.md, to a pattern for the results that it explains. A result is written
// "INSTALLATION/OBSERVATION: STOCK => FIRESTEEL".
var differences = map[string]string{
	"Submitter's environment": `^flags and spark-submit/(RPC|submit by REST): (java|env (JAVA_HOME|HADOOP_CONF_DIR|` +
		`SPARK_CONF_DIR|SPARK_LOCAL_DIRS)|option (-cp|-Dfrom.file|-Dspark.master.rest.enabled)): |` +
		`: option -Dspark\.firesteel\.droppedEnv: none => `,
	"Daemon options":   `: env SPARK_(DAEMON_JAVA|MASTER|WORKER)_OPTS: .* => none$`,
	"Script variables": `: env SPARK_(SCALA_VERSION|BEELINE_OPTS): .* => none$`,
	"Process identity": `: (env FIRESTEEL_\w+|option -Dspark\.executorEnv\.FIRESTEEL_\S+): none => `,
	"Java module options": `: option (--add-opens=\S+|-XX:\+IgnoreUnrecognizedVMOptions|` +
		`-Djdk.reflect.useDirectMethodHandle): none => `,
	"Decommissioning options": `: option -Dspark\.(stage\.ignoreDecommissionFetchFailure|` +
		`scheduler\.maxRetainedRemovedDecommissionExecutors): none => `,
	"Protected work": `: option -D(spark\.metrics\.conf\.executor\.source\.firesteel\.class|` +
		`firesteel\.lossFile): none => `,
	"Worker URL":              `: worker URL: spark://Worker@\S+ => spark://Worker@127\.0\.0\.1:\d+$`,
	"Site defaults":           `: option -Dspark\.firesteel\.submission\.sparkDefaults: none => true$`,
	"Event logs":              `: option -Dspark\.eventLog\.\S+: none => `,
	"Secrets in placeholders": `/secret: env A: hunter2 => \{\{DB_PASSWORD\}\}$`,
	"Python drivers":          `/Python: state: FAILED => FINISHED$`,
	"Temporary files": `: (env TMPDIR|option -Djava\.io\.tmpdir|env SPARK_LOCAL_DIRS): ` +
		`.* => (\S*(/spark|tmp)-\S+)$`,
	"Unshared output paths": `: option -Dspark\.plugins\.defaultList: none => firesteel\.SharedPaths$`,
	"Moved checkpoints":     `: option -Dfiresteel\.streams\.(dir|script): none => `,
	"Maven packages":        `: option -Divy\.home: none => \S+/\.firesteel-ivy$`,
	"File modes":            `: mode of stdout: -rw-rw-r-- => -rw-r--r--$`,
	"File encodings":        `^byte order mark/master web UI: .*\{web\} => .*\{unused\}$`,
	"Unreadable files":      `^unreadable file/.* => (false|none)$`,
	"Repeated addresses":    `^repeated GPU/worker starts: true => false$`,
}
