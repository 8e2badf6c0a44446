package main

import (
	"io"
	"log"
	"log/slog"
	"slices"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/logrepeat"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/firesteel/firesteel/lib/ownlog"
	"github.com/urfave/cli/v2"
)

// ownLog has the last MiB of the log, for the web pages.
var ownLog = ownlog.New(1 << 20)

// loggingFlags returns the flags for logs, which are valid before and after a command's name. Only
// the former read the environment.
func loggingFlags(levelEnv, formatEnv []string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "log-level", Value: "info",
			Usage:   "log `LEVEL`: debug, info, warn or error; except at debug, repeated warnings are summarized",
			EnvVars: levelEnv},
		&cli.StringFlag{Name: "log-format", Value: "text", Usage: "log `FORMAT`: text or json", EnvVars: formatEnv},
	}
}

// detachDaemonLog makes the log non-blocking if the arguments name a daemon. It cannot wait until they are
// parsed, because there may be warnings about them.
func detachDaemonLog(args []string) {
	if slices.ContainsFunc(args, func(arg string) bool { return arg == "master" || arg == "worker" || arg == "dev" }) {
		logoutput.Detach()
		log.SetOutput(logoutput.Stderr) // of slog's default logger, until setUpLogging
	}
}

// setUpLogging sets the default logger. It runs for the flags before a command's name, and again
// for those after it.
func setUpLogging(c *cli.Context) error {
	name := cliflags.GivenIn(c, "log-level").String("log-level")
	format := cliflags.GivenIn(c, "log-format").String("log-format")
	var level slog.Level
	if err := level.UnmarshalText([]byte(name)); err != nil {
		return cliflags.Errorf(c, "--log-level %q: use debug, info, warn or error", name)
	}
	opts := &slog.HandlerOptions{Level: level}
	out := io.MultiWriter(ownLog, logoutput.Stderr)
	var h slog.Handler
	switch format {
	case "text":
		h = slog.NewTextHandler(out, opts)
	case "json":
		h = slog.NewJSONHandler(out, opts)
	default:
		return cliflags.Errorf(c, "--log-format %q: use text or json", format)
	}
	slog.SetDefault(slog.New(logrepeat.New(h)))
	return nil
}
