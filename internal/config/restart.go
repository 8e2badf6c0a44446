package config

import "maps"

// AfterRestart returns a copy of m that treats submissions as the master would after a restart with some stored
// settings. Its other fields are unchanged.
func (m *Master) AfterRestart(stored map[string]string) Master {
	next := *m
	if len(m.AwaitingRestart(stored)) == 0 {
		return next
	}
	host := *m.Conf
	host.values, host.layers.FromCluster = maps.Clone(host.values), nil
	for _, name := range m.Conf.layers.FromCluster {
		delete(host.values, name)
		if value, isDefault := host.layers.Defaults[name]; isDefault {
			host.values[name] = value
		}
	}
	r := &reader{conf: host.withStored(selected(stored, isForMasters))}
	flags := MasterFlags{Host: new(catalogHost), HadNoDriverFiles: m.Site.hadNoFiles}
	restarted := r.master(flags, Env{"SPARK_LOCAL_HOSTNAME": catalogHost})
	next.Submissions, next.WorkerTimeout = restarted.Submissions, restarted.WorkerTimeout
	next.CountNonHeapMemory = restarted.CountNonHeapMemory
	next.Site.ForDrivers = restarted.Site.ForDrivers
	next.Site.FormerlyForDrivers = restarted.Site.FormerlyForDrivers
	return next
}
