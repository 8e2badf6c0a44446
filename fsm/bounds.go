package fsm

import (
	"fmt"
	"strings"
)

// Every record must fit into a snapshot (maxRecord), or no master could restart. MaxCommand limits
// what a single command can add. The limits here apply to what several commands add up to and to
// what is copied into many records.
const (
	// maxID is the maximum size of an id in bytes. Workers create directories named after
	// applications and drivers, and file systems allow no longer names.
	maxID = 255
	// maxWorkerID is the maximum size of a worker's id, which contains a host name of up to 253
	// bytes.
	maxWorkerID = 512
	// maxWorkerRecord is the maximum size of a worker's description of itself. An ended application
	// keeps up to maxFinishedExecutors executors, each with its worker's host and resource
	// addresses.
	maxWorkerRecord = 256 << 10
	// maxAppText limits the texts of an application or driver other than its description,
	// maxProfiles all profiles of an application.
	maxAppText  = 256 << 10
	maxProfiles = 256 << 10
	// maxRefusal limits the text of a refusal, which is remembered with its request.
	maxRefusal = 1 << 10
)

func (w *Worker) checkSize() error {
	switch {
	case w.Kind > WorkerJVM:
		return fmt.Errorf("worker %q is of unknown kind %d", clipTo(w.ID, maxWorkerID), w.Kind)
	case w.Kind == WorkerJVM && len(w.Releases) == 0:
		return fmt.Errorf("worker %q is Spark's own and names no Spark build: nothing could speak with it",
			clipTo(w.ID, maxWorkerID))
	case w.Port > maxPort:
		return fmt.Errorf("worker %q has port %d", clipTo(w.ID, maxWorkerID), w.Port)
	case len(w.ID) > maxWorkerID || len(marshal(w)) > maxWorkerRecord:
		return fmt.Errorf("worker %q describes itself with more than %d bytes, or its id is longer than %d",
			clipTo(w.ID, maxWorkerID), maxWorkerRecord, maxWorkerID)
	}
	return nil
}

const maxPort = 1<<16 - 1

func checkText(what string, texts ...string) error {
	sum := 0
	for _, s := range texts {
		sum += len(s)
	}
	if sum > maxAppText {
		return fmt.Errorf("%s describes itself with %d bytes beside its description, of which at most %d are taken",
			what, sum, maxAppText)
	}
	return nil
}

func checkProfiles(profiles []Profile) error {
	if sum := profilesSize(profiles); sum > maxProfiles {
		return fmt.Errorf("%d resource profiles take %d bytes, of which at most %d are taken", len(profiles), sum,
			maxProfiles)
	}
	return nil
}

func profilesSize(profiles []Profile) (sum int) {
	for i := range profiles {
		sum += 64 + needsSize(profiles[i].Resources)
	}
	return sum
}

func needsSize(needs []ResourceAmount) (sum int) {
	for i := range needs {
		sum += 16 + len(needs[i].Name)
	}
	return sum
}

// check returns an error for patterns whose ids would be too long.
func (p IDPattern) check() error {
	if len(p.Prefix)+len(p.Suffix)+maxIDWidth > maxID {
		return fmt.Errorf("ids of more than %d bytes", maxID)
	}
	return nil
}

// clipTo returns s, cut to at most limit bytes.
func clipTo(s string, limit int) string {
	if len(s) > limit {
		s = strings.ToValidUTF8(s[:limit], "")
	}
	return s
}

// keepsEndOfReasons shortens a long reason in the middle, since a wrapped error ends with its cause.
const keepsEndOfReasons behaviour = "long reasons keep their end"

// clipReason returns a reason of at most limit bytes.
func (t *txn) clipReason(s string, limit int) string {
	if len(s) <= limit || !t.does(keepsEndOfReasons) {
		return clipTo(s, limit)
	}
	start := clipTo(s, limit/2) + "..."
	return start + strings.ToValidUTF8(s[len(s)-limit+len(start):], "")
}
