package launch

import (
	"cmp"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// fetchHome returns the driver's Spark home for fetching its jar. Java, class path and environment are
// those of a command without the submitter's options and variables.
func (p *preparation) fetchHome() (fetch.Home, error) {
	d := p.driver
	runAs := p.runAs
	cfg := d.cfg.commandConfig("", "", runAs).throughLink(p.home.Dir, d.spec.SparkHome)
	cfg.TLSPasswords = nil
	line, err := JVM{SparkHome: d.spec.SparkHome, MemoryMiB: fetch.HadoopHeapMiB}.CommandLine(cfg)
	if err != nil {
		return fetch.Home{}, err
	}
	java := line.Args[:line.Main]
	at := slices.Index(java, "-cp")
	limits := launchRequest{name: d.spec.RunID + "-fetch", heapMiB: max(d.spec.MemoryMiB, fetch.HadoopHeapMiB)}
	return fetch.Home{
		Dir: d.spec.SparkHome, Env: config.EnvOf(line.Env), WorkDir: d.cfg.WorkDir,
		Java:      slices.Concat(java[:at], java[at+2:], d.spec.ModuleOptions),
		ClassPath: filepath.SplitList(java[at+1]),
		Start: func(cmd *exec.Cmd, private bool) (func() string, error) {
			line.Args = cmd.Args
			cmd.Path, cmd.Args = line.Exec()
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: fetchCredential(runAs, private)}
			var outOfMemory string
			p, err := d.cfg.helperStart(limits, func(reason string) { outOfMemory = reason })(cmd)
			if err != nil {
				return nil, err
			}
			d.log.Info("fetching with Hadoop", "pid", p.PID(), "spark_home", d.spec.SparkHome)
			return func() string {
				if err := p.Terminate(0); err != nil {
					d.log.Warn("Hadoop JVM not cleaned up", "error", err)
				}
				return cmp.Or(outOfMemory, fmt.Sprintf("exit code %d", p.ExitCode()))
			}, nil
		},
	}, nil
}

// unusedGroup is a group ID that grants no access on common distributions.
const unusedGroup = 65533

// fetchCredential returns the account's credential. A private process gets another primary group, because
// the kernel lets an account trace, and read the memory of, only processes with the same user and group.
func fetchCredential(runAs *account.Account, private bool) *syscall.Credential {
	c := runAs.Credential()
	if c == nil || !private {
		return c
	}
	c.Groups = append(slices.Clip(c.Groups), c.Gid)
	for c.Gid = unusedGroup; slices.Contains(c.Groups, c.Gid); {
		c.Gid--
	}
	return c
}
