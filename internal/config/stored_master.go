package config

import (
	"maps"
	"slices"
	"strings"
)

// storedForDrivers returns the stored properties of all drivers, and those of Spark Connect servers alone.
func storedForDrivers(stored map[string]string) (drivers, servers map[string]string) {
	drivers, servers = map[string]string{}, map[string]string{}
	for name, value := range stored {
		if property, forServers := strings.CutPrefix(name, ConnectDefaultPrefix); forServers {
			servers[property] = value
		} else if ScopeOf(name).Drivers {
			drivers[name] = value
		}
	}
	return drivers, servers
}

// DriverDefaults returns the site's defaults for a driver. The host's files take precedence over the stored settings.
// Without allFiles, they add no other properties.
func (m *Master) DriverDefaults(stored map[string]string, allFiles bool) map[string]string {
	properties, _ := storedForDrivers(stored)
	for name, value := range m.Site.Properties {
		if _, isStored := properties[name]; isStored || allFiles {
			properties[name] = value
		}
	}
	return properties
}

// ConnectDefaults returns the properties of spark.firesteel.connect.default.
func (m *Master) ConnectDefaults(stored map[string]string) map[string]string {
	_, properties := storedForDrivers(stored)
	maps.Copy(properties, m.ConnectServers.Properties)
	return properties
}

// ServerDefaults returns the site's defaults for a Spark Connect server.
func (m *Master) ServerDefaults(stored map[string]string) map[string]string {
	properties := m.DriverDefaults(stored, true)
	maps.Copy(properties, m.ConnectDefaults(stored))
	return properties
}

// Overrides reports whether this host has its own value of a stored setting that masters apply.
func (m *Master) Overrides(name string) bool {
	if ScopeOf(name).Masters || strings.HasPrefix(name, ConnectDefaultPrefix) {
		return m.Conf != nil && m.Conf.SetByHost(name)
	}
	_, inFile := m.Site.Properties[name]
	return inFile && ScopeOf(name).Drivers
}

// AwaitingRestart returns the names of the stored settings that this master will apply at its next start.
func (m *Master) AwaitingRestart(stored map[string]string) (names []string) {
	if m.Conf == nil {
		return nil
	}
	started, current := m.Conf.Stored(), selected(stored, isForMasters)
	for _, name := range slices.Concat(slices.Collect(maps.Keys(started)), slices.Collect(maps.Keys(current))) {
		before, was := started[name]
		now, is := current[name]
		if isSame := was == is && before == now; !isSame && !m.Overrides(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// SettingsWith is Settings with the stored settings that a master does not read at its start.
func (m *Master) SettingsWith(stored map[string]string) []Setting {
	shown := *m
	if shown.Conf == nil {
		shown.Conf = NewConf(nil, nil)
	}
	conf := *shown.Conf
	conf.values, shown.Conf = maps.Clone(conf.values), &conf
	conf.layers.FromCluster = slices.Clone(conf.layers.FromCluster)
	for name, value := range stored {
		if !ScopeOf(name).Masters && !m.Overrides(name) {
			conf.values[name], conf.layers.FromCluster = value, append(conf.layers.FromCluster, name)
		}
	}
	for name, value := range m.Site.Properties { // the daemon itself may read another file
		if ScopeOf(name).Drivers {
			conf.values[name] = value
		}
	}
	return shown.Settings()
}

// affectsWork reports whether masters treat a submission or a user differently if they differ in a setting.
func affectsWork(name string) bool {
	const ofOneMaster = "spark.firesteel.ui.oidc.redirectUrl spark.master.ui.title spark.ui.reverseProxyUrl"
	const ofHosts = "spark.authenticate spark.firesteel.authenticate.required spark.master.rest.filters"
	if slices.Contains(strings.Fields(ofOneMaster), name) {
		return false
	}
	scope := ScopeOf(name)
	return scope.Masters || scope.Drivers || slices.Contains(strings.Fields(ofHosts), name)
}

// WorkDigest returns the digest of the effective settings that affect work. It does not depend on secrets.
func (m *Master) WorkDigest(stored map[string]string) string {
	values := map[string]string{}
	drivers := m.DriverDefaults(stored, true)
	for _, s := range m.SettingsWith(stored) {
		_, isPassed := drivers[s.Name]
		scope := ScopeOf(s.Name)
		isPrivate := scope.Drivers && !scope.Masters && !isPassed && !strings.HasPrefix(s.Name, ConnectDefaultPrefix)
		if affectsWork(s.Name) && !isPrivate {
			values[s.Name] = s.Value
		}
	}
	return digestOf(values)
}
