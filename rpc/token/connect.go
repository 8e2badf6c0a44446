package token

import "strings"

// RunPrefix begins the token of a driver's run, which masters derive and only the Spark Connect gateway accepts.
const RunPrefix = prefix + "run-"

// InConnectVariable reports whether an environment variable gives a token of this cluster to Spark Connect
// clients, as in a shell after clusterctl env. Like Variable, it is not handed on to programs of the cluster.
func InConnectVariable(name, value string) bool {
	return name == "SPARK_CONNECT_AUTHENTICATE_TOKEN" && strings.HasPrefix(value, "fs-") ||
		name == "SPARK_REMOTE" && (strings.Contains(value, ";token=fs-") || strings.Contains(value, RunPrefix))
}
