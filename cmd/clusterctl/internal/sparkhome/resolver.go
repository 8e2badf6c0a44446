package sparkhome

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

const (
	// packageConfDir is the FIRESTEEL_CONF_DIR of the packages' services. A shell does not have it.
	packageConfDir = "/etc/firesteel"
	// resolvedPrefix precedes the path of a jar in the output of FiresteelResolver.java.
	resolvedPrefix = "firesteel-resolved "
	// shownLines is the number of the resolver's last lines in an error.
	shownLines = 30
)

// resolver is a JVM that downloads jars as spark-submit does for --packages.
type resolver struct {
	requests io.Writer
	output   *bufio.Scanner
	close    func()
}

// startResolver starts a resolver, whose Ivy cache is a new directory.
func (h *Home) startResolver(ctx context.Context, dir string) (*resolver, error) {
	env, properties, err := h.siteSettings(ctx)
	if err != nil {
		return nil, err
	}
	program := filepath.Join(dir, jars.Resolver.File)
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(program, jars.Resolver.Bytes(), 0o600)); err != nil {
		return nil, err
	}
	java, settings := "java", properties[appconf.JarsIvySettingsKey]
	if home := env["JAVA_HOME"]; home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	classPath := []string{program, filepath.Join(h.Jars.Dir, "*")}
	if more := env["SPARK_DIST_CLASSPATH"]; more != "" {
		classPath = append(classPath, more)
	}
	args := []string{"-XX:TieredStopAtLevel=1", "-cp", strings.Join(classPath, string(os.PathListSeparator))}
	// Sites put their proxy and trust store there. Agents and heap sizes are meant for drivers.
	for _, option := range driverspec.SplitCommand(env["SPARK_SUBMIT_OPTS"] + " " +
		properties[appconf.DriverDefaultJavaOptionsKey] + " " + properties[appconf.DriverExtraJavaOptionsKey]) {
		if strings.HasPrefix(option, "-D") {
			args = append(args, option)
		}
	}
	if settings == "" { // Spark fails if ~/.m2 has an artifact's POM without its jar
		args = append(args, "-Duser.home="+dir)
	}
	cmd := exec.CommandContext(ctx, java, append(args, jars.Resolver.Class, dir, settings)...)
	// Repository URLs can contain passwords, which a command line would show.
	cmd.Env = append(sparkenv.List(env), "RESOLVER_REPOSITORIES="+properties[appconf.JarsRepositoriesKey])
	requests, errIn := cmd.StdinPipe()
	output, errOut := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
		return nil, fmt.Errorf("cannot start Java for the download: %w; set JAVA_HOME, or use --from", err)
	}
	return &resolver{requests: requests, output: bufio.NewScanner(output), close: func() {
		_ = cmd.Process.Kill() // it may have exited
		_ = cmd.Wait()
	}}, nil
}

// siteSettings returns the environment after spark-env.sh, and the Spark defaults of this host.
func (h *Home) siteSettings(ctx context.Context) (config.Env, map[string]string, error) {
	env := config.OSEnv()
	env["SPARK_HOME"] = h.Dir
	if os.PathSeparator == '/' { // Windows has no bash
		loaded, err := sparkenv.Load(ctx, env, h.Dir)
		if err != nil {
			return nil, nil, err
		}
		env = loaded.Env
	}
	properties := map[string]string{}
	for _, dir := range []string{cmp.Or(env["SPARK_CONF_DIR"], filepath.Join(h.Dir, "conf")),
		cmp.Or(env[sparkenv.OwnDirVariable], packageConfDir)} {
		read, err := config.ReadPropertiesFile(filepath.Join(dir, "spark-defaults.conf"))
		if errors.Is(err, fs.ErrPermission) {
			h.Progress("Ignoring the repository settings of %s: permission denied", dir)
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, nil, err
		}
		maps.Copy(properties, read)
	}
	return env, properties, nil
}

// resolve downloads a jar and returns its path.
func (r *resolver) resolve(j libraries.Jar) (string, error) {
	fmt.Fprintln(r.requests, j.Coordinates()) // if the JVM has exited, its output has the reason
	var log []string
	for r.output.Scan() {
		line := strings.TrimSpace(r.output.Text())
		if path, ok := strings.CutPrefix(line, resolvedPrefix); ok {
			return path, nil
		}
		if line != "" && !strings.HasPrefix(line, "at ") {
			log = append(log, redact.URLs(line))
		}
	}
	return "", fmt.Errorf("cannot download %s: set DEFAULT_ARTIFACT_REPOSITORY to a mirror of Maven Central, "+
		"check spark.jars.repositories, spark.jars.ivySettings and the proxy in spark-defaults.conf, or use --from. "+
		"Ivy's output ends with:\n  %s", j.Coordinates(),
		strings.Join(log[max(0, len(log)-shownLines):], "\n  "))
}
