package diskguard

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
)

const (
	// retryInterval is the time until a disk that stays nearly full is examined again.
	retryInterval = time.Minute
	// estimateTimeout bounds the wait of an urgent relief for a scan that makes no progress.
	estimateTimeout = 5 * time.Second
	// stopTimeout bounds the wait for a stopped consumer before the next one is chosen.
	stopTimeout = 20 * time.Second
	// releaseTimeout bounds the wait for its space. Btrfs, XFS and ZFS free deleted files in the background.
	releaseTimeout = time.Minute
)

// relief is an attempt to free a nearly full disk: it cleans up and measures all consumers, then trims logs, and
// only then may stop a consumer.
type relief struct {
	began   time.Time
	free    amount // at the beginning, or when the disk last had enough
	open    bool
	futile  bool // it found nothing to stop although the disk was nearly full and no longer filling quickly
	cleanup *task
	stop    *task // of a consumer, until the disk has its space back

	// baseline is what each consumer used after the first futile attempt.
	baseline map[string]amount
}

// awaitsSpace reports whether the files of a stopped consumer may still be what fills the disk.
func (r *relief) awaitsSpace(now time.Time) bool {
	return r.stop != nil && now.Sub(r.stop.began) < releaseTimeout
}

// relieve advances the relief of a disk.
func (g *Guard) relieve(ctx context.Context, d *disk, now time.Time) {
	r := &d.relief
	resource, short := d.shortage()
	if d.reason == "" {
		r.baseline = nil
	}
	if r.stop.runningAt(d.at) && now.Sub(r.stop.began) < stopTimeout {
		return
	}
	if !short { // the next shortage has another cause
		r.stop, r.futile, r.free = nil, false, d.free
	}
	if !r.open && short && r.due(d, resource, now) {
		g.beginRelief(ctx, d, now)
	}
	if !r.open {
		return
	}
	complete, estimated := !r.cleanup.runningAt(d.at), true
	for _, c := range g.consumers {
		if c.measured.Before(r.began) {
			complete = false
			g.startScan(ctx, c, now)
			estimated = estimated && !c.awaitsEstimate(r.began)
		}
	}
	// Without an estimate for each running consumer, the one whose scan runs first would appear to be the largest.
	mayChoose := estimated || now.Sub(r.began) >= estimateTimeout
	urgent := mayChoose && d.free[resource] < d.threshold(resource)/2
	if short && (complete || urgent) {
		c, use := g.choose(d, resource, complete)
		if resource == space && g.relieveByLogs(d, g.logsToTrim(d, c, use)) {
			r.open, r.futile, r.began = false, false, time.Time{} // the next shortage is examined at once
			return
		}
		if c != nil {
			reason := fmt.Sprintf("%sstopped as the largest consumer on worker %s, with %s: %s", diskspace.StopFull,
				g.cfg.Worker, quantity(use, resource), d.describe(resource))
			if c.isUser() {
				reason += "; the files are in its user's temporary directory " + c.id()
			}
			*r = relief{stop: g.stop(ctx, c, use, purge{resource: resource, retained: use / retainedDivisor}, reason)}
			return
		}
	}
	if complete {
		r.open = false
		r.futile = short && (d.threshold(resource) == d.minFree[resource] || r.awaitsSpace(now))
		g.noteFutile(d)
	}
}

// due reports whether another attempt may have another result than the last one.
func (r *relief) due(d *disk, resource int, now time.Time) bool {
	wait := time.Second
	if r.futile {
		wait = retryInterval
	}
	return now.Sub(r.began) >= wait || r.free[resource]-d.free[resource] > d.minFree[resource]/8
}

func (g *Guard) beginRelief(ctx context.Context, d *disk, now time.Time) {
	g.refresh(now)
	for _, c := range g.consumers {
		c.before = c.last
	}
	r := &d.relief
	r.began, r.free, r.open = now, d.free, true
	if d.dir != g.cfg.Dirs[0] || r.cleanup.runningAt(now) {
		return
	}
	then := *d
	r.cleanup = g.start(func() {
		g.cfg.Cleanup(ctx, max(then.threshold(space)-then.free[space], 0), func() bool {
			current, err := read(then.dir.Path)
			return err != nil || then.hasAmple(current.free) && current.free[space] >= then.threshold(space)
		})
	})
}

