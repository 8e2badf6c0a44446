package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/util/redact"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
)

func debugCommand() *cli.Command {
	return &cli.Command{
		Name: "debug", Usage: "write what a bug report needs to a .tar.gz file, without secrets", ArgsUsage: "FILE",
		Description: "It holds the answers of status, settings, the lists and doctor (which runs no job here), and\n" +
			"what --log and --logs-of name. Passwords, tokens and keys are replaced. Names of hosts, users and\n" +
			"applications stay: look at the files before you publish them.",
		Flags: []cli.Flag{
			&cli.StringSliceFlag{Name: "log",
				Usage: "the end of a local `FILE`, such as the log of a master; may be given often"},
			&cli.StringSliceFlag{Name: "logs-of",
				Usage: "the ends of stdout and stderr of a `DRIVER` or APP/EXECUTOR; may be given often"},
			&cli.BoolFlag{Name: "force", Usage: "replace FILE if it is there"},
		},
		Action: runDebug,
	}
}

// debugLogSize is how much of the end of a log goes into a bundle, in bytes.
const debugLogSize = 1 << 20

type debugJSON struct {
	File   string   `json:"file"`
	Files  []string `json:"files"`  // in it
	Failed []string `json:"failed"` // what could not be had, and why
}

func (d *debugJSON) table(t *table) {
	t.line("%s has %d files:", d.File, len(d.Files))
	for _, name := range d.Files {
		t.line("  %s", name)
	}
	for _, text := range d.Failed {
		t.line("Missing: %s", text)
	}
	t.line("Secrets are replaced. Names of hosts, users and applications are there: look at it before you publish it.")
}

