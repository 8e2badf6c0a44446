package ui

import (
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/lib/redact"
)

// setting is a name with its value.
type setting struct{ Name, Value string }

type settingTable struct {
	Title, None string
	Rows        []setting
	Described   []config.Setting // instead of Rows
}

// environment is the page of this master's settings, in the order of Spark's.
func environment(v *view) page {
	host, _ := os.Hostname() // "" where it is unknown
	own := settingTable{Title: "Runtime information", Rows: []setting{
		{"Firesteel", version.String()}, {"Go", runtime.Version()}, {"System", runtime.GOOS + " " + runtime.GOARCH},
		{"Cores", fmt.Sprint(runtime.NumCPU())}, {"Host", host}, {"Process", fmt.Sprint(os.Getpid())},
	}}
	spark := settingTable{Title: "Configured settings", None: "None. All settings have their default values."}
	usual := settingTable{Title: "Defaults"}
	for _, s := range v.server.cfg.Settings.SettingsWith(v.state.Settings().Values) {
		s.Value = redact.Text(s.Value)
		if s.Given {
			spark.Described = append(spark.Described, s)
		} else {
			usual.Described = append(usual.Described, s)
		}
	}
	env := settingTable{Title: "Environment variables",
		None: "None. Use spark.master.ui.visibleEnvVarPrefixes to show variables."}
	for _, pair := range os.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		for _, prefix := range v.server.cfg.Settings.VisibleEnvVarPrefixes {
			if strings.HasPrefix(name, prefix) {
				env.Rows = append(env.Rows, setting{name, v.server.redact(name, value)})
				break
			}
		}
	}
	return page{Title: "Settings of " + v.server.cfg.MasterID, Parts: []part{{"", "environment", struct {
		ID     string
		Tables []settingTable
	}{v.server.cfg.MasterID, []settingTable{own, spark, env, usual}}}}}
}

// redactPair is redact for an argument name=value.
func (s *Server) redactPair(arg string) string {
	if name, value, ok := strings.Cut(arg, "="); ok {
		return name + "=" + s.redact(name, value)
	}
	return arg
}

// redact hides a value if its name or the value itself looks like a secret (Utils.redact), and
// secrets within it, such as the password of a URL.
func (s *Server) redact(name, value string) string {
	if r := s.cfg.Settings.Redaction; r != nil && (r.MatchString(name) || r.MatchString(value)) ||
		redact.AlwaysSecret(name) {
		return redact.Mark
	}
	return redact.Text(redact.Property(name, value))
}
