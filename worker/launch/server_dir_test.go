package launch

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/workertest"
)

const serverDir = "users/ana/etl"

// prepareInServerDir returns a Connect client without a project.
func prepareInServerDir(t *testing.T, root, run, script string, change func(*preparation)) (*preparation, error) {
	f := newDrivers(t, "exit 9", func(cfg *DriversConfig) { cfg.StorageDir = root })
	spec := clientOf(t, script, "", nil)
	spec.ID, spec.RunID = run, run
	spec.UserDir, spec.ServerDir = "users/ana", serverDir
	spec.HasJobDir, spec.HasJobBase = true, true
	p := preparationOf(t, spec, f.cfg, filepath.Join(f.work, run))
	scope.Must(t, os.Mkdir(p.dir, 0o700))
	t.Cleanup(p.cleanUp) // until then, the driver holds its lock
	if change != nil {
		change(p)
	}
	return p, p.prepare()
}

// runningClient is a script whose standard output and error are read by lines.
type runningClient struct {
	t     *testing.T
	cmd   *exec.Cmd
	stdin io.Closer
	lines *bufio.Scanner
}

func startClient(t *testing.T, p *preparation) runningClient {
	line, err := p.clientCommandLine()
	scope.Must(t, err)
	cmd := exec.CommandContext(t.Context(), line.Args[0], line.Args[1:]...)
	cmd.Dir, cmd.Env = p.dir, line.Env
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	scope.Must(t, errors.Join(errIn, errOut, cmd.Start()))
	t.Cleanup(func() { _ = cmd.Wait() }) // a script may be meant to fail
	return runningClient{t: t, cmd: cmd, stdin: stdin, lines: bufio.NewScanner(stdout)}
}

func startInServerDir(t *testing.T, root, run, script string) runningClient {
	p, err := prepareInServerDir(t, root, run, script, nil)
	scope.Must(t, err)
	return startClient(t, p)
}

func (c runningClient) expect(want string) {
	c.t.Helper()
	var skipped []string
	for c.lines.Scan() {
		if strings.Contains(c.lines.Text(), want) {
			return
		}
		skipped = append(skipped, c.lines.Text())
	}
	c.t.Fatalf("want %q in:\n%s", want, strings.Join(skipped, "\n"))
}

func (c runningClient) finish(want string) {
	c.t.Helper()
	c.stdin.Close()
	c.expect(want)
	scope.Must(c.t, c.cmd.Wait())
}

// holdingScript keeps a scratch file until its input ends. Its child process writes that file too.
const holdingScript = `import os, subprocess, sys
os.makedirs("tmp", exist_ok=True)
open("tmp/scratch", "a").write("fir")
subprocess.run([sys.executable, "-c", "open('tmp/scratch', 'w').write('first')"], check=True)
print("written")
sys.stdin.read()
print("read", open("tmp/scratch").read())
`

func TestOverlappingJobsDoNotOverwriteEachOthersFiles(t *testing.T) {
	t.Parallel()
	for name, statement := range map[string]string{
		"open":   `pathlib.Path(__file__).with_name("tmp").joinpath("scratch").write_text("second")`,
		"rename": `open("other", "w").close(); os.replace("other", "tmp/scratch")`,
		"append": `open("tmp/scratch", "a").write("second")`,
		"rmtree": `shutil.rmtree("tmp")`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			first := startInServerDir(t, root, "driver-1", holdingScript)
			first.expect("written")
			second := startInServerDir(t, root, "driver-2", "import os, pathlib, shutil\n"+
				"open('tmp/own', 'w').close()\n"+statement+"\nprint('done')")
			second.expect("Waiting for another job that uses tmp/scratch")
			first.finish("read first")
			second.finish("done")
		})
	}
}

func TestWaitForAnotherJobEndsWithTheRemedy(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	first := startInServerDir(t, root, "driver-1", holdingScript)
	first.expect("written")
	p, err := prepareInServerDir(t, root, "driver-2", "try:\n open('tmp/scratch', 'w')\nexcept Exception:\n pass", nil)
	scope.Must(t, err)
	plan := filepath.Join(p.dir, storagePythonDir, claimsPlanFile)
	workertest.WriteFile(t, plan, strings.Replace(workertest.ReadFile(t, plan), ":600,", ":0,", 1), 0o600)
	startClient(t, p).expect("File in use by another job: tmp/scratch; use another file name, or give the job its own")
	first.finish("read first")
}

func TestScriptOfTheSameNameRunsButDoesNotReadTheOthersCode(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	first := startInServerDir(t, root, "driver-1",
		"import sys\nprint('sys' in open(__file__).read())\nsys.stdin.read()\nprint('done')")
	first.expect("True")
	second := startInServerDir(t, root, "driver-2", `import multiprocessing, os
if __name__ == "__main__":
    print(__file__)
    child = multiprocessing.get_context("spawn").Process(target=print)
    child.start()
    child.join()
    print("exit code", child.exitcode, "of the child")
    open(__file__)
`)
	second.expect(filepath.Join(root, serverDir, "etl.py"))
	second.expect("exit code 0 of the child")
	second.expect("is not this job's script")
	first.finish("done")
}

func TestListingOmitsTheUploadsOfOtherJobs(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	start := func(run, upload string) runningClient {
		const script = "import glob, os, sys\nsys.stdin.read()\n" +
			"print(glob.glob('*.txt'), [name for name in os.listdir() if name.endswith('.txt')])"
		p, err := prepareInServerDir(t, root, run, script, func(p *preparation) {
			workertest.WriteFile(t, filepath.Join(p.dir, upload), "", 0o644)
		})
		scope.Must(t, err)
		return startClient(t, p)
	}
	first, second := start("driver-1", "jan.txt"), start("driver-2", "feb.txt")
	first.finish("['jan.txt'] ['jan.txt']")
	second.finish("['feb.txt'] ['feb.txt']")
}

func TestScheduleStaysWithItsFilesIfTheNumberOfHostsChanges(t *testing.T) {
	t.Parallel()
	const ownDir = "users/ana/@jobs/nightly"
	for _, c := range []struct {
		severalHosts  bool
		earlier, want string
	}{
		{want: serverDir},
		{severalHosts: true, want: ownDir},
		{severalHosts: true, earlier: serverDir, want: serverDir},
		{earlier: ownDir, want: ownDir},
	} {
		local := t.TempDir()
		p, err := prepareInServerDir(t, "", "driver-1", "", func(p *preparation) {
			p.cfg.LocalStorage = func() (string, error) { return local, nil }
			spec := &p.driver.spec
			spec.Scheduled, spec.DefaultJobDir, spec.SeveralHosts = true, "nightly", c.severalHosts
			if c.earlier != "" {
				here, err := p.outputIn(jobDir{Storage: local})
				scope.Must(t, err)
				spec.EarlierOutput = fsm.JobOutput{Dir: c.earlier, LocalStorage: here.LocalStorage, Lasting: true}
			}
		})
		if want := filepath.Join(local, c.want); err != nil || p.jobDir != want {
			t.Errorf("%+v: directory = %s (%v), want %s", c, p.jobDir, err, want)
		}
	}
}
