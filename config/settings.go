package config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/util/redact"
)

// Setting is a setting as it is in force.
type Setting struct {
	Name  string // Spark's property, or environment variable where there is none
	Value string
	Given bool // in any way; otherwise Value is the default
}

// Redacted replaces secrets.
const Redacted = redact.Mark

// Settings returns the settings of a master, by name: all that Firesteel reads, and further ones that
// were given. The values of those that spark.redaction.regex matches are replaced.
func (m *Master) Settings() []Setting {
	conf := m.Conf
	if conf == nil { // a master that was not made by LoadMaster
		conf = NewConf(nil, nil)
	}
	defaults := maps.Clone(masterDefaults())
	defaults["SPARK_PUBLIC_DNS"] = m.Host
	if m.foundHost {
		defaults["SPARK_MASTER_HOST"] = m.Host
	}
	all := map[string]Setting{}
	for name, value := range m.effective() {
		_, given := conf.Raw(name) // else by a flag, by the environment or under another name
		all[name] = Setting{Name: name, Value: value, Given: given || conf.env.Get(name) != "" ||
			value != defaults[name]}
	}
	for _, key := range conf.Keys() {
		if _, known := all[key]; !known {
			value, _ := conf.Raw(key)
			all[key] = Setting{Name: key, Value: value, Given: true}
		}
	}
	secret := (&reader{conf: conf}).redaction()
	var out []Setting
	for _, s := range all {
		s.Value = redactSetting(secret, s)
		out = append(out, s)
	}
	slices.SortFunc(out, func(a, b Setting) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// ownSecrets matches the settings with secrets of masters, which are hidden whatever
// spark.redaction.regex is.
var ownSecrets = regexp.MustCompile(`(?i)^spark\..*(secret|secretKey|password|token)$`)

func redactSetting(secret *regexp.Regexp, s Setting) string {
	if s.Value != "" && ownSecrets.MatchString(s.Name) {
		return Redacted
	}
	if s.Value != "" && (secret.MatchString(s.Name) || secret.MatchString(s.Value)) && s.Name != keyRedaction {
		return Redacted
	}
	return s.Value
}

// masterDefaults returns the values of a master on localhost without settings.
var masterDefaults = sync.OnceValue(func() map[string]string {
	host := "localhost"
	m, err := LoadMaster(MasterFlags{Host: &host}, nil)
	if err != nil {
		panic(fmt.Sprintf("config: a default is refused: %v", err))
	}
	return m.effective()
})

// effective returns the values in force by the names of their settings.
func (m *Master) effective() map[string]string {
	number := func(n int) string {
		if n == Unlimited {
			return "unlimited"
		}
		return strconv.Itoa(n)
	}
	seconds := func(d time.Duration) string { return strconv.Itoa(int(d/time.Second)) + "s" }
	return map[string]string{
		"SPARK_MASTER_HOST": m.Host, "SPARK_PUBLIC_DNS": m.PublicHost, "SPARK_MASTER_PORT": strconv.Itoa(m.Port),
		"spark.master.ui.port": strconv.Itoa(m.UI.Port), "spark.master.ui.title": m.UITitle,
		"spark.master.ui.historyServerUrl":          m.HistoryServerURL,
		"spark.deploy.defaultCores":                 number(m.DefaultCores),
		"spark.deploy.spreadOutApps":                strconv.FormatBool(m.SpreadOutApps),
		"spark.deploy.spreadOutDrivers":             strconv.FormatBool(m.SpreadOutDrivers),
		"spark.deploy.workerSelectionPolicy":        m.WorkerSelectionPolicy.String(),
		"spark.deploy.maxExecutorRetries":           strconv.Itoa(m.MaxExecutorRetries),
		"spark.deploy.maxDrivers":                   number(m.MaxDrivers),
		"spark.deploy.retainedApplications":         strconv.Itoa(m.RetainedApplications),
		"spark.deploy.retainedDrivers":              strconv.Itoa(m.RetainedDrivers),
		"spark.deploy.appIdPattern":                 m.AppIDPattern,
		"spark.deploy.driverIdPattern":              m.DriverIDPattern,
		"spark.deploy.appNumberModulo":              strconv.Itoa(m.AppNumberModulo),
		"spark.dead.worker.persistence":             strconv.Itoa(m.DeadWorkerPersistence),
		"spark.master.useAppNameAsAppId.enabled":    strconv.FormatBool(m.UseAppNameAsAppID),
		"spark.master.useDriverIdAsAppName.enabled": strconv.FormatBool(m.UseDriverIDAsAppName),
		"spark.master.ui.decommission.allow.mode":   m.DecommissionAllowMode,
		keyREST:                  strconv.FormatBool(m.REST.Enabled),
		"spark.master.rest.port": strconv.Itoa(m.REST.Port),
		keyAuthenticate:          strconv.FormatBool(m.Auth.Enabled()),
		keyWorkerTimeout:         seconds(m.WorkerTimeout),
		keyDecommission:          strconv.FormatBool(m.DecommissionEnabled),
		keyReverseProxy:          strconv.FormatBool(m.UI.ReverseProxy),
		keyReverseProxyURL:       m.UI.ReverseProxyURL,
		keyKillEnabled:           strconv.FormatBool(m.UI.KillEnabled),
		keyHosts:                 m.UI.Hosts,
		keyPortRetries:           strconv.Itoa(m.PortMaxRetries),
		keyMassLossShare:         strconv.FormatFloat(m.Failures.MassLossShare, 'g', -1, 64),
		keyMassLossHold:          seconds(m.Failures.MassLossHold),
		keyQuarantine:            strconv.FormatBool(m.Failures.Quarantine),
		keyMaxQuarantine:         seconds(m.Failures.MaxQuarantine),
		keyReplaceAfter:          seconds(m.Failures.ReplaceAfter),
	}
}
