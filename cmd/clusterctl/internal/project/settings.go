package project

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/textfile"
)

// settings has the keys of pyproject.toml and of inline metadata (PEP 723) that matter here.
type settings struct {
	RequiresPython string         `toml:"requires-python"`
	BuildSystem    map[string]any `toml:"build-system"`
	// DependencyGroups has requirements, and tables that include other groups.
	DependencyGroups map[string][]any `toml:"dependency-groups"`
	Project          struct {
		Name, Version         string
		Dependencies, Dynamic []string
		RequiresPython        string `toml:"requires-python"`
	}
	Tool struct {
		Poetry poetrySettings
		PDM    struct{ Source []index }
		UV     uvSettings
		Hatch  struct {
			Build struct {
				Hooks struct {
					VCS struct {
						VersionFile string `toml:"version-file"`
					}
				}
			}
		}
		SCM struct {
			VersionFile string `toml:"version_file"`
			WriteTo     string `toml:"write_to"`
		} `toml:"setuptools_scm"`
	}
}

type poetrySettings struct {
	Version      string
	Dependencies map[string]any
	PackageMode  any `toml:"package-mode"`
	Source       []index
}

type uvSettings struct {
	Workspace       *struct{}
	Package         any
	Sources         map[string]any
	RequiredVersion string   `toml:"required-version"`
	IndexURL        string   `toml:"index-url"`
	ExtraIndexURL   []string `toml:"extra-index-url"`
	FindLinks       []string `toml:"find-links"`
	Index           []index
}

// index is a named package index of uv or Poetry.
type index struct {
	Name, URL, Priority, Format string
	Default, Explicit           bool
}

// buildIndexes returns the remote places in which uv searches for build dependencies, other than PyPI.
func (s uvSettings) buildIndexes() (all []driverspec.BuildIndex) {
	add := func(option string, urls ...string) {
		for _, url := range urls {
			if strings.HasPrefix(url, "http") && !strings.HasPrefix(url, "https://pypi.org/") {
				all = append(all, driverspec.BuildIndex{Option: option, URL: userInfo.ReplaceAllString(url, "$1")})
			}
		}
	}
	defaultURL := s.IndexURL
	for _, index := range s.Index {
		switch {
		case index.Explicit:
		case index.Format == "flat":
			add("--find-links", index.URL)
		case index.Default:
			defaultURL = index.URL
		default:
			add("--extra-index-url", index.URL)
		}
	}
	add("--extra-index-url", s.ExtraIndexURL...)
	add("--find-links", s.FindLinks...)
	add("--index-url", defaultURL)
	return all
}

func readTOML(file string, into any) error {
	text, err := textfile.Read(file)
	if err != nil {
		return err
	}
	return decodeTOML(file, string(text), into)
}

func decodeTOML(file, text string, into any) error {
	if _, err := toml.Decode(text, into); err != nil {
		return fmt.Errorf("invalid %s: %w", file, err)
	}
	return nil
}

// settingsOf returns the settings of a directory, which are empty if it has no pyproject.toml.
func settingsOf(dir string) (s settings, err error) {
	if exists(dir, pyprojectFile) {
		err = readTOML(filepath.Join(dir, pyprojectFile), &s)
	}
	return s, err
}

// isPackage reports whether the project in a directory is installed into its own environment.
func (s settings) isPackage(dir string) bool {
	if s.Tool.UV.Package == false || s.Tool.Poetry.PackageMode == false {
		return false
	}
	hasName := s.Project.Name != "" || len(s.Tool.Poetry.Dependencies) > 0 || exists(dir, "setup.cfg")
	hasBackend := hasName && s.BuildSystem != nil
	return hasBackend || s.Tool.UV.Package == true || exists(dir, "setup.py")
}

// versionFile returns the module that the build backend generates, which Git usually ignores, or "".
func (s settings) versionFile() string {
	return cmp.Or(s.Tool.Hatch.Build.Hooks.VCS.VersionFile, s.Tool.SCM.VersionFile, s.Tool.SCM.WriteTo)
}
