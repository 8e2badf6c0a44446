//go:build realspark

package differential

import "strings"

// installation is what an operator and the users give to a cluster. Texts may have placeholders: {dir},
// {version}, and those of portNames. SPARK_HOME is {dir}/spark.
type installation struct {
	name    string
	major   int               // of the Spark release
	env     []string          // of both daemons
	files   map[string]string // below {dir}
	master  string            // flags; "": no master is started
	worker  string            // flags and master URL; "": no worker is started
	drivers []driver
	job     string // arguments of spark-submit for probe.py; "": none
	// want has values that Firesteel must show, so that the comparison is not one of two failures.
	want observations
}

const (
	sparkEnv      = "spark/conf/spark-env.sh"
	sparkDefaults = "spark/conf/spark-defaults.conf"
	url           = "spark://127.0.0.1:{master}"
	masterFlags   = "--host 127.0.0.1 --port {master} --webui-port {web}"
	workerFlags   = "--host 127.0.0.1 --port {worker} --webui-port {workerweb} " + url
)

// withoutREST keeps masters off the default REST port, which other tests may use.
var withoutREST = []string{"SPARK_MASTER_OPTS=-Dspark.master.rest.enabled=false"}

var installations = []installation{{
	name: "everything in the conf directory", major: 4,
	env: []string{"SPARK_WORKER_CORES=9", "GONE=1", "KEPT=from the environment"},
	files: map[string]string{
		sparkEnv: `umask 077
ulimit -n 3000
ulimit -S -t 86400
renice -n 3 $$ >/dev/null
unset GONE
REGION=eu
DB_PASSWORD=hunter2
export KEPT=${KEPT:-default} TEXT="two
lines"
SSL_CERT_FILE=$SPARK_CONF_DIR/ca.crt
HADOOP_CONF_DIR={dir}/hadoop
SPARK_DIST_CLASSPATH="{dir}/lib/*:{dir}/hadoop"
LD_LIBRARY_PATH={dir}/native
SPARK_MASTER_HOST=127.0.0.1 SPARK_MASTER_PORT={master} SPARK_MASTER_WEBUI_PORT={web}
SPARK_WORKER_CORES=3 SPARK_WORKER_MEMORY=3G SPARK_WORKER_DIR={dir}/elsewhere
SPARK_WORKER_PORT={worker} SPARK_WORKER_WEBUI_PORT={workerweb} SPARK_WORKER_INSTANCES=1
SPARK_PUBLIC_DNS=localhost
SPARK_DAEMON_JAVA_OPTS="-Djava.io.tmpdir={dir}/tmp -Dspark.master.rest.port={unused}"
SPARK_MASTER_OPTS="-Dspark.master.rest.port={rest} '-Dspark.deploy.driverIdPattern=run-%s-%03d'"
`,
		sparkDefaults: "# gr\xf6\xdfe\r\nspark.deploy.driverIdPattern lost-%s-%d\r\n" +
			"spark.master.rest.enabled = true \r\n" +
			"spark.worker.resourcesFile: {dir}/\\\r\n    resources.json\r\nspark.worker.resource.gpu.amount\t2\r\n" +
			"spark.worker.idPattern ${env:REGION}-%s-%s-%d\r\n",
		"resources.json":       `[{"id":{"componentName":"spark.worker","resourceName":"gpu"},"addresses":[0,1]}]`,
		"hadoop/core-site.xml": "<configuration/>",
	},
	master: " ", worker: url,
	drivers: []driver{
		{name: "REST", body: restBody(`"A": "{{REGION}}", "B": "{{UNSET}}", "C": "x{{REGION}}", "REGION": "us",
			"SPARK_LOCAL_IP": "192.0.2.1", "LD_LIBRARY_PATH": "/own"`,
			`"spark.master": "spark://127.0.0.1:{rest}", "spark.region": "{{REGION}}", "spark.driver.cores": "2",
			"spark.driver.memory": "600m", "spark.driver.extraClassPath": "/a:/b.jar",
			"spark.driver.extraLibraryPath": "/c", "spark.driver.defaultJavaOptions": "-Dx=1 -Dy=1",
			"spark.driver.extraJavaOptions": "-Dy=\"2 3\" -verbose:gc", "spark.driver.resource.gpu.amount": "1"`)},
		{name: "local master", body: restBody("", `"spark.master": "local[2]"`)},
		{name: "explicit JDK", body: restBody(`"JAVA_HOME": "{dir}/other-jdk", "SPARK_CONF_DIR": "{dir}/client-conf"`,
			`"spark.master": "`+url+`"`)},
		{name: "secret", body: restBody(`"A": "{{DB_PASSWORD}}"`, `"spark.master": "`+url+`"`)},
		{name: "bad memory", body: restBody("", `"spark.driver.memory": "much"`)},
	},
	want: observations{
		"worker cores": "3", "worker memory": "3072", "worker id": "eu-{time}-127.0.0.1-{worker}",
		"worker resources": "map[gpu:map[addresses:[0 1] name:gpu]]", "REST: id": "run-{time}-000",
		"REST: umask": "0077", "REST: open files": "3000", "REST: CPU time": "86400", "REST: env A": "eu",
		"REST: mode of stdout": "-rw-------", "REST: env SSL_CERT_FILE": "{dir}/spark/conf/ca.crt",
		"local master: option -Dspark.master": "local[2]", "explicit JDK: java": "{dir}/other-jdk/bin/java",
		"bad memory: status": "400",
	},
}, {
	name: "flags and spark-submit", major: 3,
	env: []string{"SPARK_CONF_DIR={dir}/etc", "SPARK_MASTER_PORT={unused}", "SPARK_WORKER_MEMORY=9g",
		"_JAVA_OPTIONS=-Djava.io.tmpdir={dir}/tmp"},
	files: map[string]string{
		sparkEnv: "REGION=not-read\n",
		"etc/spark-env.sh": "umask 002\nulimit -n 2000\nREGION=eu\nSHARED=worker\nHADOOP_CONF_DIR={dir}/hadoop\n" +
			"SPARK_PUBLIC_DNS=localhost\n",
		"etc/spark-defaults.conf": "spark.deploy.defaultCores 1\nspark.submit.deployMode cluster\n",
		"hello.py":                "print(1)\n",
		"etc/java-opts":           "-Dfrom.file=1 -Dspark.master.rest.enabled=true\n",
		"master.conf": "spark.deploy.defaultCores 3\nspark.master.ui.port {web}\nspark.master.rest.port {rest}\n" +
			"spark.executor.cores 1\n",
	},
	master: "--host localhost --ip 127.0.0.1 -p {master} --webui-port {unused} --properties-file {dir}/master.conf",
	worker: "--webui-port {unused} 127.0.0.1:{master} -i 127.0.0.1 -p {worker} -c 4 -m 2048M -d work " +
		"--webui-port {workerweb}",
	drivers: []driver{
		{name: "RPC", args: "--master " + url, env: []string{"JAVA_HOME={dir}/other-jdk", "SHARED=submitter",
			"HADOOP_CONF_DIR=/submitter", "SPARK_LOCAL_DIRS={dir}/client-conf"}},
		{name: "submit by REST", args: "--master spark://127.0.0.1:{rest} --conf spark.master.rest.enabled=true",
			env: []string{"SPARK_LOCAL_DIRS={dir}/client-conf", "SPARK_OWN=1"}},
		{name: "Python", body: strings.NewReplacer(`"Record"`, `"org.apache.spark.deploy.SparkSubmit"`,
			`"two words"`, `"{dir}/hello.py"`, "app.jar", "hello.py",
		).Replace(restBody("", `"spark.master": "`+url+`"`))},
	},
	job: "--master " + url + " --conf spark.executorEnv.SHARED=job --executor-memory 512m",
	want: observations{
		"master URL in the log": url, "master web UI": "http://127.0.0.1:{web}", "worker memory": "2048",
		"RPC: java": "{dir}/jdk/bin/java", "RPC: env SHARED": "submitter", "RPC: env HADOOP_CONF_DIR": "{dir}/hadoop",
		"RPC: env SPARK_CONF_DIR": "{dir}/etc", "RPC: option -Dfrom.file": "1", "submit by REST: env SPARK_OWN": "1",
		"executor: umask": "0o2", "executor: open files": "2000", "executor: scratch": "{dir}/tmp",
		"executor: env REGION": "eu", "executor: env SHARED": "job", "executor: cores": "3",
		"Python: state": "FINISHED",
	},
}, {
	name: "busy port", major: 3, env: withoutREST, master: "--host 127.0.0.1 --port {busy} --webui-port {web}",
	want: observations{"master URL in the log": "spark://127.0.0.1:{next}"},
}, {
	name: "busy web UI port", major: 4, env: withoutREST,
	files:  map[string]string{sparkDefaults: "spark.deploy.recoveryMode NONE\nspark.deploy.zookeeper.dir /spark\n"},
	master: "--host 127.0.0.1 --port {master} --webui-port {busy}",
	want:   observations{"master web UI": "http://127.0.0.1:{next}"},
}, {
	name: "byte order mark", major: 4, env: withoutREST, master: masterFlags,
	files: map[string]string{sparkDefaults: "\ufeffspark.master.ui.port {unused}\n"},
	want:  observations{"master web UI": "http://127.0.0.1:{unused}"},
}, {
	name: "unreadable file", major: 4, env: withoutREST, master: masterFlags,
	files: map[string]string{sparkDefaults + "/is-a-directory": ""},
	want:  observations{"master starts": "false"},
}, {
	name: "Kubernetes service link", major: 3, master: "--host 127.0.0.1 --webui-port {web}",
	env:  []string{"SPARK_MASTER_PORT=tcp://192.0.2.1:7077"},
	want: observations{"master starts": "false"},
}, {
	name: "script that exits", major: 4, master: masterFlags, files: map[string]string{sparkEnv: "exit 3\n"},
	want: observations{"master starts": "false"},
}, {
	name: "memory without a unit", major: 3, worker: "-m 4096 " + workerFlags,
	want: observations{"worker starts": "false"},
}, {
	name: "repeated GPU", major: 4, worker: workerFlags,
	files: map[string]string{
		sparkDefaults:    "spark.worker.resourcesFile {dir}/resources.json\n",
		"resources.json": `[{"id":{"componentName":"spark.worker","resourceName":"gpu"},"addresses":["0","0"]}]`,
	},
	want: observations{"worker starts": "false"},
}}
