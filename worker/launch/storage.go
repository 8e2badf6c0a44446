package launch

import (
	"cmp"
	_ "embed"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/worker/account"
	"github.com/firesteel/firesteel/worker/internal/mountcall"
)

// Files in the directory of a Spark Connect server.
const (
	storageJarFile = ".firesteel-storage.jar"
	// storagePythonDir has siteCustomize, its cache, and the working directory for it, which ServerStorage.java or
	// workIn writes.
	storagePythonDir = ".firesteel-python"
)

// connectExecutorVariable marks the executors of a Spark Connect server.
const connectExecutorVariable = "FIRESTEEL_CONNECT_EXECUTOR"

// storageTimeout bounds a call into the storage directory during a launch.
const storageTimeout = 10 * time.Second

//go:embed sitecustomize.py
var siteCustomize []byte

// checkStorage keeps a process off a worker on which the shared storage is not mounted. Tasks would create the path
// on the local disk, and their output would be missing from a table without any error. A stream would start over.
func checkStorage(p *preparation) error {
	if p.cfg.StorageDir == "" {
		return nil
	}
	dir := p.cfg.StorageDir
	return mountcall.Do(p.ctx, dir, storageTimeout, func() error { return storage.Check(dir) })
}

// checkSharedPaths adds the plugin that fails a write to an unshared path, see SharedPaths.java. The plugin reads the
// setting that disables it, which an application can set in its code.
func checkSharedPaths(p *preparation) error {
	if service := p.driver.spec.Service; service != nil && service.Kind != string(fsm.ServiceConnect) {
		return nil
	}
	return p.addPlugin(".firesteel-paths.jar", jars.Paths)
}

// addStorage lets the masters move a Spark Connect server to its user's directory, see ServerStorage.java.
func addStorage(p *preparation) error {
	if p.driver.spec.Service.Kind != string(fsm.ServiceConnect) {
		return nil
	}
	var root string
	if err := account.AsWorker(func() (err error) { root, err = p.storageRoot(); return err }); err != nil {
		return err
	}
	c := &p.command
	if !c.Wrap(jars.Storage.Class) {
		return nil
	}
	c.SetEnv(storage.Variable, root)
	if c.Delete(storage.Setting); p.cfg.StorageDir != "" {
		c.Set(storage.Setting, p.cfg.StorageDir)
	}
	c.Set("spark.executorEnv."+connectExecutorVariable, "true")
	return cmp.Or(p.customizePython(), p.offerSessionPython(), p.addSafeWrites(),
		p.addJar(storageJarFile, jars.Storage))
}

// prepareConnectExecutor gives the executors of a Spark Connect server a cache of compiled Python modules. Each
// session starts Python processes of its own.
func prepareConnectExecutor(p *preparation) error {
	if p.command.Environment[connectExecutorVariable] == "" {
		return nil
	}
	return cmp.Or(p.customizePython(), p.offerSessionPython())
}

// customizePython makes the Python processes of a JVM run siteCustomize.
func (p *preparation) customizePython() error {
	python := filepath.Join(p.dir, storagePythonDir)
	p.command.SetEnv("PYTHONPATH", strings.TrimSuffix(python+":"+p.builder().getenv("PYTHONPATH"), ":"))
	return cmp.Or(os.MkdirAll(python, 0o700), writeLeftBehindPackage(python),
		os.WriteFile(filepath.Join(python, "sitecustomize.py"), siteCustomize, 0o600))
}

// storageRoot prepares and returns the shared storage directory, else the local one, else "". Only missing
// shared storage is an error: the server reports other problems to its sessions, which can still run queries.
func (p *preparation) storageRoot() (root string, err error) {
	if err := checkStorage(p); err != nil {
		return "", err
	}
	if root = p.cfg.StorageDir; root == "" && p.cfg.LocalStorage != nil {
		if root, err = p.cfg.LocalStorage(); err != nil {
			p.log.Warn("local storage directory not created", "error", err)
			return "", nil
		}
	}
	if dir := root; dir != "" {
		if err := mountcall.Do(p.ctx, dir, storageTimeout, func() error { return storage.Prepare(dir) }); err != nil {
			p.log.Warn("storage directory not prepared", "dir", root, "error", err)
		}
	}
	return root, nil
}
