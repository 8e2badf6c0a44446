package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var (
	withoutArchive = regexp.MustCompile(`starting without a class data archive: .*`)
	archiveComing  = regexp.MustCompile(`will be built|a build is running`)
)

// clusterctlEnv returns the environment of a Spark client after eval "$(clusterctl env)", for a proc.Config.
// It waits until the client's class data archive is built, which all runs share.
func (b *Bench) clusterctlEnv(ctx context.Context, c *cluster.Cluster) ([]string, error) {
	env, errEnv := spark.Environment(c.Run.Dir)
	cache, errCache := spark.CacheDir()
	control, err := cluster.BuildControl(ctx, b.Dir)
	if err := errors.Join(errEnv, errCache, err); err != nil {
		return nil, err
	}
	env = slices.Concat(env, b.Release.Env(), []string{"FIRESTEEL_CLASS_DATA=true",
		"XDG_CONFIG_HOME=" + filepath.Join(c.Run.Dir, "config"), "XDG_CACHE_HOME=" + filepath.Join(cache, "client")})
	cmd := exec.CommandContext(ctx, control, "--address", c.Masters[0].RPC(), "env", "-o", "json")
	cmd.Env = slices.DeleteFunc(append(os.Environ(), env...), func(v string) bool { return !strings.Contains(v, "=") })
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("clusterctl env: %w", err)
	}
	var variables map[string]string
	if err := json.Unmarshal(out, &variables); err != nil {
		return nil, fmt.Errorf("clusterctl env: %w", err)
	}
	for name, value := range variables {
		if value != "" {
			name += "=" + value
		}
		env = append(env, name)
	}
	return env, b.awaitClientArchive(ctx, c.Run, env)
}

// awaitClientArchive starts Spark until it uses an archive. The first start causes the build. It runs an empty
// application, because a command such as --version neither requests a build nor reports a missing archive.
func (b *Bench) awaitClientArchive(ctx context.Context, run *proc.Run, env []string) error {
	script := filepath.Join(run.Dir, "empty.py")
	if err := os.WriteFile(script, nil, 0o644); err != nil {
		return err
	}
	for {
		p, err := run.Start(proc.Config{Name: "client-archive", Env: env,
			Path: filepath.Join(b.Release.Home, "bin", "spark-submit"), Args: []string{script}})
		if err != nil {
			return err
		}
		if code, err := p.Wait(ctx); err != nil || code != 0 {
			return errors.Join(fmt.Errorf("spark-submit: exit code %d:\n%s", code, p.Tail(20)), err)
		}
		notice := withoutArchive.FindString(p.Tail(50))
		if notice == "" {
			return nil
		}
		if !archiveComing.MatchString(notice) {
			return errors.New(notice)
		}
		b.Say("    waiting for the client's class data archive")
		if err := sleep(ctx, 30*time.Second); err != nil { // each start takes CPU time from the build
			return err
		}
	}
}
