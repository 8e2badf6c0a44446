package project

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// randomRepository is a repository in $TOP whose project is in $TOP/teams/shop.
type randomRepository struct {
	*fixture
	*rand.Rand
	dirs, files []string // relative to the project
}

func (r *randomRepository) pick(words string) string {
	all := strings.Fields(words)
	return all[r.IntN(len(all))]
}

func newRandomRepository(t *testing.T, seed uint64) *randomRepository {
	r := &randomRepository{fixture: newFixture(t), Rand: rand.New(rand.NewPCG(seed, 0)), dirs: []string{"."}}
	r.root = write(t, filepath.Join(r.top, "teams/shop"), empty("job.py"))
	for range 5 {
		dir := path.Join(r.dirs[r.IntN(len(r.dirs))], r.pick("conf data out ü[1] .dlt"))
		must(t, os.MkdirAll(filepath.Join(r.root, dir), 0o700))
		r.dirs = append(r.dirs, dir)
	}
	for range 10 {
		name := path.Join(r.dirs[r.IntN(len(r.dirs))], r.pick("a.py b.csv rates.csv key.pem key.pem .env .settings"))
		write(t, r.root, tree{name: name})
		r.files = append(r.files, name)
	}
	for i := range 3 {
		targets := slices.Concat(r.dirs, r.files, []string{"..", "missing"})
		link := filepath.Join(r.root, r.dirs[r.IntN(len(r.dirs))], fmt.Sprint("link", i))
		must(t, os.Symlink(filepath.Join(r.root, targets[r.IntN(len(targets))]), link))
	}
	const anywhere = "*.pem *.csv !rates.csv out/ **/conf/*.pem **/data/** link1 "
	for _, place := range [][2]string{
		{"../..", "/key.pem teams/shop/key.pem /*/sh[!x]p/data/ teams/**/b.csv !teams/*/key.pem other/shop/a.py"},
		{"..", "shop/conf /*/*.py /conf"}, {".", "/key.pem !*.pem conf/*"}, {r.dirs[1], "/a.py !key.pem"},
	} {
		for range r.IntN(4) {
			r.addRule(place[0], r.pick(anywhere+place[1]))
		}
	}
	return r
}

func (r *randomRepository) addRule(dir, rule string) {
	write(r.t, filepath.Join(r.root, dir), tree{gitignoreFile: readText(r.root, dir, gitignoreFile) + rule + "\n"})
}

// ignoredByGit returns the project's files and links that Git would not add.
func (r *randomRepository) ignoredByGit() []string {
	return strings.Split(r.run("git", "ls-files", "-z", "--others", "--ignored", "--exclude-standard"), "\x00")
}

// visible returns what a program finds below a directory, as find -L does. It does not enter a reported path.
func (r *randomRepository) visible(dir string, isReported func(name string) bool) (names []string) {
	entries, err := os.ReadDir(filepath.Join(r.root, dir))
	must(r.t, err)
	for _, entry := range entries {
		switch name := path.Join(dir, entry.Name()); {
		case entry.Name() == gitignoreFile, isReported(name):
		case isDir(filepath.Join(r.root, name)):
			names = append(names, r.visible(name, isReported)...)
		default:
			names = append(names, name)
		}
	}
	return names
}

// Git judges each repository as it is generated. Each situation must then withhold the same files.
func TestEveryFileIsSentOrReportedAndIgnoredFilesStay(t *testing.T) {
	situations := map[string]func(r *randomRepository){
		"repository": func(*randomRepository) {},
		"hook": func(r *randomRepository) {
			r.t.Setenv("GIT_DIR", filepath.Join(r.top, ".git"))
			r.t.Setenv("GIT_INDEX_FILE", ".git/index")
			r.t.Setenv("GIT_LITERAL_PATHSPECS", "1")
		},
		"copy without .git": func(r *randomRepository) { must(r.t, os.RemoveAll(filepath.Join(r.top, ".git"))) },
		"ignored directory": func(r *randomRepository) {
			r.addRule("../..", r.pick("teams/ /teams/shop teams/*"))
		},
		"ignored by a wildcard": func(r *randomRepository) {
			rules := filepath.Join(r.top, gitignoreFile)
			write(r.t, r.top, tree{gitignoreFile: r.pick("* /* teams/**") + "\n" + readText(rules)})
		},
	}
	for situation, enter := range situations {
		for seed := range uint64(12) {
			t.Run(fmt.Sprint(situation, " ", seed), func(t *testing.T) {
				r := newRandomRepository(t, seed)
				r.run("git", "init", r.top)
				ignored := r.ignoredByGit()
				enter(r)
				r.checkFiles(ignored)
			})
		}
	}
}

