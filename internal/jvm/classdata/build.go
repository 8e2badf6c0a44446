package classdata

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/units"
)

const (
	// buildTimeout is long because a build yields the CPU to executors.
	buildTimeout = 2 * time.Hour
	// minFreeBytes is the disk space without which no build starts.
	minFreeBytes = 2 << 30
)

var trainingSum = sync.OnceValue(func() [sha256.Size]byte { return sha256.Sum256(jars.Training.Bytes()) })

// builder builds one entry.
type builder struct {
	target
	run Runner
	dir string // private to this account
}

// build builds the entry of a target, unless another worker has done so.
func (c *Cache) build(ctx context.Context, t target) error {
	unlock, err := c.store.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := c.store.open(t); err == nil {
		return nil
	}
	b := builder{target: t, run: c.cfg.Run, dir: filepath.Join(c.store.dir, buildDir)}
	defer os.RemoveAll(b.dir) // the next build removes what remains
	if err := errors.Join(os.RemoveAll(b.dir), c.store.removeReplaced(t)); err != nil {
		return err
	}
	if space, err := diskspace.Of(c.store.dir); err == nil && space.Free < minFreeBytes {
		return fmt.Errorf("insufficient disk space: %s has %s free, and a build requires %s", c.store.dir,
			units.Bytes(space.Free), units.Bytes(int64(minFreeBytes)))
	}
	entry := filepath.Join(b.dir, "entry")
	if err := os.MkdirAll(entry, 0o700); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, buildTimeout, errors.New("the build timed out"))
	defer cancel()
	if err := b.writeEntry(ctx, entry, c.store.classList(t)); err != nil {
		return err
	}
	if err := c.store.add(t, entry); err != nil {
		return err
	}
	_, err = c.store.open(t) // a disk that corrupts every archive must not cause continuous builds
	return err
}

// writeEntry writes the files of an entry. trained is the class list of the other heap layout, or "".
func (b *builder) writeEntry(ctx context.Context, entry, trained string) error {
	files, err := expand(b.home.Jars)
	if err != nil {
		return err
	}
	var more strings.Builder
	index, err := indexJars(files, func(file string) {
		if class, ok := untrainedClass(file); ok {
			more.WriteString(class + "\n")
		}
	})
	if err != nil {
		return err
	}
	if trained == "" {
		if trained, err = b.train(ctx); err != nil {
			return fmt.Errorf("training run: %w", err)
		}
	}
	list, archive := filepath.Join(entry, listFile), filepath.Join(entry, archiveFile)
	if err := errors.Join(os.WriteFile(filepath.Join(entry, namesFile), index, 0o644),
		os.WriteFile(list, []byte(mergeClassLists(trained, more.String())), 0o644)); err != nil {
		return err
	}
	pointers := "-XX:+UseCompressedOops"
	if b.largeHeap {
		pointers = "-XX:-UseCompressedOops"
	}
	if err := b.java(ctx, "-Xshare:dump", "-Xmx1g", "-XX:+UseG1GC", pointers, "-XX:SharedClassListFile="+list,
		"-XX:SharedArchiveFile="+archive, "-cp", strings.Join(b.home.Jars, ":")); err != nil {
		return fmt.Errorf("java -Xshare:dump: %w", err)
	}
	return nil
}

// train runs the training application with one executor, and returns the classes that both JVMs loaded.
// Its ports are on loopback, and require a secret that no other account can read.
func (b *builder) train(ctx context.Context) (string, error) {
	const quick = "-XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:DumpLoadedClassList=loaded.lst -Djava.io.tmpdir=."
	settings := strings.Join([]string{
		"spark.master local-cluster[1,1,1024]", "spark.executor.memory 512m",
		"spark.executor.extraJavaOptions " + quick,
		"spark.authenticate true", "spark.authenticate.secret " + rand.Text(), "spark.network.crypto.enabled true",
		"spark.ui.port 0", "spark.ui.killEnabled false", "spark.master.ui.decommission.allow.mode DENY",
		"spark.sql.shuffle.partitions 2", "spark.network.timeout 1h", "spark.sql.broadcastTimeout 3600",
		"spark.worker.timeout 3600",
	}, "\n")
	// Spark's in-process Worker writes below SPARK_HOME, so that is the build directory.
	if err := errors.Join(os.WriteFile(filepath.Join(b.dir, "training.conf"), []byte(settings), 0o600),
		os.WriteFile(filepath.Join(b.dir, "training.jar"), jars.Training.Bytes(), 0o600),
		os.Symlink(filepath.Join(b.home.Dir, "jars"), filepath.Join(b.dir, "jars"))); err != nil {
		return "", err
	}
	classPath := strings.Trim(strings.Join(b.home.Jars, ":")+":"+b.home.Env["SPARK_DIST_CLASSPATH"], ":")
	if err := b.java(ctx, slices.Concat(strings.Fields(quick), b.home.ModuleOptions, []string{
		"-Xmx768m", "-Djava.io.tmpdir=" + b.dir, "-Duser.home=" + b.dir, "-cp", classPath,
		"org.apache.spark.deploy.SparkSubmit", "--properties-file", "training.conf", "--class", jars.Training.Class,
		"training.jar", filepath.Join(b.dir, "output"),
	})...); err != nil {
		return "", err
	}
	dir := os.DirFS(b.dir)
	executors, _ := fs.Glob(dir, "work/*/*/loaded.lst") // the pattern is valid
	var lists []string
	for _, file := range append([]string{"loaded.lst"}, executors...) {
		list, err := fs.ReadFile(dir, file)
		if err != nil {
			return "", err
		}
		lists = append(lists, string(list))
	}
	return mergeClassLists(lists...), nil
}

// java runs a JVM in the build directory, without the site's Spark settings and JVM options.
func (b *builder) java(ctx context.Context, args ...string) error {
	env := []string{"JAVA_HOME=" + b.jdk.Home, "HOME=" + b.dir, "SPARK_HOME=" + b.dir, "SPARK_LOCAL_DIRS=" + b.dir,
		"SPARK_SCALA_VERSION=" + b.home.Scala, "SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_HOSTNAME=127.0.0.1"}
	for _, name := range []string{"PATH", "LANG", "LC_ALL", "LD_LIBRARY_PATH", "SPARK_DIST_CLASSPATH"} {
		if value := b.home.Env[name]; value != "" {
			env = append(env, name+"="+value)
		}
	}
	cmd := &exec.Cmd{Path: b.jdk.Java(), Args: append([]string{b.jdk.Java()}, args...), Env: env, Dir: b.dir}
	return b.run(ctx, cmd)
}
