package project

import (
	"os"
	"testing"
)

func table(lines string) tree { return tree{pyprojectFile: selectionTable + "\n" + lines} }

func TestPrecedenceOfIncludeAndExclude(t *testing.T) {
	const all = "big.csv lookup.csv raw/a.csv raw/b.json"
	for _, c := range []struct{ include, exclude, want string }{
		{include: "'data/'", want: all},
		{include: "'./data'", want: all},
		{include: "'data/**'", want: all},
		{include: "'*.json'", want: "raw/b.json"},
		{include: "'data/**/*.csv'", want: "big.csv lookup.csv raw/a.csv"},
		{include: "'data/[!b]*.csv'", want: "lookup.csv"},
		{include: "'data/lookup.csv'", exclude: "'data/'", want: "lookup.csv"},
		{include: "'lookup.csv'", exclude: "'*.csv'", want: "lookup.csv"},
		{include: "'data/*.csv'", exclude: "'*.csv'", want: "big.csv lookup.csv"},
		{include: "'data/'", exclude: "'data/big.csv'", want: "lookup.csv raw/a.csv raw/b.json"},
		{include: "'data/'", exclude: "'*.csv'", want: "raw/b.json"},
		{include: "'*.csv'", exclude: "'data/raw/'", want: "big.csv lookup.csv"},
		{include: "'data/', 'data/raw/a.csv'", exclude: "'raw/'", want: "big.csv lookup.csv raw/a.csv"},
	} {
		f := newFixture(t, tree{gitignoreFile: "data/"},
			table("include = ["+c.include+"]\nexclude = ["+c.exclude+"]"),
			empty("data/big.csv data/lookup.csv data/raw/a.csv data/raw/b.json"))
		equal(t, "files with include "+c.include+" and exclude "+c.exclude, names(f.list(), "data"), c.want)
	}
}

func TestExcludeKeepsTrackedFilesAndTheirCopies(t *testing.T) {
	f := newFixture(t, table("include = ['data/lookup.csv']\nexclude = ['/data/', 'current/b.csv']"),
		empty("data/big.csv data/lookup.csv src/data/a.py v1/a.csv v1/b.csv"))
	f.link(map[string]string{"current": "v1"})
	f.commit(".")
	files := f.list()
	equal(t, "files", names(files, "."), "current/a.csv data/lookup.csv pyproject.toml src/data/a.py v1/a.csv v1/b.csv")
	files.reportLeftBehind()
	f.wantMessages("exclude matches them: data\n")
}

func TestIncludeSendsCredentialsAndCachesOnlyByTheirPaths(t *testing.T) {
	const data = ".rates.csv a.csv access.log"
	for include, want := range map[string]string{
		"'data/'":                    data,
		"'*'":                        data,
		"'data/**/*'":                data,
		"'data/', 'data/ca.pem'":     data + " ca.pem",
		"'data/.env'":                ".env",
		"'data/secrets/db'":          "secrets/db",
		"'data/', 'data/secrets/'":   data,
		"'data/.cache/'":             ".cache/model.pt",
		"'data/', 'data/.git/HEAD'":  data,
		"'data/', 'data/tools/a.py'": data,
	} {
		f := newFixture(t, table("include = ["+include+"]"), empty(`data/a.csv data/.rates.csv data/access.log data/.env
			data/ca.pem data/secrets/db data/.git/HEAD data/tools/pyvenv.cfg data/tools/a.py data/.cache/model.pt
			data/__pycache__/a.pyc data/credentials.json ../.ssh/deploy`),
			tree{gitignoreFile: "data/", "data/shop-1a2b.json": `{"private_key": "-----BEGIN PRIVATE KEY-----"}`})
		f.link(map[string]string{"data/login": "../../.ssh/deploy", "data/up": ".."})
		f.ForSession = true // some of the patterns send nothing
		equal(t, "files with "+include, names(f.list(), "data"), want)
	}
}

func TestIncludeThatSendsNothingFailsAJob(t *testing.T) {
	for _, include := range []string{"data/raw/", "missing.csv", "*.pem", "/mnt/data/a.csv"} {
		f := newFixture(t, table("include = ['"+include+"']"), tree{gitignoreFile: "*.pem"},
			empty("data/raw/.gitkeep a.pem"))
		want := `sends no file for "` + include + `"`
		wantError(t, f.newFileList(f.root).addTree(t.Context()), want)
		f.ForSession = true
		f.list()
		f.wantMessages(want)
	}
}

func TestLimitsApplyToIncludedFiles(t *testing.T) {
	f := newFixture(t, table("include = ['data/']"), tree{gitignoreFile: "data/", "data/big": ""})
	must(t, os.Truncate(f.at("data/big"), maxBytes+1))
	wantError(t, f.newFileList(f.root).addTree(t.Context()), "list it in exclude under [tool.firesteel]")
}

func TestInvalidSelection(t *testing.T) {
	for lines, want := range map[string]string{
		"includes = []":                        `unknown key "includes"`,
		"include = 'data/'":                    "include must be a list of strings",
		"exclude = [1]":                        "exclude must be a list of strings",
		"include = ['../data']":                "cannot contain ..",
		"include = ['$TOP/shop/data']":         "absolute path",
		"include = ['~/data']":                 "absolute path",
		`include = ['C:\data']`:                "absolute path",
		`exclude = ['data\raw']`:               "separate directories with /",
		"exclude = ['!data']":                  "negation is not supported",
		"exclude = ['']":                       "must name files or directories",
		"exclude = ['.']":                      "must name files or directories",
		"exclude = ['a[']":                     "unfinished [",
		"include = ['a/']\nexclude = ['a/']\n": `"a/" is in both`,
	} {
		_, err := readSelection(newFixture(t, table(lines)).root)
		wantError(t, err, want)
	}
	f := newFixture(t)
	f.write(tree{"job.py": "# /// script\n# [tool.firesteel]\n# exclude = ['data/']\n# ///\n"})
	_, err := open(Options{Path: f.root, Script: f.at("job.py")})
	wantError(t, err, "inline metadata cannot have [tool.firesteel]")
}