func runDebug(c *cli.Context) error {
	return with(c, 1, 1, "a FILE to write", func(ctx context.Context, cl *client) error {
		path := c.Args().First()
		if err := checkUnused(c, path); err != nil {
			return err
		}
		b := &bundle{out: debugJSON{File: path, Files: []string{}, Failed: []string{}}}
		b.collect(ctx, cl, progress(c))
		for _, name := range commaList(c, "log") {
			text, err := endOf(name)
			b.add("logs/"+filepath.Base(name), text, err)
		}
		var unknown []string
		for _, id := range commaList(c, "logs-of") {
			if !b.logsOf(ctx, cl, id) {
				unknown = append(unknown, id)
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := b.write(path); err != nil {
			return err
		}
		if err := show(c, &b.out); err != nil || len(unknown) == 0 {
			return err
		}
		return fmt.Errorf("logs not found: %s; %s was written without them", strings.Join(unknown, ", "), path)
	})
}

// bundle collects files. Every text passes package redact.
type bundle struct {
	out     debugJSON
	archive []archived
	secrets []*regexp.Regexp // spark.redaction.regex of the masters
}

type archived struct {
	name string
	text []byte
}

// add adds a text, or notes why there is none.
func (b *bundle) add(name string, text []byte, err error) {
	if err != nil {
		b.out.Failed = append(b.out.Failed, name+": "+redact.Text(oneLine(err)))
		return
	}
	clean := redact.Text(string(text))
	for _, names := range b.secrets {
		clean = redact.Settings(clean, names)
	}
	b.keep(name, []byte(clean))
}

// addJSON is add for the answer of a command.
func (b *bundle) addJSON(name string, v any, err error) {
	var text []byte
	if err == nil {
		text, err = json.Marshal(v)
	}
	if err == nil {
		text, err = redact.JSON(text)
	}
	if err != nil {
		b.add(name, nil, err)
		return
	}
	b.keep(name, text)
}

func (b *bundle) keep(name string, text []byte) {
	for i := 2; b.has(name); i++ { // logs of different directories may have one name
		name = fmt.Sprintf("%s-%d", strings.TrimSuffix(name, fmt.Sprintf("-%d", i-1)), i)
	}
	b.archive = append(b.archive, archived{name, text})
	b.out.Files = append(b.out.Files, name)
}

func (b *bundle) has(name string) bool {
	for _, f := range b.archive {
		if f.name == name {
			return true
		}
	}
	return false
}

// collect asks for everything that needs no argument.
func (b *bundle) collect(ctx context.Context, cl *client, say func(string, ...any)) {
	b.addJSON("clusterctl.json", map[string]any{"version": version.String(),
		"collected": moment(time.Now().UnixMilli())}, nil)
	cl.learn(ctx)
	best, failed := cl.overview(ctx, false)
	if best == nil {
		b.addJSON("status.json", nil, noMaster(failed, false, cl.timeout))
		return // no master answers: only logs are left
	}
	b.addJSON("status.json", statusOf(best), nil)
	stale := best.GetLeaderId() == "" || best.GetStale()
	apps, err := cl.listApps(ctx, stale, true)
	b.addJSON("apps.json", apps, err)
	drivers, err := cl.listDrivers(ctx, stale, true)
	b.addJSON("drivers.json", drivers, err)
	workers, err := cl.listWorkers(ctx, stale)
	b.addJSON("workers.json", workers, err)
	events, err := cl.events(ctx, &clusterpb.ListEventsRequest{Stale: stale})
	b.addJSON("events.json", events, err)
	audit, err := cl.audit(ctx, &clusterpb.ListAuditRequest{Stale: stale})
	b.addJSON("audit.json", audit, err)
	failovers, err := cl.failovers(ctx, stale)
	b.addJSON("failovers.json", failovers, err)
	settings, err := cl.settings(ctx)
	b.addJSON("settings.json", settings, err)
	for _, s := range cmp.Or(settings, &settingsJSON{}).Settings {
		if s.Name != "spark.redaction.regex" || !s.Given {
			continue
		}
		if names, err := regexp.Compile(s.Value); err == nil {
			b.secrets = append(b.secrets, names)
		}
	}
	_, doctor, err := examineCluster(ctx, cl, say)
	b.addJSON("doctor.json", doctor, err)
}

// logsOf adds the ends of the logs of a driver or an executor. It returns false if there are none
// under that ID; a master or worker that does not respond is only noted in the bundle.
func (b *bundle) logsOf(ctx context.Context, cl *client, id string) (known bool) {
	for _, kind := range []string{"stdout", "stderr"} {
		r := &clusterpb.ReadLogRequest{DriverId: id, LogType: kind, Offset: -1, Length: debugLogSize}
		if app, executor, ofApp := strings.Cut(id, "/"); ofApp {
			r.DriverId, r.AppId = "", app
			number, err := strconv.ParseInt(executor, 10, 32)
			if r.ExecutorId = int32(number); err != nil {
				b.add(id, nil, fmt.Errorf("%q is no number of an executor: %w", executor, err))
				return false
			}
		}
		reply, err := ask(ctx, cl, func(ctx context.Context, m master) (*clusterpb.ReadLogReply, error) {
			return m.admin.ReadLog(ctx, r)
		})
		b.add("logs/"+strings.ReplaceAll(id, "/", "-")+"."+kind, reply.GetText(), err)
		known = known || codeOf(err) != codes.NotFound
	}
	return known
}

// endOf reads the last debugLogSize bytes of a file, from the beginning of a line.
func endOf(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	if _, err := f.Seek(max(size-debugLogSize, 0), io.SeekStart); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, debugLogSize))
	if _, whole, cut := bytes.Cut(text, []byte("\n")); cut && size > debugLogSize {
		text = whole // half a line may hold half a secret, without its name
	}
	return text, err
}

// write writes the archive, readable by its owner only.
func (b *bundle) write(path string) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".clusterctl-debug-*")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	defer discard(file)
	zipped := gzip.NewWriter(file)
	archive := tar.NewWriter(zipped)
	now := time.Now()
	for _, f := range b.archive {
		err = errors.Join(err, archive.WriteHeader(&tar.Header{Name: "firesteel-debug/" + f.name, Mode: 0o600,
			Size: int64(len(f.text)), ModTime: now}))
		if err == nil {
			_, err = archive.Write(f.text)
		}
	}
	if err = errors.Join(err, archive.Close(), zipped.Close(), file.Sync()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
