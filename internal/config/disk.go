package config

import (
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

const (
	keyDiskMinFree = "spark.firesteel.worker.disk.minFree"
)

// Disk holds spark.firesteel.worker.disk.*: how a worker protects its work and scratch space.
type Disk struct {
	// MinFree is the free space below which a disk is nearly full; zero for the default. A percentage is
	// one of the disk.
	MinFree MemorySize
	// Unguarded is set if no disk ever counts as nearly full.
	Unguarded bool
	// AppLimit is the bytes that an application or driver may use on the worker; 0 for no limit.
	AppLimit int64
}

func (r *reader) disk() (d Disk) {
	if text := strings.TrimSpace(r.str("", r.about(keyDiskMinFree,
		"free space, such as 10g or 5%, below which a disk is nearly full; unset: 5% or 2g, whichever is "+
			"less; 0: never"))); text != "" {
		var valid bool
		if percent, ok := strings.CutSuffix(text, "%"); ok {
			share, err := strconv.ParseFloat(strings.TrimSpace(percent), 64)
			d.MinFree.Share, valid = share/100, err == nil && share >= 0 && share <= 50
		} else {
			bytes, err := ParseSize(text, MiB)
			d.MinFree.Bytes, valid = bytes, err == nil && bytes >= 0 && bytes <= 1<<50
		}
		if d.Unguarded = d.MinFree == (MemorySize{}); !valid {
			r.refuse(keyDiskMinFree, text, "The value should be an amount such as 10g, a percentage up to 50%, or 0.")
		}
	}
	if text := strings.TrimSpace(r.str("", r.about(appconf.WorkerDiskAppLimitKey,
		"work and scratch space that one application or driver may use on the worker"))); text != "" {
		var err error
		if d.AppLimit, err = ParseSize(text, MiB); err != nil || d.AppLimit < 0 {
			r.refuse(appconf.WorkerDiskAppLimitKey, text,
				"The value should be an amount such as 100g, or 0 for no limit.")
		} else if _, err := strconv.Atoi(text); err == nil && d.AppLimit > 0 {
			sparkenv.WarnOnce("size without a unit counts MiB, not bytes", "name", appconf.WorkerDiskAppLimitKey,
				"value", text,
				"limit", units.Bytes(d.AppLimit), "hint", "add a unit, as in 100g")
		}
	}
	return d
}
