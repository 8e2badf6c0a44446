package launch

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/unpack"
	"github.com/firesteel/firesteel/worker/python/jobdir"
)

// unpackArchives unpacks spark.archives into the driver's directory. It leaves a project to enterJobDir.
func unpackArchives(p *preparation) error {
	archives, limits := config.SplitList(p.command.Get(appconf.ArchivesKey)), p.driver.cfg.Archives
	if len(archives) > limits.Count {
		return fmt.Errorf("too many archives: spark.archives has %d, and the worker's %s is %d", len(archives),
			config.KeyArchivesMaxCount, limits.Count)
	}
	for _, archive := range archives {
		err := p.unpackArchive(archive, unpack.Limits{Bytes: limits.Bytes, Files: limits.Files})
		if err != nil {
			return archiveError(archive, err)
		}
	}
	return nil
}

func archiveError(archive string, err error) error {
	if errors.Is(err, unpack.ErrTooLarge) {
		err = fmt.Errorf("%w; see the worker's %s and %s", err, config.KeyArchivesMaxSize, config.KeyArchivesMaxFiles)
	}
	return fmt.Errorf("failed to unpack archive %s: %w", redact.URL(archive), err)
}

// unpackArchive unpacks URL#NAME to NAME, as YARN does before it starts a driver. Spark unpacks it only
// when the SparkContext starts, and into another directory.
func (p *preparation) unpackArchive(archive string, limits unpack.Limits) error {
	resource, alias, _ := strings.Cut(archive, "#")
	path, local := resource, true
	if u, err := url.Parse(resource); err == nil && u.Scheme != "" {
		path, local = u.Path, u.Scheme == "file" || u.Scheme == "local"
	}
	if alias == "" && strings.ContainsAny(path, "*?[{") {
		return nil // a glob, which only Spark expands
	}
	if unescaped, err := url.PathUnescape(alias); err == nil {
		alias = unescaped
	}
	name := filepath.Clean(cmp.Or(alias, filepath.Base(path)))
	if !filepath.IsLocal(name) || name == "." || name == "stdout" || name == "stderr" {
		return fmt.Errorf("invalid directory name %q; choose another after the #", name)
	}
	dest := filepath.Join(p.dir, name)
	if info, err := os.Lstat(dest); err == nil {
		if info.IsDir() || alias == "" {
			return nil // unpacked before the worker's agent restarted, or the archive is the application's jar
		}
		return fmt.Errorf("the driver's directory already has a file %q; choose another name after the #", name)
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(p.dir, path)
	}
	isProject := p.kind != server && name == p.command.Get(appconf.PythonProjectKey)
	if isProject && local {
		p.project = &jobdir.Archive{Path: path, Limits: limits, TempDir: p.dir}
		return nil
	}
	staging := filepath.Join(p.dir, ".firesteel-archive")
	if err := errors.Join(os.RemoveAll(staging), os.MkdirAll(filepath.Join(staging, "fetched"), 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(staging) // otherwise it is deleted with the driver's directory
	if !local {
		var err error
		if path, err = p.fetch(resource, filepath.Join(staging, "fetched")); err != nil {
			return err
		}
	}
	unpacked := filepath.Join(staging, "unpacked")
	if err := unpack.File(p.ctx, path, unpacked, limits); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(dest), 0o755); err != nil {
		return err
	}
	return os.Rename(unpacked, dest)
}
