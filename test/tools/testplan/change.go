package main

import (
	"errors"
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

var errShallow = errors.New(`cannot find the changed files in a shallow clone; run "git fetch --unshallow"`)

// readChange returns the difference between the working tree and the commit at which it left base, or
// by default the main branch. In an unmodified checkout of that branch, the default is its latest
// commits.
func readChange(root, base string) (change, error) {
	repo := repository(root)
	uncommitted, err := repo.changeSince("HEAD")
	if err != nil {
		return change{}, err
	}
	if base != "" {
		if _, err := repo.git("rev-parse", "--verify", "--end-of-options", base); err != nil {
			return change{}, fmt.Errorf("cannot find the changed files: %q is not a branch or commit", base)
		}
		return repo.changeSince(base)
	}
	// The branch that is checked out is not a base, because it would hide its own unpushed commits.
	bases, errBases := repo.mainBranches("--format=%(if)%(HEAD)%(then)%(else)%(refname)%(end)")
	withHead, errWithHead := repo.mainBranches("--format=%(refname)", "--contains=HEAD")
	if err := errors.Join(errBases, errWithHead); err != nil {
		return change{}, err
	}
	onTopicBranch := len(bases) > 0 && len(withHead) == 0
	switch {
	case !onTopicBranch && len(uncommitted.files) == 0:
		return repo.latestCommits()
	case len(bases) == 0:
		return uncommitted, nil
	}
	return repo.changeSince(bases...)
}

// repository is the directory of a git checkout.
type repository string

// mainBranches lists the local and the remote main branches, with options of git for-each-ref.
func (r repository) mainBranches(options ...string) ([]string, error) {
	refs, err := r.git(append([]string{"for-each-ref", "refs/heads/main", "refs/remotes/*/main"}, options...)...)
	return strings.Fields(refs), err
}

// isShallow reports whether the clone lacks a part of the history.
func (r repository) isShallow() bool {
	answer, err := r.git("rev-parse", "--is-shallow-repository")
	return err == nil && answer == "true"
}

// changeSince compares the working tree with the newest commit that HEAD shares with one of the bases.
func (r repository) changeSince(bases ...string) (change, error) {
	fork, err := r.git(append([]string{"merge-base", "--end-of-options", "HEAD"}, bases...)...)
	if err != nil {
		if r.isShallow() {
			return change{}, errShallow
		}
		return change{}, err
	}
	edited, err := r.git("diff", "--name-only", "--no-renames", "--relative", "-z", fork, "--")
	if err != nil {
		return change{}, err
	}
	untracked, err := r.git("ls-files", "--others", "--exclude-standard", "-z")
	return newChange(fmt.Sprintf("since %.8s", fork), edited+untracked), err
}

// latestCommits returns the change of HEAD and of the day before it, because a change can have many commits.
func (r repository) latestCommits() (change, error) {
	if r.isShallow() { // its oldest commit would appear to add every file
		return change{}, errShallow
	}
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
		"--name-only", "--no-renames", "--relative", "-z")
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
