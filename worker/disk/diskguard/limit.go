package diskguard

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/units"
)

// LimitVariable is the environment variable of executors with which an application lowers its limit.
const LimitVariable = "FIRESTEEL_DISK_LIMIT"

// limitOf returns the limit of a consumer in bytes, or 0 for none, and the setting that it comes from.
// Members that share a user's directory, such as a driver and its executors, have the sum of their limits.
func (g *Guard) limitOf(c *consumer) (limit int64, source string) {
	if !c.isUser() {
		if site := g.cfg.Settings.AppLimit; c.Limit == 0 || site > 0 && site < c.Limit {
			return site, appconf.WorkerDiskAppLimitKey
		}
		return c.Limit, "spark.executorEnv." + LimitVariable
	}
	for _, m := range c.members {
		own, setting := g.limitOf(m)
		if own == 0 || len(c.members) == 1 {
			return 0, ""
		}
		limit, source = limit+own, fmt.Sprintf("%s of %d drivers and applications", setting, len(c.members))
	}
	return limit, source
}

// limited returns the bytes that count towards a consumer's limit. In a user's directory, those are the
// entries that its current members have created.
func (c *consumer) limited() (bytes int64) {
	if !c.isUser() {
		return c.last.total()[space]
	}
	for _, s := range c.last {
		bytes += s.freeable[space]
	}
	return bytes
}

// mayExceedLimit reports whether the disks have filled by more than a consumer had left of its limit.
func (g *Guard) mayExceedLimit(c *consumer) bool {
	limit, _ := g.limitOf(c)
	return limit > 0 && c.Running && c.limited()+g.written-c.written > limit
}

// enforceLimit stops a consumer whose last measurement exceeds its limit even without its logs.
func (g *Guard) enforceLimit(ctx context.Context, c *consumer) {
	limit, source := g.limitOf(c)
	usage, where := c.limited(), "of work and scratch space"
	if logs := c.last.logs(); limit > 0 && usage > limit && logs > 0 {
		g.trimLogs(c, usage-limit)
		usage -= logs
	}
	if limit == 0 || usage <= limit || !c.Running {
		c.exceeded = time.Time{}
		return
	}
	if c.isUser() {
		if c.exceeded.IsZero() {
			c.exceeded = c.measured
		}
		// A member that is known to have created the files is stopped alone, by its own limit.
		if slices.ContainsFunc(c.members, func(m *consumer) bool {
			return !m.measured.After(c.exceeded) || m.stopping.runningAt(c.measured)
		}) {
			return
		}
		where = "in its user's temporary directory " + c.id()
	}
	// The disk has space, so temporary files are deleted only if they are most of the usage.
	g.stop(ctx, c, usage, purge{resource: space, retained: usage / 2}, fmt.Sprintf(
		"%sstopped with %s %s on worker %s; the limit is %s (%s)",
		diskspace.StopLimit, units.Bytes(usage), where, g.cfg.Worker, units.Bytes(limit), source))
}
