package config

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/spark/auth"
)

// Setting is a setting as it is in force.
type Setting struct {
	Name  string // Spark's property, or environment variable where there is none
	Value string
	Given bool // in any way; otherwise Value is the default
	// Description is one line of text; for a property that masters do not read, it is empty or says why.
	Description string
	// Stored is set if Value is the cluster's.
	Stored bool
}

var markdownLink = regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`)

// Redacted replaces secrets.
const Redacted = redact.Mark

// Settings returns the settings of a master, by name: all that Firesteel reads, and further ones that
// were given. The values of those that spark.redaction.regex matches are replaced.
func (m *Master) Settings() []Setting {
	if m.Conf == nil { // a master that was not made by LoadMaster
		empty := *m
		empty.Conf = NewConf(nil, nil)
		return empty.Settings()
	}
	conf := m.Conf
	all, read := map[string]Setting{}, conf.read.all()
	for name, known := range allSettings().masters {
		s := Setting{Name: name, Value: formatValue(known.def),
			Description: markdownLink.ReplaceAllString(known.description, "$1")}
		effective, keys := read[name].value, known.keys
		if effective == nil { // its feature is off, so it inherits nothing
			keys = keys[:1]
		}
		if i := slices.IndexFunc(keys, func(key string) bool { _, set := conf.Raw(key); return set }); i >= 0 {
			s.Value, s.Given = conf.Raw(keys[i])
		}
		if _, text := effective.(string); effective != nil && (!text || !strings.Contains(s.Value, "${")) {
			s.Value = formatValue(effective) // a reference in a text stays, because it may be to a secret
		}
		all[name] = s
	}
	for name, o := range m.overridden() {
		s := all[name]
		s.Name, s.Value, s.Given = name, formatValue(o.value), s.Given || conf.env.Get(name) != "" || o.value != o.def
		all[name] = s
	}
	if s := all[appconf.AuthenticateSecretKey]; conf.env.Get(auth.SecretVariable) != "" {
		s.Value, s.Given = Redacted, true
		all[appconf.AuthenticateSecretKey] = s
	}
	for _, key := range conf.Keys() {
		if _, known := all[key]; !known {
			value, _ := conf.Raw(key)
			all[key] = Setting{Name: key, Value: value, Given: true}
		}
	}
	for _, ignored := range m.Ignored() {
		s, given := all[ignored.Name]
		if given && s.Description == "" && !slices.Contains(conf.layers.FromCluster, s.Name) {
			s.Description = "ignored: " + ignored.Reason
			all[s.Name] = s
		}
	}
	secret := (&reader{conf: conf}).redaction()
	var out []Setting
	for _, s := range all {
		s.Stored = slices.Contains(conf.layers.FromCluster, s.Name)
		s.Value = redactSetting(secret, s)
		out = append(out, s)
	}
	slices.SortFunc(out, func(a, b Setting) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// redactSetting returns the value of a setting without secrets, whatever spark.redaction.regex is.
func redactSetting(redaction *regexp.Regexp, s Setting) string {
	_, isOwn := allSettings().masters[s.Name]
	isRedacted := redaction.MatchString(s.Name) || redaction.MatchString(s.Value)
	isOwnSwitch := isOwn && (s.Value == "true" || s.Value == "false")
	switch {
	case s.Value == "", isOwnSwitch && !isRedacted, redact.IsAboutSecrets(s.Name, s.Value):
		return s.Value
	case isRedacted, isOwn && redact.IsSecret(s.Name, "any"), !isOwn && redact.MayBeSecret(s.Name, ""):
		return Redacted
	}
	return redact.URLs(redact.Property(s.Name, s.Value))
}

// overridden returns the effective values that flags, variables or other settings can change, or that have several
// spellings, and their defaults.
func (m *Master) overridden() map[string]struct{ value, def any } {
	host := ""
	if m.foundHost {
		host = m.Host
	}
	known := allSettings().masters
	return map[string]struct{ value, def any }{
		"SPARK_MASTER_HOST": {m.Host, host}, "SPARK_PUBLIC_DNS": {m.PublicHost, m.Host},
		"SPARK_MASTER_PORT":          {m.Port, defaultMasterPort},
		appconf.MasterUIPortKey:      {m.UI.Port, known[appconf.MasterUIPortKey].def},
		appconf.MasterRESTPortKey:    {m.REST.Port, known[appconf.MasterRESTPortKey].def},
		appconf.MasterRESTEnabledKey: {m.REST.Enabled, known[appconf.MasterRESTEnabledKey].def},
		appconf.AuthenticateKey:      {m.Auth.Enabled(), known[appconf.AuthenticateKey].def},
		"spark.deploy.workerSelectionPolicy": {m.WorkerSelectionPolicy.String(),
			known["spark.deploy.workerSelectionPolicy"].def},
		"spark.master.ui.decommission.allow.mode": {m.DecommissionAllowMode,
			known["spark.master.ui.decommission.allow.mode"].def},
		keyReverseProxyURL: {m.UI.ReverseProxyURL, ""},
		keyConnectWarm:     {m.ConnectServers.Warm, known[keyConnectWarm].def},
	}
}
