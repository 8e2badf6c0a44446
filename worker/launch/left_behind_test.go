package launch

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// partlySent adds ignored input, the output of an earlier run on the laptop, and the files of tools to a project.
const partlySent = `mkdir -p data raw/2026 days build out/d=1 reports/2026-01-04 scratch .venv __pycache__ ../outside
printf '%s\n' 'data/*.csv' days/2.csv raw/ build/ out/ reports/ scratch/ state.txt >.gitignore
echo 2 >data/a.csv; echo 3 >data/b.csv; echo 7 >data/c.json; echo 1 >days/1.csv; echo 4 >days/2.csv
echo 5 >raw/2026/a.csv; echo 6 >build/table.csv; echo 8 >.rates; echo 9 >../outside/a.csv; ln -sfn ../outside linked
echo 1 >out/d=1/part-0-old.csv; touch out/_SUCCESS; echo 1 >reports/2026-01-04/sales.csv; echo 1 >scratch/old.txt
echo 1 >state.txt; touch .venv/pyvenv.cfg __pycache__/old.pyc`

// newPartlySent returns a laptop with such a project, and its archives.
func newPartlySent(t *testing.T) (*oracleLaptop, packedProject) {
	l := newLaptopTools(t).newLaptop(t, "")
	l.sh("cd sent\n" + partlySent)
	return l, l.pack()
}

// jobCommand prepares a driver in a fresh or a lasting directory, and returns a command with its environment.
func (c *scriptCluster) jobCommand(run int, packed packedProject, args ...string) *exec.Cmd {
	p, err := c.prepare(run, packed)
	scope.Must(c.t, err)
	c.t.Cleanup(p.cleanUp)
	spec := p.driver.spec
	spec.Command = messages.Command(p.command)
	line, err := DriverCommandLine(spec, p.userJar, p.commandConfig())
	scope.Must(c.t, err)
	cmd := exec.CommandContext(c.t.Context(), args[0], args[1:]...)
	cmd.Dir = p.dir
	cmd.Env = line.Env
	return cmd
}

const leftBehindHeader = `import glob, os, pickle, shutil, sys
from pathlib import Path
def total(paths): return sum(int(Path(path).read_text()) for path in paths)
def write(path): os.makedirs(os.path.dirname(path) or ".", exist_ok=True); Path(path).write_text("10")
def tolerant(path):
    try: return total([path])
    except OSError: return 0
`

// needLeftBehind has scripts that would print less than on the laptop, and the name that their error must have.
var needLeftBehind = []struct{ code, name string }{
	{`print(total(glob.glob("data/[a]*.csv")))`, "data/a.csv"},
	{`print(total(glob.glob("days/*.csv")))`, "days/2.csv"},
	{`print(total(glob.glob("raw/**/*.csv", recursive=True)))`, "raw/2026/a.csv"},
	{`print(total(glob.glob("raw/*/a.csv")))`, "raw/2026/a.csv"},
	{`write("raw/clean/all.csv"); print(total(Path("raw").glob("2*/*.csv")))`, "raw/2026/a.csv"},
	{`print(total(Path("raw").rglob("*.csv"))); write("raw/total.csv")`, "raw/2026/a.csv"},
	{`print(total(f"{d}/{n}" for d, _, names in os.walk("raw") for n in names))`, "raw/2026/a.csv"},
	{`print(sum(tolerant("build/" + name) for name in os.listdir("build")))`, "build/table.csv"},
	{`print(sum(tolerant(entry) for entry in os.scandir(os.path.abspath("days"))))`, "days/2.csv"},
	{`write("data/sum.csv"); print(total(sorted(glob.glob("data/*.csv"))))`, "data/a.csv"},
	{`os.chdir("data"); print(os.path.exists("b.csv"))`, "data/b.csv"},
	{`print(Path("raw").is_dir())`, "raw"},
	{`print(tolerant(".rates")); sys.exit(0)`, ".rates"},
	{`print(total(glob.glob("linked/*")))`, "linked/a.csv"},
	{`shutil.copytree("days", "copy")`, "days/2.csv"},
	{`import subprocess; subprocess.run(["cat", *glob.glob("build/*")], check=True)`, "build/table.csv"},
	{`import multiprocessing as m; print(m.get_context("fork").Pool(1).map(tolerant, ["data/b.csv"]))`, "data/b.csv"},
}

