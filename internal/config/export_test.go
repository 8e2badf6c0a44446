package config

// Described is the default and the description of a setting.
type Described struct{ Default, Description string }

// AllSettings returns the settings of masters and of workers.
func AllSettings() (masters, workers map[string]Described) {
	describe := func(settings map[string]readSetting) map[string]Described {
		out := map[string]Described{}
		for name, s := range settings {
			out[name] = Described{formatValue(s.def), s.description}
		}
		return out
	}
	return describe(allSettings().masters), describe(allSettings().workers)
}

// ReadValues returns the effective value of each setting that was read.
func (c *Conf) ReadValues() map[string]string {
	values := map[string]string{}
	for name, s := range c.read.all() {
		values[name] = formatValue(s.value)
	}
	return values
}
