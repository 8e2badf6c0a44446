package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// change is the files that a contributor has added, edited or removed.
type change struct {
	description string
	files       []string
}

// readChange returns the difference between the working tree and the commit at which it left base, or
// by default the main branch. If the default yields nothing, as on that branch itself, it returns the
// latest commits. The result depends on neither the clock nor a CI service.
func readChange(root, base string) (change, error) {
	repo := repository(root)
	if base != "" {
		return repo.changeSince(base)
	}
	refs, err := repo.git("for-each-ref", "--format=%(refname)", "refs/heads/main", "refs/remotes/*/main")
	if err != nil {
		return change{}, err
	}
	bases := strings.Fields(refs)
	if len(bases) == 0 {
		bases = []string{"HEAD"}
	}
	if c, err := repo.changeSince(bases...); err != nil || len(c.files) > 0 {
		return c, err
	}
	return repo.latestCommits()
}

// repository is the directory of a git checkout.
type repository string

// changeSince compares the working tree with the newest commit that HEAD shares with one of the bases.
func (r repository) changeSince(bases ...string) (change, error) {
	fork, err := r.git(append([]string{"merge-base", "--end-of-options", "HEAD"}, bases...)...)
	if err != nil {
		return change{}, err
	}
	edited, err := r.git("diff", "--name-only", "--no-renames", "-z", fork, "--")
	if err != nil {
		return change{}, err
	}
	untracked, err := r.git("ls-files", "--others", "--exclude-standard", "-z")
	return newChange(fmt.Sprintf("since %.8s", fork), edited+untracked), err
}

// latestCommits returns the change of HEAD and of the day before it, because a push can have many commits.
func (r repository) latestCommits() (change, error) {
	text, err := r.git("log", "--no-show-signature", "-1", "--format=%ct")
	if err != nil {
		return change{}, err
	}
	committed, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return change{}, fmt.Errorf("read the date of HEAD: %w", err)
	}
	since := time.Unix(committed, 0).Add(-24 * time.Hour).Format(time.RFC3339)
	files, err := r.git("log", "--no-show-signature", "--first-parent", "-m", "--since="+since, "--format=",
		"--name-only", "--no-renames", "-z")
	return newChange("in HEAD and the commits of the 24 hours before it", files), err
}

// newChange returns the change of a list of paths, each of which ends with NUL.
func newChange(description, list string) change {
	files := strings.FieldsFunc(list, func(r rune) bool { return r == 0 })
	slices.Sort(files)
	return change{description, slices.Compact(files)}
}

func (r repository) git(args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Stderr = string(r), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("cannot find the changed files: git %s: %w: %s", args[0], err,
			strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
