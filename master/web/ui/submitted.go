package ui

import (
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// submitted is the program of a driver with its settings, secrets left out.
type submitted struct {
	Program, Class, Arguments string
	Settings                  []setting
}

func (v *view) submitted(d *fsm.Driver) *submitted {
	if len(d.Description) == 0 || !v.read.MayReadDriver(d) {
		return nil
	}
	desc, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil {
		return nil
	}
	out := &submitted{Program: v.server.redact("", withoutQuery(desc.JarURL))}
	driverspec.CommandOf(&desc.Command).DeleteFunc(func(key, value string) bool {
		if key != appconf.SubmitDeployModeKey || value != "client" { // of the spark-submit that runs a script
			out.Settings = append(out.Settings, setting{key, v.server.redact(key, value)})
		}
		return true
	})
	var args []string // without the settings
	for _, arg := range desc.Command.Arguments {
		if !strings.HasPrefix(arg, "{{") { // Spark's places for the worker's URL and the jar
			args = append(args, v.server.redactPair(arg))
		}
	}
	out.Class = desc.Command.MainClass
	if strings.HasSuffix(out.Class, ".DriverWrapper") && len(args) > 0 { // Spark's, which runs the class after it
		out.Class, args = args[0], args[1:]
	}
	out.Arguments = strings.TrimSpace(redact.Text(" " + strings.Join(args, " ")))
	slices.SortFunc(out.Settings, func(a, b setting) int { return strings.Compare(a.Name, b.Name) })
	out.Settings = slices.Compact(out.Settings)
	return out
}

// withoutQuery leaves out what may be the signature of an address.
func withoutQuery(s string) string {
	s, _, _ = strings.Cut(s, "?")
	return s
}
