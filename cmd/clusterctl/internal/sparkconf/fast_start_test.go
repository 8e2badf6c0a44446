package sparkconf

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestFastStartScript runs scripts with the structure of Spark's. The driver prints its arguments, and
// clusterctl inserts one. Real Spark runs in test/e2e.
func TestFastStartScript(t *testing.T) {
	const (
		class   = "org.apache.spark.deploy.SparkSubmit"
		inserts = `read -r -d '' java; printf '%s\0' "$java" archive; cat`
		given   = "[" + class + "][][" + awkward + "]"
	)
	for name, c := range map[string]struct{ script, clusterctl, ownEnv, bashEnv, want string }{
		"spark-submit": {script: "spark-class", clusterctl: inserts, want: "[archive]" + given},
		"pyspark":      {script: "pyspark", clusterctl: inserts, want: "kept[archive]" + given},
		"own BASH_ENV": {script: "pyspark", clusterctl: inserts, bashEnv: "$SPARK_HOME/own.sh",
			want: "kept[archive]" + given + "$SPARK_HOME/own.sh spark-class"},
		"strict spark-env.sh": {script: "pyspark", clusterctl: inserts, ownEnv: "set -euo pipefail",
			want: "kept[archive]" + given},
		"BASH_ENV with a tilde and exec": {script: "pyspark", clusterctl: inserts, bashEnv: "~/own.sh",
			want: "kept[archive]" + given + "~/own.sh spark-class"},
		"own variables": {script: "spark-class", clusterctl: inserts, ownEnv: "IFS=$'\\n'; word=a words=b",
			want: "[archive]" + given + "ab"},
		"declined":  {script: "spark-class", clusterctl: inserts, ownEnv: "FIRESTEEL_CLASS_DATA=false", want: given},
		"no output": {script: "spark-class", clusterctl: "true", want: given},
		"a crash":   {script: "spark-class", clusterctl: inserts + "; exit 2", want: given},
		"planted":   {script: "spark-class", want: given},
		"removed":   {script: "spark-class", want: given},
	} {
		u := newUser(t)
		t.Setenv("FIRESTEEL_CLASS_DATA", "")
		t.Setenv("BASH_ENV", c.bashEnv)
		program := func(name, script string) {
			u.write(name, "#!/usr/bin/env bash\n"+script)
			u.must(os.Chmod(u.path(name), 0o700))
		}
		u.write("spark/conf/spark-env.sh", c.ownEnv)
		u.write("spark/own.sh", `exec 9>&-; [[ $0 != */spark-class ]] || export SOURCED=" ${0##*/}"`)
		u.write("spark/bin/load-spark-env.sh",
			`[[ -n ${LOADED-} ]] || { export LOADED=1; set -a; . $SPARK_CONF_DIR/spark-env.sh; set +a; }`)
		program("spark/bin/spark-class", `. "$SPARK_HOME/bin/load-spark-env.sh"; exec "$SPARK_HOME/java" "$@"`)
		program("spark/bin/pyspark", `. "$SPARK_HOME/bin/load-spark-env.sh"
			bash -c 'exec 3>&1; printf kept >&3' # other scripts have the builtin exec
			exec "$SPARK_HOME/bin/spark-class" "$@"`)
		program("spark/java", `printf '[%s]' "$@"; printf %s "${BASH_ENV-}${SOURCED-}${word-}${words-}"
			printf %s "${FIRESTEEL_FAST_START-}${FIRESTEEL_USER_BASH_ENV-}"; declare -F # none of ours are left`)
		if c.clusterctl != "" {
			program("clusterctl", c.clusterctl)
		}
		u.must(writeFastStart(u.env()[confVariable], u.path("clusterctl")))
		if name == "planted" { // it did not exist when the script was written
			program("clusterctl", inserts)
		}
		var stderr strings.Builder
		cmd := exec.Command(filepath.Join(u.path("spark/bin"), c.script), class, "", awkward)
		cmd.Stderr, cmd.Env = &stderr, append(os.Environ(), "HOME="+u.path("spark"))
		if out, err := cmd.Output(); err != nil || string(out) != c.want ||
			strings.Contains(stderr.String(), "run clusterctl env again") != (c.clusterctl == "") {
			t.Errorf("%s: got %q, want %q (%v): %s", name, out, c.want, err, &stderr)
		}
	}
}
