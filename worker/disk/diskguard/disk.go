package diskguard

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/units"
	"golang.org/x/sys/unix"
)

// By default a disk is nearly full below a twentieth of its size or these amounts, whichever is less.
const defaultDivisor = 20

var defaultMinFree = amount{space: 2 << 30, inodes: 50_000}

const (
	// reaction is the time to measure and kill. What a fast writer uses in it is added to the threshold of a
	// small disk, up to maxAnticipated and four times the threshold.
	reaction       = 250 * time.Millisecond
	maxAnticipated = 1 << 30

	// A disk is usable again after it has had 1.5 times the threshold for ampleHold, or the threshold for
	// enoughHold.
	ampleHold  = 2 * time.Second
	enoughHold = 20 * time.Second
)

// reading is the state of a file system. Its size in inodes is 0 if it has no limit.
type reading struct {
	dev        uint64
	free, size amount
}

// read returns the state of the file system with a path. Blocks that only root may use are not counted.
func read(path string) (r reading, err error) {
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		return r, err
	}
	var fs unix.Statfs_t
	err = unix.Statfs(path, &fs)
	return readingOf(st.Dev, &fs), err
}

// readingOf bounds the amounts, because file systems such as CephFS report the largest number for "unlimited".
func readingOf(dev uint64, fs *unix.Statfs_t) reading {
	const most = 1 << 60 // sums and small multiples do not overflow
	block := uint64(max(fs.Frsize, 1))
	bounded := func(blocks, files uint64) amount {
		return amount{int64(min(blocks, most/block) * block), int64(min(files, most))}
	}
	return reading{dev: dev, free: bounded(fs.Bavail, fs.Ffree), size: bounded(fs.Blocks-fs.Bfree+fs.Bavail, fs.Files)}
}

// disk is a file system with the work directory or scratch directories.
type disk struct {
	reading
	dir Dir // the first one on it
	at  time.Time

	minFree amount  // the configured threshold
	rate    float64 // bytes per second at which it has filled lately

	reason        string    // why it counts as nearly full; "" if it does not
	enough, ample time.Time // since when it has had the threshold, and 1.5 times that

	relief relief
}

// update takes a new reading.
func (d *disk) update(r reading, settings config.Disk, now time.Time) {
	if elapsed := now.Sub(d.at); !d.at.IsZero() && elapsed > 0 {
		d.rate = max(float64(d.free[space]-r.free[space])/max(elapsed, minPoll).Seconds(), d.rate/2)
	}
	d.reading, d.at, d.minFree = r, now, minFree(r.size, settings)
	resource, short := d.shortage()
	if short {
		d.enough = now
	}
	if short || !d.hasAmple(d.free) {
		d.ample = now
	}
	switch {
	case short && d.reason == "":
		d.reason = d.describe(resource)
	case !short && (now.Sub(d.ample) >= ampleHold || now.Sub(d.enough) >= enoughHold):
		d.reason = ""
	}
}

func minFree(size amount, settings config.Disk) (least amount) {
	if settings.Unguarded {
		return least
	}
	for resource := range least {
		least[resource] = min(size[resource]/defaultDivisor, defaultMinFree[resource])
	}
	if bytes := settings.MinFree.Of(size[space]); bytes > 0 && size[space] > 0 {
		least[space] = bytes
	}
	return least
}

func (d *disk) hasAmple(free amount) bool {
	return free[space] >= d.minFree[space]*3/2 && free[inodes] >= d.minFree[inodes]*3/2
}

// threshold returns the amount below which the disk is nearly full, at the rate at which it is filling.
func (d *disk) threshold(resource int) int64 {
	least := d.minFree[resource]
	if resource == inodes {
		return least
	}
	return max(least, min(int64(d.rate*reaction.Seconds()), maxAnticipated, 4*least))
}

// shortage returns the resource that is below its threshold.
func (d *disk) shortage() (resource int, short bool) {
	for resource, free := range d.free {
		if free < d.threshold(resource) {
			return resource, true
		}
	}
	return 0, false
}

func (d *disk) describe(resource int) string {
	text := fmt.Sprintf("%s %s is nearly full (%s of %s free", d.dir.Purpose, d.dir.Path,
		quantity(d.free[resource], resource), quantity(d.size[resource], resource))
	if d.free[resource] >= d.minFree[resource] {
		text += ", filling at " + units.Bytes(int64(d.rate)) + "/s"
	}
	return text + ")"
}

func quantity(n int64, resource int) string {
	if resource == inodes {
		return units.Plural(n, "inode")
	}
	return units.Bytes(n)
}
