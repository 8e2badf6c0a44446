package launch

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/fetch/ivycache"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

const (
	// ivyHomeProperty is Ivy's directory, unless spark.jars.ivy or a settings file has another.
	ivyHomeProperty = "ivy.home"
	ivyHomeDir      = ".firesteel-ivy" // in the driver's directory
)

// sendPackages makes a Java or Scala driver send the jars of spark.jars.packages to its executors.
// SparkSubmit does that by itself.
func sendPackages(p *preparation) error {
	c := &p.command
	if strings.TrimSpace(c.Get(appconf.JarsPackagesKey)) == "" || c.RunsSparkSubmit() || !c.Wrap(jars.Packages.Class) {
		return nil
	}
	return p.addJar(".firesteel-packages.jar", jars.Packages)
}

// restorePackages gives a driver an Ivy home with the packages that its owner has downloaded before.
func restorePackages(p *preparation) error {
	if p.cfg.Packages == nil || p.hasIvyHome() {
		return nil
	}
	use := p.ivyUse()
	p.command.JavaOpts = append([]string{driverspec.Option(ivyHomeProperty, use.Home)}, p.command.JavaOpts...)
	if err := account.AsWorker(func() error { return p.cfg.Packages.Restore(use) }); err != nil {
		p.log.Warn("cached packages not restored", "error", err) // Ivy downloads them
	}
	return nil
}

// hasIvyHome reports whether a driver has chosen Ivy's directory, or its account already has a usable one, which
// may hold packages that no repository has.
func (p *preparation) hasIvyHome() bool {
	b := p.builder()
	if b.systemProperty(ivyHomeProperty)+b.systemProperty("user.home") != "" {
		return true
	}
	home := b.cfg.forHome(p.sparkHome).inherited().Get("HOME")
	return home != "" && slices.ContainsFunc([]string{".ivy2", ".ivy2.5.2"}, func(name string) bool {
		return unix.Faccessat(unix.AT_FDCWD, filepath.Join(home, name), unix.W_OK, unix.AT_EACCESS) == nil
	})
}

// ivyUse depends only on the launch, so it is the same after an adoption. Owners may share an account, and a name or
// a UID may be reused, but not with the same secret. The same coordinates can differ between repositories.
func (p *preparation) ivyUse() ivycache.Use {
	c := driverspec.CommandOf(&p.driver.spec.Command)
	packages := strings.Join(slices.Sorted(strings.SplitSeq(c.Get(appconf.JarsPackagesKey), ",")), ",")
	return ivycache.Use{Home: filepath.Join(p.dir, ivyHomeDir), Account: p.runAs, Identity: []string{
		p.owner, p.ownerSecret, p.sparkHome, packages, c.Get(appconf.JarsRepositoriesKey),
		c.Get(appconf.JarsIvySettingsKey),
	}}
}

// storePackages reports whether the driver's packages have been resolved.
func (p *preparation) storePackages() bool {
	err := p.cfg.Packages.Store(p.ivyUse())
	if errors.Is(err, ivycache.ErrUnresolved) {
		return false
	} else if err != nil {
		p.log.Warn("packages not cached", "error", err)
	}
	return true
}

// watchPackages stores a driver's packages as soon as they are resolved, since a server or a stream may run for
// days. It continues until stop is called.
func (p *preparation) watchPackages() (stop func()) {
	ctx, cancel := context.WithCancel(p.ctx)
	var watcher sync.WaitGroup
	if p.cfg.Packages != nil && p.kind&ivyUsers != 0 {
		watcher.Go(func() {
			pause := delay.Backoff{First: 250 * time.Millisecond, Max: 2 * time.Second}
			for stored := false; !stored && delay.For(ctx, pause.Next()); {
				stored = p.storePackages()
			}
		})
	}
	return func() { cancel(); watcher.Wait() }
}

// removePackages deletes a driver's Ivy home. It first stores what the driver has added, as with ADD JAR.
func removePackages(p *preparation) error {
	if p.cfg.Packages == nil {
		return nil
	}
	p.storePackages()
	return diskspace.RemoveTree(p.ivyUse().Home)
}
