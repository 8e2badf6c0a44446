package submission

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/security/access"
	"github.com/firesteel/firesteel/security/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	rest "github.com/firesteel/firesteel/web/submission"
)

// secretSettings are settings whose value is the secret of Spark's RPC, an earlier one, or the token of
// the user who submits.
var secretSettings = []string{"spark.authenticate.secret", "spark.firesteel.authenticate.previousSecret",
	"spark.executorEnv." + auth.SecretVariable, access.TokenProperty}

// agentWithToken matches the JVM option by which spark-submit sends a token.
var agentWithToken = regexp.MustCompile(`http\.agent=["']?fs-`)

// hideSecret takes the secret of Spark's RPC, and the passwords of its TLS, out of a command, which is
// stored and shown. The worker that starts the driver gives it its own.
func hideSecret(c *messages.Command) {
	delete(c.Environment, auth.SecretVariable)
	delete(c.Environment, token.Variable) // spark-submit sends its whole environment
	maps.DeleteFunc(c.Environment, func(name, value string) bool {
		return strings.HasPrefix(name, "_SPARK_SSL_RPC_") || agentWithToken.MatchString(value) ||
			token.InConnectVariable(name, value)
	})
	c.JavaOpts = slices.DeleteFunc(hideInOptions(c.JavaOpts), setByWorker)
	if !slices.Contains(c.Arguments, sparkSubmit) {
		return
	}
	c.Arguments = slices.Clone(c.Arguments)
	for i := 1; i < len(c.Arguments); i++ {
		switch {
		case !isConf(c.Arguments[i-1]):
		case setByWorker("-D" + c.Arguments[i]):
			c.Arguments = slices.Delete(c.Arguments, i-1, i+1)
			i--
		default:
			c.Arguments[i] = hideInSetting(c.Arguments[i])
		}
	}
}

// setByWorker reports whether a JVM option is one that only the driver's worker may set: a TLS password,
// or the id of the driver's run. A driver that submits another one with its own settings sends that id.
func setByWorker(option string) bool {
	return auth.IsTLSPassword(option) || strings.HasPrefix(option, releases.DriverRunOption(""))
}

func hideInOptions(options []string) []string {
	out := slices.Clone(options)
	for i, o := range out {
		if setting, ok := strings.CutPrefix(o, "-D"); ok {
			out[i] = "-D" + hideInSetting(setting)
		}
	}
	return out
}

// hideInSetting returns NAME=VALUE without the secret. The value may be a line of JVM options.
func hideInSetting(setting string) string {
	name, value, _ := strings.Cut(setting, "=")
	switch {
	case slices.Contains(secretSettings, name), name == "http.agent" && agentWithToken.MatchString(setting):
		return name + "=" + auth.SecretElsewhere
	case strings.HasSuffix(name, "JavaOptions"):
		options := rest.SplitCommand(value)
		if hidden := hideInOptions(options); !slices.Equal(hidden, options) {
			return name + "=" + joinCommand(hidden)
		}
	}
	return setting
}

// joinCommand is the inverse of rest.SplitCommand.
func joinCommand(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(w) + `"`
	}
	return strings.Join(quoted, " ")
}

// private matches names of variables that may hold a secret, besides spark.redaction.regex.
var private = regexp.MustCompile(`(?i)secret|pass|token|key|credential|auth`)

// variable looks up a variable of this process for a request that names it as {{NAME}}. All who may
// submit a driver can read the value, so it returns nothing that looks like a secret.
func (s *Server) variable(name string) (value string, ok bool) {
	value, ok = os.LookupEnv(name)
	hidden := s.deps.Settings.Redaction
	if private.MatchString(name) || hidden != nil && (hidden.MatchString(name) || hidden.MatchString(value)) {
		return "", false
	}
	return value, ok
}
