package project

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

var suggestedLine = regexp.MustCompile(`(?m)^(in|ex)clude = .*`)

// suggestions returns the lines for include and exclude that the project's error has.
func (f *fixture) suggestions() (include, exclude string) {
	f.t.Helper()
	err := f.checkDecided(f.list())
	if err == nil {
		f.t.Fatal("error = nil, want undecided data files")
	}
	lines := suggestedLine.FindAllString(output.ErrorText(err), -1)
	if len(lines) != 2 {
		f.t.Fatalf("error = %v, want two lines to choose from", err)
	}
	return lines[0], lines[1]
}

func TestEitherSuggestedLineDecidesAllFiles(t *testing.T) {
	for _, c := range []struct{ rules, tracked, data, patterns string }{
		{rules: "/rejects.csv", tracked: "tests/rejects.csv", data: "rejects.csv", patterns: `"/rejects.csv"`},
		{rules: "data/raw/", data: "data/raw/sales_2026-10.csv data/raw/sales_2026-11.csv", patterns: `"/data/raw/"`},
		{rules: "*.csv", data: "in/sales_2026-10.csv in/sales_2026-11.csv", patterns: `"/in/sales_*.csv"`},
		{rules: "*.csv", data: "in/a.csv in/b.csv in/c.csv in/d.csv", patterns: `"/in/*.csv"`},
		{rules: "day_2.csv", tracked: "day_1.csv", data: "day_2.csv", patterns: `"/day_2.csv"`},
		{rules: "*.orc", data: "t/day=1/part-0.orc t/day=2/part-0.orc", patterns: `"/t/day=*/part-*.orc"`},
		{rules: "local_*\n*.sqlite3", data: "db.sqlite3 local_settings.py",
			patterns: `"/db.sqlite3", "/local_settings.py"`},
		{rules: "*.csv", data: `a"[b]{c,d}*\e'ü.csv`, patterns: `"/a\"\\[b\\]{c,d}\\*\\\\e'ü.csv"`},
		{data: ".rates.csv .state/last_id.txt", patterns: `"/.rates.csv", "/.state/"`},
	} {
		f := newFixture(t, tree{gitignoreFile: c.rules}, empty(c.tracked), empty(c.data))
		include, exclude := f.suggestions()
		equal(t, "line for "+c.data, include, "include = ["+c.patterns+"]  # send them with the job")
		for line, want := range map[string]string{include: c.tracked + " " + c.data, exclude: c.tracked} {
			f.write(table(line))
			files := f.list()
			must(t, f.checkDecided(files))
			equal(t, "files with "+line, names(files, "."), names(listOf(t, want+" "+pyprojectFile), "."))
			files.reportLeftBehind()
			f.wantMessages()
		}
	}
}

// listOf returns a list of regular files with the names in a list that is separated by spaces.
func listOf(t *testing.T, list string) *fileList {
	info, err := os.Stat(os.Args[0])
	must(t, err)
	l := &fileList{}
	for name := range strings.FieldsSeq(list) {
		l.files = append(l.files, file{name: name, info: info})
	}
	return l
}

func TestSuggestedLinesCoverWhatTheListAbridges(t *testing.T) {
	f := newFixture(t, tree{gitignoreFile: "*.csv"})
	for letter := 'a'; letter <= 'z'; letter++ {
		f.write(empty(fmt.Sprintf("%c/rates.csv", letter)))
	}
	wantError(t, f.checkDecided(f.list()), "l/rates.csv and 14 more\nCreate "+f.at(pyprojectFile))
	include, _ := f.suggestions()
	f.write(table(include))
	equal(t, "sent files", strings.Count(names(f.list(), "."), "rates.csv"), 26)
}

func TestSuggestedLinesKeepEarlierDecisions(t *testing.T) {
	f := newFixture(t, tree{gitignoreFile: "data/"}, empty("data/lookup.csv data/big_1.csv data/big_2.csv data/raw/a"),
		table("include = ['lookup.csv']\nexclude = ['*_1.csv']"))
	wantError(t, f.checkDecided(f.list()), "data/big_2.csv, data/raw/\nPut one of these lines under [tool.firesteel]")
	include, exclude := f.suggestions()
	f.write(table(include + "\nexclude = ['*_1.csv']"))
	equal(t, "included files", names(f.list(), "data"), "big_2.csv lookup.csv raw/a")
	f.write(table(exclude + "\ninclude = ['lookup.csv']"))
	equal(t, "remaining files", names(f.list(), "data"), "lookup.csv")
	must(t, f.checkDecided(f.list()))
}

