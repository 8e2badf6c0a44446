package diskspace

import "strings"

// The reasons for which a worker stops an application or driver begin with one of these phrases. They are
// part of the protocol: a leader does not relaunch what a worker has killed with such a reason.
const (
	StopFull  = "disk almost full: "
	StopLimit = "disk limit exceeded: "
)

// IsStop reports whether a message is the reason of a worker for stopping a consumer of its disk.
func IsStop(message string) bool {
	return strings.HasPrefix(message, StopFull) || strings.HasPrefix(message, StopLimit)
}
