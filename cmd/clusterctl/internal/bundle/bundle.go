// Package bundle collects the files of clusterctl debug, and redacts secrets in them.
package bundle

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
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/doctor"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/events"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/settings"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// debugLogSize is how much of the end of a log goes into a bundle, in bytes.
const debugLogSize = 1 << 20

type Summary struct {
	File     string   `json:"file"`
	Files    []string `json:"files"`  // in it
	Failed   []string `json:"failed"` // what could not be had, and why
	NotFound []string `json:"-"`      // entries of LogsOf
}

func (d *Summary) Table(t *output.Table) {
	t.Line("Wrote %s with %s:", d.File, units.Plural(len(d.Files), "file"))
	for _, name := range d.Files {
		t.Line("  %s", name)
	}
	for _, text := range d.Failed {
		t.Line("Missing: %s", text)
	}
	t.Line("Secrets are redacted, but host, user and application names are not: review the bundle before " +
		"you publish it.")
}

// Options say what a bundle contains in addition to the state of the cluster.
type Options struct {
	Files    []string // local log files
	LogsOf   []string // drivers, or executors as APP/EXECUTOR
	Progress func(format string, args ...any)
}

// Write collects a bundle and writes it to path.
func Write(ctx context.Context, cl *client.Client, path string, o Options) (*Summary, error) {
	b := &bundle{out: Summary{File: path, Files: []string{}, Failed: []string{}}}
	b.collect(ctx, cl, o.Progress)
	for _, name := range o.Files {
		text, err := endOf(name)
		b.add("logs/"+filepath.Base(name), text, err)
	}
	for _, id := range o.LogsOf {
		if !b.logsOf(ctx, cl, id) {
			b.out.NotFound = append(b.out.NotFound, id)
		}
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return &b.out, b.write(path)
}

// bundle collects files. Every text passes package redact.
type bundle struct {
	out     Summary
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
		b.out.Failed = append(b.out.Failed, name+": "+redact.Text(output.ErrorText(err)))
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
	for i := 2; slices.Contains(b.out.Files, name); i++ { // logs of different directories may have one name
		name = fmt.Sprintf("%s-%d", strings.TrimSuffix(name, fmt.Sprintf("-%d", i-1)), i)
	}
	b.archive = append(b.archive, archived{name, text})
	b.out.Files = append(b.out.Files, name)
}

// collect asks for everything that needs no argument.
func (b *bundle) collect(ctx context.Context, cl *client.Client, say func(string, ...any)) {
	b.addJSON("clusterctl.json", map[string]any{"version": version.String(),
		"collected": view.Time(time.Now().UnixMilli())}, nil)
	cl.Discover(ctx)
	s, err := overview.Fetch(ctx, cl, false)
	if b.addJSON("status.json", s, err); err != nil {
		return // no master responds: only logs are left
	}
	stale := s.Leader == "" || s.Stale
	apps, err := objects.ListApps(ctx, cl, stale, view.Filter{All: true})
	b.addJSON("apps.json", apps, err)
	drivers, err := objects.ListDrivers(ctx, cl, stale, view.Filter{All: true})
	b.addJSON("drivers.json", drivers, err)
	workers, err := objects.ListWorkers(ctx, cl, stale)
	b.addJSON("workers.json", workers, err)
	history, err := events.ListEvents(ctx, cl, &clusterpb.ListEventsRequest{Stale: stale})
	b.addJSON("events.json", history, err)
	audit, err := events.ListAudit(ctx, cl, &clusterpb.ListAuditRequest{Stale: stale})
	b.addJSON("audit.json", audit, err)
	failovers, err := events.ListFailovers(ctx, cl, stale)
	b.addJSON("failovers.json", failovers, err)
	config, err := settings.Fetch(ctx, cl)
	b.addJSON("settings.json", config, err)
	for _, s := range cmp.Or(config, &settings.Report{}).Settings {
		if s.Name != appconf.RedactionRegexKey || !s.Given {
			continue
		}
		if names, err := regexp.Compile(s.Value); err == nil {
			b.secrets = append(b.secrets, names)
		}
	}
	report, err := doctor.Examine(ctx, cl, doctor.Options{Progress: say})
	b.addJSON("doctor.json", report, err)
}

// logsOf adds the ends of the logs of a driver or an executor. It returns false if there are none
// under that ID; a master or worker that does not respond is only noted in the bundle.
func (b *bundle) logsOf(ctx context.Context, cl *client.Client, id string) (known bool) {
	for _, kind := range []string{"stdout", "stderr"} {
		r := &clusterpb.ReadLogRequest{DriverId: id, LogType: kind, Offset: -1, Length: debugLogSize}
		if app, executor, ofApp := strings.Cut(id, "/"); ofApp {
			r.DriverId, r.AppId = "", app
			number, err := strconv.ParseInt(executor, 10, 32)
			if r.ExecutorId = int32(number); err != nil {
				b.add(id, nil, fmt.Errorf("invalid executor ID %q: %w", executor, err))
				return false
			}
		}
		reply, err := cl.Admin().ReadLog(ctx, r)
		b.add("logs/"+strings.ReplaceAll(id, "/", "-")+"."+kind, reply.GetText(), err)
		known = known || status.Code(err) != codes.NotFound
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
	file, err := atomicfile.Create(path, 0o600)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	defer file.Discard()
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
	if err = errors.Join(err, archive.Close(), zipped.Close()); err == nil {
		err = file.Commit()
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