func TestLinkToUnsentDataNeedsADecision(t *testing.T) {
	f := newFixture(t, tree{"../mnt/a.csv": "305"}, empty("../mnt/.env ../README.md .env"))
	f.link(map[string]string{"data": "../mnt", "broken": "missing", "README.md": "../README.md", "settings": ".env",
		"../mnt/again": "."})
	include, exclude := f.suggestions()
	equal(t, "line", exclude, `exclude = ["/data/"]  # or run the job without them`)
	f.write(table(exclude))
	must(t, f.checkDecided(f.list()))
	f.write(table(include))
	files := f.list()
	must(t, f.checkDecided(files))
	_, archive, err := files.write(f.To)
	must(t, err)
	equal(t, "files", names(files, "data"), "a.csv")
	equal(t, "content", unpack(t, archive)["data/a.csv"], "600 305")
}

func TestFilesThatNeedNoDecision(t *testing.T) {
	f := newFixture(t, tree{gitignoreFile: "*"}, empty(`.env key.pem tools/pyvenv.cfg tools/a.csv out/.gitkeep etl.log
		src/__pycache__/a.pyc spark-warehouse/t/part-0.parquet .newtool.yaml in/rates.csv env.tar.gz etl.py`))
	must(t, os.Mkdir(f.at("empty"), 0o700))
	wantError(t, f.checkDecided(f.list()), "not sent: env.tar.gz, in/\n")
	f.ForSession = true
	must(t, f.checkDecided(f.list()))
	f.ForSession = false
	f.Uploads = []string{f.at("in/rates.csv")}
	f.OtherUploads = []string{f.at("env.tar.gz")}
	must(t, f.checkDecided(f.list()))
}

func TestLocalDependencyDecidesItsOwnFiles(t *testing.T) {
	for _, dir := range []string{"../lib", "vendor/lib"} {
		const settings = "[tool.setuptools_scm]\nversion_file = 'v.py'\n"
		f := newFixture(t, empty(dir+"/a.py "+dir+"/v.py "+dir+"/rates.csv"),
			tree{gitignoreFile: "vendor/", dir + "/.gitignore": "*.csv\nv.py", dir + "/pyproject.toml": settings})
		f.installLibrary(dir, "layout = {roots = ['"+f.at(dir)+"']}")
		locked := "{name = 'lib', directory = {path = '" + f.at(dir) + "'}}"
		files, _ := f.send(locked)
		err := f.checkDecided(files)
		wantError(t, err, "not sent: rates.csv\nAdd [tool.firesteel] to "+f.at(dir+"/pyproject.toml"))
		f.write(tree{dir + "/pyproject.toml": settings + selectionTable + "\n" + suggestedLine.FindString(err.Error())})
		files, _ = f.send(locked)
		must(t, f.checkDecided(files))
		equal(t, "files of "+dir, names(files, sourcesDir+"/lib"), "a.py pyproject.toml rates.csv v.py")
	}
}

func TestTableAloneChangesNoDependencies(t *testing.T) {
	useIndex(t)
	for kind, files := range map[string]tree{"requirements": {requirementsFile: "one", "etl.py": ""},
		"inline metadata": {requirementsFile: "two", "etl.py": inlineScript}} {
		f := newFixture(t, files, tree{gitignoreFile: "*.csv"})
		f.Version = ""
		pack := func() string {
			packed, err := Pack(t.Context(), f.Options)
			must(t, err)
			delete(packed.Properties, appconf.PythonProjectKey)
			return fmt.Sprint(packed.Properties)
		}
		before := pack()
		f.write(empty("rates.csv"))
		_, err := Pack(t.Context(), f.Options)
		wantError(t, err, "undecided data files")
		f.write(table(suggestedLine.FindString(fmt.Sprint(err))))
		equal(t, "properties with "+kind, pack(), before)
	}
}

func TestTableAloneKeepsThePythonVersionOfAParent(t *testing.T) {
	useIndex(t)
	for _, parent := range []tree{{"../.python-version": "3.98"},
		{"../pyproject.toml": libraryHeader + "requires-python = '==3.98.*'"}} {
		f := newFixture(t, parent, table("exclude = ['*.csv']"), empty(requirementsFile))
		wantError(t, f.findInterpreter(t.Context()), "3.98")
	}
}
