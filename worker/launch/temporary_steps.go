package launch

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

const (
	temporaryVariable = "TMPDIR"
	temporaryProperty = "java.io.tmpdir"
)

// chooseTemporary points TMPDIR and java.io.tmpdir at a private directory, each unless the site or
// the application has set it.
func chooseTemporary(p *preparation) error {
	t := p.cfg.Temporary
	if t == nil {
		return nil
	}
	var dir string
	if err := account.AsWorker(func() (err error) { dir, err = p.temporaryDir(); return err }); err != nil {
		return err
	}
	b := p.builder()
	// The worker's own TMPDIR may only say where its scratch space is.
	if chosen := b.getenv(temporaryVariable); chosen == "" ||
		p.command.Environment[temporaryVariable] == "" && slices.Contains(t.localDirs, chosen) {
		p.command.SetEnv(temporaryVariable, dir)
	}
	if p.kind&jvms != 0 && b.systemProperty(temporaryProperty) == "" {
		p.command.JavaOpts = append([]string{driverspec.Option(temporaryProperty, dir)}, p.command.JavaOpts...)
	}
	return nil
}

// temporaryDir returns the default TMPDIR. Spark applications use it as they use /tmp on one host:
// drivers and executors exchange files in it, and a later run expects its checkpoint there.
func (p *preparation) temporaryDir() (string, error) {
	t, inView := p.cfg.Temporary, p.cfg.View != nil
	if p.kind&jvms != 0 {
		dir, err := t.join(p.name, p.runAs, inView)
		switch {
		case inView:
			return "/tmp", err
		case err == nil:
			return t.shortTmp(dir), nil
		}
		// Any account can take the name in a local directory such as /tmp, which must not stop applications.
		p.log.Warn("temporary directory of the user not available", "error", err)
		p.notice += "Files in TMPDIR are deleted when this process exits: " + err.Error() + "\n\n"
	}
	_, err := t.renew(p.name) // making it selects the disk
	return t.short(p.name), err
}

// builder returns what the command line would be built from after the steps so far.
func (p *preparation) builder() commandBuilder {
	jvm := JVM{Command: messages.Command(p.command), SparkHome: p.sparkHome}
	return commandBuilder{JVM: jvm, cfg: p.commandConfig()}
}

// systemProperty returns the value that the options of a JVM give a property; "" for none.
func (b commandBuilder) systemProperty(key string) (found string) {
	variable := func(name string) []string { return strings.Fields(b.getenv(name)) }
	ofSite, _ := b.confJavaOpts() // building the command line reports the error
	for _, option := range slices.Concat(variable("JAVA_TOOL_OPTIONS"), variable("JDK_JAVA_OPTIONS"), ofSite,
		b.Command.JavaOpts, variable("_JAVA_OPTIONS")) {
		if value, ok := strings.CutPrefix(strings.Trim(option, `"'`), driverspec.Option(key, "")); ok {
			found = strings.Trim(value, `"'`)
		}
	}
	return found
}

func removeTemporary(p *preparation) error {
	p.cfg.Temporary.noteUse(p.name, userDirUse{})
	return p.cfg.Temporary.remove(p.name)
}

// makeTaskScratch gives an executor of tasks its own part of the application's scratch directories. Unlike
// shuffle files, nothing in it is of use after the executor has exited.
func makeTaskScratch(p *preparation) error {
	p.localDirs = p.taskScratch(p.localDirs)
	for _, dir := range p.localDirs {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	return nil
}

func removeTaskScratch(p *preparation) (err error) {
	dirs, _ := p.executor.scratch.of(p.executor.spec.AppID)
	for _, dir := range p.taskScratch(dirs) {
		err = errors.Join(err, diskspace.RemoveTree(dir))
	}
	return err
}

func (p *preparation) taskScratch(appDirs []string) (dirs []string) {
	for _, dir := range appDirs {
		dirs = append(dirs, filepath.Join(dir, "tasks-"+strconv.Itoa(p.executor.spec.ExecID)))
	}
	return dirs
}

// usesWorkerScratch reports whether Spark would put a driver's files directly into the worker's local
// directories, where other accounts could read its blocks, and where they would outlast a kill.
func (p *preparation) usesWorkerScratch() bool {
	b := p.builder()
	dirs := cmp.Or(b.getenv("SPARK_LOCAL_DIRS"), p.command.Get(appconf.LocalDirKey))
	return dirs != "" && dirs == strings.Join(p.driver.cfg.LocalDirs, ",")
}
