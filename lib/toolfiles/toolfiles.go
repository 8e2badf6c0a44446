// Package toolfiles recognizes the files in a Python project that are neither its code nor its data.
package toolfiles

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	// hiddenName matches the hidden names that belong to version control, editors, linters and Hadoop's checksums.
	hiddenName = regexp.MustCompile(`^\.(git(ignore|attributes|modules|keep|hub|lab-ci\.yml)?|keep|hg|svn|` +
		`idea|vscode|devcontainer|editorconfig|DS_Store|ipynb_checkpoints|dockerignore|python-version|` +
		`(mypy|pytest|ruff)_cache|pdm-(python|build)|tox|nox|coverage(rc)?|flake8|pylintrc|` +
		`pre-commit-config\.yaml|.+\.(crc|swp))$`)
	dotenvName = regexp.MustCompile(`^\.env(\..+)?$`)
)

// IsOfTool reports whether a path is a hidden file of a tool, a virtual environment, or a directory that Python or a
// build has created.
func IsOfTool(path string) bool {
	name := filepath.Base(path)
	return hiddenName.MatchString(name) || strings.HasSuffix(name, ".egg-info") || IsOfPython(path)
}

// IsOfPython reports whether a path is a virtual environment or __pycache__.
func IsOfPython(path string) bool {
	return filepath.Base(path) == "__pycache__" || has(path, "pyvenv.cfg") || has(path, "conda-meta")
}

// IsDotenv reports whether a path is that of a file with environment variables. A job gets those as secrets.
func IsDotenv(path string) bool { return dotenvName.MatchString(filepath.Base(path)) }

func has(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
