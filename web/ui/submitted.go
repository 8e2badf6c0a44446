package ui

import (
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/redact"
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
	var args []string // without the settings
	for i, all := 0, desc.Command.Arguments; i < len(all); i++ {
		if all[i] == "--conf" && i+1 < len(all) {
			i++
			if all[i] != "spark.submit.deployMode=client" { // of the spark-submit that runs a script on the worker
				out.add(v.server, all[i])
			}
			continue
		}
		if !strings.HasPrefix(all[i], "{{") { // Spark's places for the worker's URL and the jar
			args = append(args, v.server.redactPair(all[i]))
		}
	}
	out.Class = desc.Command.MainClass
	if strings.HasSuffix(out.Class, ".DriverWrapper") && len(args) > 0 { // Spark's, which runs the class after it
		out.Class, args = args[0], args[1:]
	}
	out.Arguments = strings.TrimSpace(redact.Text(" " + strings.Join(args, " ")))
	for _, o := range desc.Command.JavaOpts {
		if s, ok := strings.CutPrefix(o, "-D"); ok {
			out.add(v.server, s)
		}
	}
	slices.SortFunc(out.Settings, func(a, b setting) int { return strings.Compare(a.Name, b.Name) })
	out.Settings = slices.Compact(out.Settings)
	return out
}

func (s *submitted) add(srv *Server, text string) {
	if name, value, ok := strings.Cut(text, "="); ok {
		s.Settings = append(s.Settings, setting{name, srv.redact(name, value)})
	}
}

// withoutQuery leaves out what may be the signature of an address.
func withoutQuery(s string) string {
	s, _, _ = strings.Cut(s, "?")
	return s
}
