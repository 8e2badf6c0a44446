package main

import (
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"syscall"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/priority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/sparkenv"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/urfave/cli/v2"
)

// daemon records which spark-env.sh files this process has been through.
var daemon sparkenv.Daemon

// The parent death signal belongs to the first thread, and survives an exec only from there.
func init() { runtime.LockOSThread() }

// becomeDaemon applies conf/spark-env.sh to this process, as spark-class does, and returns the
// resulting environment. If neither SPARK_HOME nor SPARK_CONF_DIR is set, the conf directory is that of
// the first home. If there is a script, the program starts again from main, so callers must not have
// changed anything yet.
func becomeDaemon(homes []string) (config.Env, error) {
	shown := slices.Clone(os.Args)
	for i, arg := range shown {
		shown[i] = token.Pattern.ReplaceAllString(arg, "xxxxxxxx")
	}
	if err := daemon.Enter(firstHome(homes), shown); err != nil {
		return nil, err
	}
	runtime.UnlockOSThread()
	if err := priority.Raise(); err != nil {
		slog.Debug("process priority not raised", "error", err)
	}
	if err := serveProfiles(); err != nil {
		slog.Warn("profiles not served", "error", err)
	}
	return config.OSEnv(), nil
}

// homeSetups loads the conf directories of a worker's homes, including that of its shuffle service.
// secured reports whether the cluster has certificates, without which it has no managed users.
func homeSetups(c *cli.Context, env config.Env, homes []string, w config.Worker, secured bool,
) (map[string]config.HomeSetup, error) {
	if w.Shuffle.Enabled && w.Shuffle.Home != "" {
		homes = append(slices.Clone(homes), w.Shuffle.Home)
	}
	setups, err := config.LoadHomeSetups(c.Context, daemon.Before, env, homes)
	if err == nil && (w.Isolation.RunAs.Set() || secured && account.Privileged() && !w.Isolation.RunAs.NoIsolation) {
		passOnUmask(setups)
	}
	return setups, err
}

// passOnUmask moves a strict umask from the worker to its Spark processes. If these run as other
// accounts, they must be able to enter the directories that the worker creates for them.
func passOnUmask(setups map[string]config.HomeSetup) {
	const readable = 0o055
	mask := syscall.Umask(0o077)
	syscall.Umask(mask &^ readable)
	for dir, setup := range setups {
		if mask&readable != 0 && setup.Shell != "" {
			setup.Limits = fmt.Sprintf("umask %04o\n%s", mask, setup.Limits)
			setups[dir] = setup
		}
	}
}

// reportIgnored logs the settings that Spark's daemon would use and that have no effect here.
func reportIgnored(ignored []config.Ignored) {
	for _, setting := range ignored {
		slog.Warn("setting ignored", "name", setting.Name, "reason", setting.Reason)
	}
}

func firstHome(homes []string) string {
	if len(homes) == 0 {
		return ""
	}
	return homes[0]
}