func (g *Guard) noteFutile(d *disk) {
	if !d.relief.futile || d.relief.baseline != nil {
		return
	}
	if !d.relief.awaitsSpace(d.at) {
		g.cfg.Log.Warn("disk nearly full, stopping the largest consumer would not free enough", "dir", d.dir.Path)
	}
	d.relief.baseline = map[string]amount{}
	for id, c := range g.consumers {
		d.relief.baseline[id] = c.last[d.dev].used
	}
}

// choose returns the consumer to stop and its use of the disk, or nil if stopping one would not help.
// Until all are measured, the largest one is stopped only if it is known to be growing.
func (g *Guard) choose(d *disk, resource int, complete bool) (*consumer, int64) {
	var largest, grower *consumer
	var use, growerUse, grown int64
	for id, c := range g.consumers {
		if c.stopping.runningAt(d.at) || c.isUser() && (!c.Running || c.defersToMember(d, resource)) {
			continue
		}
		used, freeable := c.estimate(d.dev, resource)
		if freeable > use {
			largest, use = c, freeable
		}
		if n := used - d.relief.baseline[id][resource]; n > grown {
			grower, growerUse, grown = c, used, n
		}
	}
	free, threshold := d.free[resource], d.threshold(resource)
	if largest != nil && (complete || use > largest.before[d.dev].freeable[resource]) &&
		!d.relief.awaitsSpace(d.at) && free+use >= threshold && use >= threshold/2 {
		return g.largerSaver(d, resource, largest, use)
	}
	// Other files have filled the disk. Stopping a consumer that is taking the rest still saves its neighbors.
	if rest := d.minFree[resource] / 4; d.relief.baseline != nil && free < rest && grown >= rest {
		return grower, growerUse
	}
	return nil, 0
}

// largerSaver returns a driver with more than use whose tables are growing, or else the chosen consumer.
// Stopping such a driver frees little, but it would take whatever stopping another one frees.
// The same applies to a user who keeps adding to older entries of the temporary directory.
func (g *Guard) largerSaver(d *disk, resource int, chosen *consumer, use int64) (*consumer, int64) {
	for _, c := range g.consumers {
		used, freeable := c.estimate(d.dev, resource)
		before := c.before[d.dev]
		growing := used-freeable > before.used[resource]-before.freeable[resource]
		saves := c.Run != "" || c.isUser() && c.Temporary != chosen.Temporary && !c.defersToMember(d, resource) &&
			used-freeable-before.used[resource]+before.freeable[resource] >= smallFiles[resource]
		if c != chosen && saves && c.Running && !c.stopping.runningAt(d.at) && growing && used > use {
			chosen, use = c, used
		}
	}
	return chosen, use
}

// holdsMuchOf reports whether stopping a consumer frees enough of a disk to be worth waiting for.
func (c *consumer) holdsMuchOf(d *disk) bool {
	for resource, least := range d.minFree {
		if _, freeable := c.estimate(d.dev, resource); freeable > least/2 && least > 0 {
			return true
		}
	}
	return false
}

// stop kills the processes of a consumer and deletes its files, in the background. The disks of which
// it holds much wait for that before they choose another one.
// usage is the amount for which it is stopped.
func (g *Guard) stop(ctx context.Context, c *consumer, usage int64, temporary purge, reason string) *task {
	target, claims := c.Consumer, c.latestClaims()
	victims := []Consumer{target}
	if c.isUser() {
		victims = c.suspects(temporary.resource, usage)
		temporary.spared = len(victims) < len(c.members)
	}
	g.cfg.Log.Warn("stopping disk consumer", "consumer", c.id(), "running", c.Running, "reason", reason)
	c.stopping = g.start(func() {
		var killing sync.WaitGroup
		for _, victim := range victims {
			killing.Go(func() { g.cfg.Stop(ctx, victim, reason) })
		}
		killing.Wait()
		if ctx.Err() != nil {
			return
		}
		deleted, err := temporary.run(ctx, target.Temporary, claims)
		if len(deleted) > 0 {
			g.cfg.Log.Warn("temporary files of stopped disk consumer deleted", "consumer", target.id(),
				"entries", len(deleted), "largest", deleted[:min(len(deleted), 10)])
		}
		if err = errors.Join(err, reclaim(ctx, target)); err != nil {
			g.cfg.Log.Warn("files of stopped disk consumer not removed", "consumer", target.id(), "error", err)
		}
	})
	for _, d := range g.disks {
		if c.holdsMuchOf(d) {
			d.relief = relief{stop: c.stopping}
		}
	}
	c.last, c.scan, c.measured = nil, nil, time.Time{}
	return c.stopping
}
