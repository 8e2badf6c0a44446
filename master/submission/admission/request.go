package admission

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
)

// Request is what a submission requests besides resources. All of it is optional.
type Request struct {
	Queue                 string
	Priority              string // an integer, as the user has written it
	Labels                []string
	ViewUsers, ViewGroups []string
	Secrets               []string // each as VARIABLE=REFERENCE
	ReplaceAfter          string   // a time, as the user has written it
}

// FromProto returns the request of a task application or a detached job.
func FromProto(r *clusterpb.AdmissionRequest) Request {
	return Request{Queue: r.GetQueue(), Priority: strconv.Itoa(int(r.GetPriority())), Labels: r.GetLabels(),
		ViewUsers: r.GetViewUsers(), ViewGroups: r.GetViewGroups(), Secrets: r.GetSecrets()}
}

const executorEnv = "spark.executorEnv."

// forwarded begins a JVM option of executors that repeats a setting of their driver. clusterctl env adds
// such options with Spark's variable substitution, as -Dfiresteel.spark.ui.view.acls=${spark.ui.view.acls}.
const forwarded = "-Dfiresteel."

// FromExecutorCommand returns the request of a Spark application. Its registration has none of its settings
// but the environment and the JVM options of its executors.
func FromExecutorCommand(c messages.Command) Request {
	return FromSettings(func(key string) string {
		if name, ok := strings.CutPrefix(key, executorEnv); ok {
			return c.Environment[name]
		}
		for _, option := range slices.Backward(c.JavaOpts) {
			if value, ok := strings.CutPrefix(option, forwarded+key+"="); ok && value != "${"+key+"}" {
				return value
			}
		}
		return ""
	})
}

// FromProperties returns the request in the Spark properties of a cluster-mode driver.
func FromProperties(properties map[string]string) Request {
	r := FromSettings(func(key string) string { return properties[key] })
	r.Secrets = append(r.Secrets, secretref.FromProperties(properties)...)
	return r
}

// FromSettings returns the request in the Spark settings that have fixed names. setting returns "" for
// one that is not set.
func FromSettings(setting func(key string) string) Request {
	get := func(key string) string { return strings.TrimSpace(setting(key)) }
	both := func(spark, own string) []string {
		// Spark accepts any text in its ACLs. A name that no user or group can have here is left to Spark.
		return slices.Concat(slices.DeleteFunc(config.SplitList(get(spark)), invalidReader), config.SplitList(get(own)))
	}
	return Request{
		Queue:      appconf.Queue(setting),
		Priority:   cmp.Or(get(appconf.PriorityKey), get(executorEnv+"FIRESTEEL_PRIORITY")),
		Labels:     config.SplitList(cmp.Or(get(appconf.LabelsKey), get(executorEnv+"FIRESTEEL_LABELS"))),
		ViewUsers:  both(appconf.UIViewACLsKey, executorEnv+"FIRESTEEL_VIEW_USERS"),
		ViewGroups: both(appconf.UIViewACLsGroupsKey, executorEnv+"FIRESTEEL_VIEW_GROUPS"),
		Secrets:    config.SplitList(get(secretref.ListProperty)),

		ReplaceAfter: cmp.Or(get(appconf.ReplaceAfterKey), get(executorEnv+"FIRESTEEL_REPLACE_AFTER")),
	}
}