// indifferentToLeftBehind has scripts that must print the same as on the laptop.
var indifferentToLeftBehind = []string{
	`print(total(glob.glob("data/*.json")), len(glob.glob("data/*")), os.path.exists("data/z.csv"))`,
	`print(total(p for p in Path("data").iterdir() if p.is_file() and p.suffix == ".json"))`,
	`print(sorted((e.name, e.is_dir(), e.stat().st_size) for e in os.scandir("data")), sorted(os.listdir(b"data")))`,
	`print([os.path.getsize(p) for p in glob.glob("raw/*/*")], [n for n in os.listdir() if n.endswith(".toml")])`,
	`print(total(Path().rglob("c.json")))`,
	`os.path.exists(".env"); os.path.exists(".venv/pyvenv.cfg"); os.path.exists("__pycache__/old.pyc"); print(1)`,
	`tolerant("state.txt"); write("state.txt"); print(total(["state.txt"]))`,
	`os.path.exists("state.txt") and os.remove("state.txt"); write("new"); os.replace("new", "state.txt"); print(1)`,
	`open("scratch/new.txt", "w").close(); os.mkdir("raw/2026/more"); print(sorted(os.listdir("scratch")))`,
	`shutil.rmtree("scratch"); write("scratch/new.txt"); print(total(glob.glob("scratch/*")))`,
	`[os.remove(p) for p in glob.glob("scratch/*")]; write("scratch/new.txt"); print(os.listdir("scratch"))`,
	`[shutil.rmtree(p) for p in glob.glob("raw/*")]; write("raw/new.txt"); print(os.listdir("raw"))`,
	`os.path.isdir("scratch") or os.mkdir("scratch"); write("scratch/a"); shutil.rmtree("scratch"); print(1)`,
	`os.path.exists("reports") and shutil.rmtree("reports"); write("reports/2026-01-05/sales.csv")
print(total(glob.glob("reports/*/*.csv")))`,
	`os.path.exists("out") and shutil.rmtree("out"); write("out/part-0-new.csv"); write("out/_SUCCESS")
print(sorted(os.listdir("out")))`,
	`os.path.exists("raw") or Path("raw/2026").mkdir(parents=True) or Path("raw/2026/a.csv").write_text("5")
print(total(glob.glob("raw/*/*")))`,
	`print(Path("raw").resolve().name, Path("data/a.csv").resolve().name)`,
	`def check_parent_directory(): return Path("scratch").is_dir()  # as in pandas
print(check_parent_directory()); write("scratch/new.txt")`,
	`import multiprocessing as m
def renew(path): os.path.exists(path) and os.remove(path); write(path)
m.get_context("fork").Pool(1).map(renew, ["state.txt"]); print(total(["state.txt"]))`,
	`write("staging/raw/a"); shutil.rmtree("staging"); print(1)`,
	`print(pickle.loads(pickle.dumps(os.stat)) is os.stat, shutil.rmtree.avoids_symlink_attacks)`,
}

func TestJobFailsOnlyIfItNeedsAFileThatWasLeftBehind(t *testing.T) {
	t.Parallel()
	l, packed := newPartlySent(t)
	cache, err := spark.CacheDir()
	scope.Must(t, err)
	for _, version := range []string{"3.9", "3.13", "3.15"} { // pathlib and glob differ between them
		t.Run(version, func(t *testing.T) {
			python := testtool.File(t, filepath.Join(cache, "pythons-1", version, "bin", "python3"))
			onCluster := func(code string) (string, error) {
				c := newScriptCluster(t, situation{jobDir: driverspec.FreshJobDir})
				out, err := c.jobCommand(1, packed, python, "-c", leftBehindHeader+code).CombinedOutput()
				return string(out), err
			}
			for _, c := range needLeftBehind {
				out, err := onCluster(c.code)
				if err == nil || !strings.Contains(out, "File not sent with the project: "+c.name+" is hidden") {
					t.Errorf("%s: error = %v, want a failure that names %s; output:\n%s", c.code, err, c.name, out)
				}
			}
			for _, code := range indifferentToLeftBehind {
				l.sh("rm -r local; cp -a sent local")
				onLaptop := exec.CommandContext(t.Context(), python, "-c", leftBehindHeader+code)
				onLaptop.Dir = l.dir + "/local"
				want, err := onLaptop.Output()
				scope.Must(t, err)
				if out, err := onCluster(code); err != nil || out != string(want) {
					t.Errorf("%s: error = %v, output = %s, want %s", code, err, out, want)
				}
			}
		})
	}
}

func TestLastingDirectoryHasItsOwnVersionOfAFileThatWasLeftBehind(t *testing.T) {
	t.Parallel()
	_, packed := newPartlySent(t)
	c := newScriptCluster(t, situation{jobDir: "sales"})
	for run, code := range []string{
		`write("state.txt"); write("reports/2026-01-05/sales.csv"); print(20)`,
		`print(total(["state.txt", *glob.glob("reports/*/*.csv")]))`,
	} {
		out, err := c.jobCommand(run+1, packed, "python3", "-c", leftBehindHeader+code).CombinedOutput()
		if err != nil || string(out) != "20\n" {
			t.Errorf("%s: error = %v, output = %s, want 20", code, err, out)
		}
	}
}

func TestExecutorWithItsOwnCopyFailsForAFileThatWasLeftBehind(t *testing.T) {
	t.Parallel()
	l, packed := newPartlySent(t)
	for _, archive := range []string{packed.Archive, packed.Attributes} {
		path, name, _ := strings.Cut(archive, "#")
		l.sh("mkdir -p executor/" + name + "; tar -xf " + path + " -C executor/" + name)
	}
	scope.Must(t, writeLeftBehindPackage(l.dir+"/executor"))
	cmd := exec.CommandContext(t.Context(), "python3", "-c", "import firesteel_left_behind\n"+leftBehindHeader+
		`print(total(Path(os.environ["FIRESTEEL_PROJECT"]).glob("days/*.csv")))`)
	cmd.Dir = l.dir + "/executor"
	cmd.Env = append(l.env, projectVariable+"="+filepath.Join(cmd.Dir, packed.Properties[appconf.PythonProjectKey]))
	out, err := cmd.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "File not sent with the project: days/2.csv") {
		t.Errorf("error = %v, want a failure that names days/2.csv; output:\n%s", err, out)
	}
}
