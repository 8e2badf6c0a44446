package appconf

import (
	"cmp"
	"strings"
)

// Queue returns the queue that Spark settings name, or "". setting returns "" for one that is not set.
func Queue(setting func(key string) string) string {
	get := func(key string) string { return strings.TrimSpace(setting(key)) }
	return cmp.Or(get(QueueKey), get("spark.executorEnv.FIRESTEEL_QUEUE"), get("spark.yarn.queue"))
}
