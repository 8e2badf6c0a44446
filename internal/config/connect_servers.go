package config

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// ConnectServers holds how masters run Spark Connect servers: spark.firesteel.connect.*.
type ConnectServers struct {
	Warm        int           // spare servers for the users who share the cluster's account
	WarmUsers   []string      // users for each of whom one spare server is kept
	IdleTimeout time.Duration // after which an unused server stops
	MaxPerUser  int           // servers of one user
	// MaxAutoWarm limits the spares for Connect jobs that are due soon, and for users who were active within
	// AutoWarmPeriod.
	MaxAutoWarm    int
	AutoWarmPeriod time.Duration
	// Properties are the default Spark properties of servers.
	Properties map[string]string
}

const (
	keyConnectWarm       = "spark.firesteel.connect.warm"
	keyConnectWarmUsers  = "spark.firesteel.connect.warmUsers"
	keyConnectAutoMax    = "spark.firesteel.connect.autoWarm.max"
	keyConnectAutoPeriod = "spark.firesteel.connect.autoWarm.period"
	keyConnectIdle       = "spark.firesteel.connect.idleTimeout"
	keyConnectMaxPerUser = "spark.firesteel.connect.maxServersPerUser"
)

// ConnectDefaultPrefix precedes the name of a property in a setting that applies only to Spark Connect servers.
const ConnectDefaultPrefix = "spark.firesteel.connect.default."

// MaxConnectWarm is the maximum of ConnectServers.Warm.
const MaxConnectWarm = 100

func (r *reader) connectServers(flags MasterFlags) ConnectServers {
	c := ConnectServers{
		Warm: r.integer(0, r.about(keyConnectWarm,
			"number of spare Spark Connect servers for users who share the cluster's account; --connect-warm "+
				"takes precedence")),
		WarmUsers: slices.Compact(slices.Sorted(slices.Values(SplitList(r.str("", r.about(keyConnectWarmUsers,
			"comma-separated users with their own account, for each of whom one spare Spark Connect server is"+
				" kept")))))),
		IdleTimeout: r.between(5*time.Second, 30*24*time.Hour, time.Hour, r.about(keyConnectIdle,
			"time without requests, executions or streaming queries after which a Spark Connect server stops")),
		MaxPerUser: r.atLeast(1, 5, "The value should be positive.", r.about(keyConnectMaxPerUser,
			"maximum number of Spark Connect servers of one user")),
		MaxAutoWarm: r.atLeast(0, 4, "The value should not be negative.", r.about(keyConnectAutoMax,
			"maximum number of spare Spark Connect servers for recently active users and for jobs that are "+
				"due soon")),
		// The default covers a long weekend.
		AutoWarmPeriod: r.between(time.Hour, 30*24*time.Hour, 96*time.Hour, r.about(keyConnectAutoPeriod,
			"how long after their last notebook or --connect job a user gets a spare server")),
	}
	name := keyConnectWarm
	if flags.ConnectWarm != nil {
		c.Warm, name = *flags.ConnectWarm, "--connect-warm"
	}
	if c.Warm < 0 || c.Warm > MaxConnectWarm {
		r.refuse(name, strconv.Itoa(c.Warm), "The value should be between 0 and "+strconv.Itoa(MaxConnectWarm)+".")
	}
	for _, key := range r.conf.Keys() {
		property, ok := strings.CutPrefix(key, ConnectDefaultPrefix)
		if !ok {
			continue
		}
		value, _ := r.conf.Raw(key)
		if !strings.HasPrefix(property, "spark.") {
			r.refuse(key, value, "The name should continue with a Spark property, such as spark.executor.memory.")
		}
		if c.Properties == nil {
			c.Properties = map[string]string{}
		}
		c.Properties[property] = value
	}
	return c
}
