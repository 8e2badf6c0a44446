package config

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// The default rotation retains about 1 GiB of each log.
const (
	defaultRollSize      = 128 * MiB
	defaultRetainedFiles = 7
)

// defaultRetention returns MaxRetainedFiles for a rotation that does not set it. Spark retains all files, so a site
// that has chosen its own rotation must lose no more than with the default one.
func (l LogRolling) defaultRetention() int {
	if l.Strategy != RollBySize {
		return -1
	}
	return max(defaultRetainedFiles, int(defaultRetainedFiles*defaultRollSize/max(l.MaxSize, minRollSize)))
}

// Override returns l with an application's spark.executor.logs.rolling.* properties applied. If one is invalid or
// unknown, it returns l and an error.
func (l LogRolling) Override(properties map[string]string) (LogRolling, error) {
	const prefix = "spark.executor.logs.rolling."
	values := map[string]string{
		prefix + "strategy":          l.Strategy,
		prefix + "maxSize":           strconv.FormatInt(l.MaxSize, 10),
		prefix + "maxRetainedFiles":  strconv.Itoa(l.MaxRetainedFiles),
		prefix + "enableCompression": strconv.FormatBool(l.Compress),
		prefix + "time.interval":     "daily",
	}
	if l.Interval > 0 {
		values[prefix+"time.interval"] = strconv.Itoa(int(l.Interval.Seconds()))
	}
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if _, known := values[key]; !known {
			return l, fmt.Errorf("unknown setting %s", key)
		}
		values[key] = properties[key]
	}
	const retention = prefix + "maxRetainedFiles"
	if _, isOwn := properties[retention]; !isOwn && l.MaxRetainedFiles == l.defaultRetention() {
		delete(values, retention)
	}
	r := &reader{conf: NewConf(values, nil)}
	changed := r.logRolling()
	if err := r.err(); err != nil {
		return l, err
	}
	return changed, nil
}
