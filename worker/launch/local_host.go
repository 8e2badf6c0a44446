package launch

import "github.com/firesteel/firesteel/internal/config"

// setLocalHost makes Spark use the worker's address in place of the machine's hostname, which other
// hosts may be unable to resolve. A driver advertises that name by default, and any Spark JVM fails
// if its own host cannot resolve it. spark.driver.host takes precedence over the variable.
func setLocalHost(p *preparation) error {
	const hostVariable, ipVariable = "SPARK_LOCAL_HOSTNAME", "SPARK_LOCAL_IP"
	specific := func(host string) bool { return host != "" && !config.IsWildcard(host) }
	host, getenv := p.cfg.Identity.Host, p.builder().getenv
	switch ip := getenv(ipVariable); {
	case specific(getenv(hostVariable)), config.IsExplicitLoopback(ip):
		return nil
	case specific(ip): // Spark would advertise the result of a reverse look-up
		host = config.LocalHost(config.Env{ipVariable: ip})
	case p.cfg.Identity.Loopback && p.kind&sparkDrivers != 0: // its executors may be on other hosts
		host = config.LocalHost(nil)
	}
	if host != "" {
		p.command.SetEnv(hostVariable, host)
	}
	return nil
}
