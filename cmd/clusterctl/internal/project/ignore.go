package project

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/subprocess"
)

const gitignoreFile = ".gitignore"

// gitContext matches the variables with which Git passes its repository and its options to a hook.
var gitContext = regexp.MustCompile(`^GIT_(DIR|COMMON_DIR|WORK_TREE|IMPLICIT_WORK_TREE|INDEX_FILE|PREFIX|NAMESPACE|` +
	`OBJECT_DIRECTORY|ALTERNATE_OBJECT_DIRECTORIES|QUARANTINE_PATH|SHALLOW_FILE|GRAFT_FILE|\w+_PATHSPECS)=`)

// environWithoutRepository returns an environment in which Git uses the repository of its working directory.
func environWithoutRepository() []string {
	return slices.DeleteFunc(os.Environ(), gitContext.MatchString)
}

// workTree runs Git in a directory.
type workTree struct {
	dir string
	// options select another repository than the directory's own.
	options []string
}

func (w workTree) git(ctx context.Context, args ...string) (string, error) {
	cmd := subprocess.Command(ctx, "git", slices.Concat(w.options, args)...)
	stderr := &subprocess.Output{Limit: 1 << 10}
	cmd.Dir, cmd.Stderr = w.dir, stderr
	// Git must find the same repository as nearest does.
	cmd.Env = append(environWithoutRepository(), "GIT_CEILING_DIRECTORIES=", "GIT_DISCOVERY_ACROSS_FILESYSTEM=1")
	out, err := subprocess.Stdout(cmd, 64<<20)
	if err != nil {
		return "", fmt.Errorf("cannot apply the .gitignore of %s, which requires Git: %w %s", w.dir, err, stderr)
	}
	return out, nil
}

// ignores reports whether Git ignores a directory as a whole.
func (w workTree) ignores(ctx context.Context, dir string) (bool, error) {
	if dir == w.dir {
		return false, nil
	}
	_, err := w.git(ctx, "check-ignore", "--quiet", "./"+below(w.dir, dir))
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		return false, nil
	}
	return err == nil, err
}

// standIn returns a work tree in a directory that uses an empty repository.
func (l *fileList) standIn(ctx context.Context, dir string) (workTree, error) {
	empty := filepath.Join(l.scratch, "empty.git")
	w := workTree{dir: dir, options: []string{"--git-dir", empty, "--work-tree", dir}}
	if exists(empty) {
		return w, nil
	}
	_, err := workTree{dir: dir}.git(ctx, "init", "--quiet", "--bare", empty)
	return w, err
}

// topOfRules returns the root of a directory's repository. Without one, as in a copy that lacks .git, it returns the
// highest directory with a .gitignore other than the home directory and its parents. It returns "" if there is none.
func topOfRules(start string) (top string) {
	if repository := nearest(start, ".git"); repository != "" {
		return repository
	}
	for dir := range upwards(start) {
		if !exists(dir, gitignoreFile) {
			continue
		}
		if dir == start || !containsHome(dir) {
			top = dir
		}
	}
	return top
}

// readIgnored asks Git what it ignores below a directory.
func (l *fileList) readIgnored(ctx context.Context, dir string) error {
	w, options, err := l.rulesFor(ctx, dir)
	if err != nil || w.dir == "" {
		return err
	}
	l.listed = append(l.listed, dir)
	list := []string{"ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"}
	names, err := w.git(ctx, append(list, options...)...)
	listed := strings.Split(names, "\x00")
	for i, name := range listed[:len(listed)-1] {
		// Git also lists a directory that only has ignored files, followed by those files.
		hasListedFiles := strings.HasSuffix(name, "/") && strings.HasPrefix(listed[i+1], name)
		if !hasListedFiles {
			l.ignored[filepath.Join(dir, name)] = true
		}
	}
	return err
}

// hasUnreadRules reports whether a directory has ignore rules that no call of readIgnored has covered.
func (l *fileList) hasUnreadRules(dir string) bool {
	isCovered := slices.ContainsFunc(l.listed, func(parent string) bool { return below(parent, dir) != "" })
	hasUnreadFile := !isCovered && exists(dir, gitignoreFile)
	return exists(dir, ".git") || hasUnreadFile
}