func (r *randomRepository) checkFiles(ignored []string) {
	list := r.list()
	sent := map[string]bool{}
	for _, f := range list.files {
		sent[f.name] = true
		if slices.Contains(ignored, below(r.root, f.path)) || slices.Contains(ignored, f.name) {
			r.t.Errorf("%s is sent as %s, although Git ignores it", f.path, f.name)
		}
	}
	for _, withheld := range list.withheld {
		for _, name := range r.files {
			if below(withheld, filepath.Join(r.root, name)) != "" && !slices.Contains(ignored, name) {
				r.t.Errorf("%s is withheld, although Git does not ignore it", name)
			}
		}
	}
	list.reportLeftBehind()
	words := strings.FieldsFunc(strings.ReplaceAll(strings.Join(r.messages, " "), "teams/shop/", ""),
		func(c rune) bool { return strings.ContainsRune(" ,;", c) })
	isReported := func(name string) bool {
		own := filepath.Join(absolute(r.root, path.Dir(name)), path.Base(name))
		isInLongList := slices.Contains(words, "more") && slices.Contains(list.loops, filepath.Join(r.root, name))
		return slices.Contains(words, name) || slices.Contains(words, below(r.root, own)) || isInLongList
	}
	for _, name := range r.visible(".", isReported) {
		if !sent[name] {
			r.t.Errorf("%s is neither sent nor reported in %q", name, r.messages)
		}
	}
}

func TestHiddenFilesAreReportedUnlessToolsOwnThem(t *testing.T) {
	f := newFixture(t, empty(`.dlt/config.toml .env.production src/.env src/.rates .github/ci.yml .venv/pyvenv.cfg
		.python-version src/.DS_Store src/.gitkeep out/.part-0.crc .pytest_cache/a`))
	f.list().reportLeftBehind()
	f.wantMessages(".env.production, src/.env are not sent", "hidden: .dlt, src/.rates;")
}

func TestLinksInsideLinkedDirectories(t *testing.T) {
	f := newFixture(t, empty("v1/a.csv v2/b.csv"))
	f.link(map[string]string{"current": "v2", "v2/a.csv": "../v1/a.csv", "v2/old": "../v1", "v1/new": "../v2"})
	files := f.list()
	equal(t, "files", names(files, "current"), "a.csv b.csv old/a.csv")
	files.reportLeftBehind()
	f.wantMessages("form a loop: current/old/new, v1/new/old, v2/old/new\n")
}

func TestExcludeFilesOfARepositoryApplyInAnIgnoredDirectory(t *testing.T) {
	f := newFixture(t, empty("a.py a.key a.pem"), tree{"../rules": "*.pem"})
	f.run("git", "init", "..")
	f.run("git", "config", "core.excludesFile", f.at("../rules"))
	f.write(tree{"../.git/info/exclude": "shop\n/shop/*.key"})
	equal(t, "files", names(f.list(), "."), "a.py")
}

func TestRulesOfAParentAreNotSkippedWithoutGit(t *testing.T) {
	f := newFixture(t, tree{"../.gitignore": "*.pem"}, empty("key.pem"))
	t.Setenv("PATH", t.TempDir())
	wantError(t, f.newFileList(f.root).addTree(t.Context()), "requires Git")
}

func TestHookKeepsItsIndexWhenALibraryIsCloned(t *testing.T) {
	f := newFixture(t, tree{"../lib/a.py": ""})
	f.commit("../lib")
	lib := f.library("../lib")
	t.Setenv("GIT_INDEX_FILE", f.at("index"))
	_, err := f.copyLibrary(t.Context(), lib, f.at("../lib"))
	must(t, err)
	equal(t, "the hook's index is written", exists(f.at("index")), false)
}

// Python shows where __file__ is, and from where it imports.
func TestLinkedScriptKeepsItsDirectory(t *testing.T) {
	useIndex(t)
	f := newFixture(t, empty("regions/eu/settings.toml"), tree{"common/run.py": "import os, sys\n" +
		"print(os.path.relpath(os.path.dirname(__file__)), os.path.relpath(sys.path[0]))"})
	f.link(map[string]string{"regions/eu/run.py": "../../common/run.py", "current": "common",
		"../run.py": "shop/common/run.py"})
	t.Chdir(f.root)
	for script, warning := range map[string]string{"common/run.py": "", "current/run.py": "current/run.py is a copy",
		"regions/eu/run.py": "regions/eu/run.py is a copy"} {
		out, err := exec.Command(testtool.Path(t, "python3"), script).Output()
		must(t, err)
		f.Script = script
		packed, err := Pack(t.Context(), f.Options)
		must(t, err)
		first, _, _ := strings.Cut(packed.Properties[driverspec.ProjectPathKey], ":")
		equal(t, "directories of "+script, packed.Properties[driverspec.ProjectScriptDirKey]+" "+first+"\n",
			strings.Replace(string(out), "..", "common", 1))
		f.forgetSiteIndexes()
		f.wantMessages(warning)
	}
	for _, c := range []struct{ script, source, wantError string }{
		{"../run.py", "print(__file__)", "run.py is outside of the project"},
		{"../run.py", "print(1)", "<nil>"},
		{"regions/eu/run.py", "print(Path(__file__).resolve())", "resolving __file__ would not lead"},
		{"common/run.py", "print(Path(__file__).resolve())", "<nil>"},
	} {
		f.write(tree{"common/run.py": c.source})
		f.Script = c.script
		if _, err := Pack(t.Context(), f.Options); !strings.Contains(fmt.Sprint(err), c.wantError) {
			t.Errorf("%s with %s: error = %v, want %s", c.script, c.source, err, c.wantError)
		}
	}
}