// rulesFor returns the work tree and the options with which git ls-files applies all rules for a directory. The work
// tree is the zero value if there are no rules.
func (l *fileList) rulesFor(ctx context.Context, dir string) (w workTree, options []string, err error) {
	top := topOfRules(dir)
	inherits := dir == l.root && l.projectRules != ""
	if top == "" && !inherits {
		return w, nil, nil
	}
	var rules []string
	if top != "" {
		var inRepository bool
		if rules, inRepository, err = l.rulesOfParents(ctx, top, dir); err != nil || inRepository {
			return workTree{dir: dir}, nil, err
		}
	}
	file := filepath.Join(l.scratch, "parent-rules")
	if err := os.WriteFile(file, []byte(strings.Join(rules, "\n")), 0o600); err != nil {
		return w, nil, err
	}
	options = []string{"--exclude-from", file}
	if inherits { // the rule that ignores the library's directory is not meant for its package
		options = append(options, "--exclude-from", l.projectRules, "--exclude", "!"+filepath.Base(dir)+"/")
	}
	w, err = l.standIn(ctx, dir)
	return w, options, err
}

// rulesOfParents returns the rules from top down to the parent of dir, relative to dir. If they ignore dir itself,
// as for a project in scratch/, it omits those that match every name. inRepository is set instead if top is a
// repository that does not ignore dir, because Git then applies the rules itself.
func (l *fileList) rulesOfParents(ctx context.Context, top, dir string) (rules []string, inRepository bool, err error) {
	w, hasRepository := workTree{dir: top}, exists(top, ".git")
	if !hasRepository {
		if w, err = l.standIn(ctx, top); err != nil {
			return nil, false, err
		}
	}
	isIgnored, err := w.ignores(ctx, dir)
	gitAppliesRules := hasRepository && !isIgnored
	if err != nil || gitAppliesRules {
		return nil, hasRepository, err
	}
	for parent := range upwards(filepath.Dir(dir)) {
		if below(top, parent) != "" {
			rules = append(rebasedRules(readText(parent, gitignoreFile), below(parent, dir)), rules...)
		}
	}
	if hasRepository {
		exclude, err := w.git(ctx, "rev-parse", "--git-path", "info/exclude")
		if err != nil {
			return nil, false, err
		}
		configured, _ := w.git(ctx, "config", "--path", "core.excludesFile") // it fails if that is not set
		for _, file := range []string{exclude, configured} {
			text := readText(absolute(top, strings.TrimSpace(file)))
			rules = append(rebasedRules(text, below(top, dir)), rules...)
		}
	}
	if isIgnored {
		rules = slices.DeleteFunc(rules, matchesEveryName.MatchString)
	}
	return rules, false, nil
}

var matchesEveryName = regexp.MustCompile(`^!?[*/]+ *$`)

// rebasedRules returns the rules of a .gitignore as they would be written in one of its subdirectories.
func rebasedRules(text, subdirectory string) (rules []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		pattern, negated := strings.CutPrefix(line, "!")
		isAnchored := strings.Contains(strings.TrimRight(pattern, "/ "), "/")
		if !isAnchored || strings.HasPrefix(line, "#") {
			rules = append(rules, line)
			continue
		}
		elements := strings.Split(strings.TrimPrefix(pattern, "/"), "/")
		for _, rest := range remainders(elements, strings.Split(subdirectory, "/")) {
			if negated {
				rules = append(rules, "!/"+rest)
			} else {
				rules = append(rules, "/"+rest)
			}
		}
	}
	return rules
}

// remainders returns what can remain of a pattern's elements after they have matched those of a directory's path.
func remainders(pattern, dir []string) []string {
	switch {
	case len(pattern) == 0:
		return nil
	case len(dir) == 0:
		return []string{strings.Join(pattern, "/")}
	case pattern[0] == "**":
		return append(remainders(pattern[1:], dir), remainders(pattern, dir[1:])...)
	}
	// A malformed pattern matches nothing, as in Git.
	if matches, _ := path.Match(strings.ReplaceAll(pattern[0], "[!", "[^"), dir[0]); !matches {
		return nil
	}
	return remainders(pattern[1:], dir[1:])
}
