package project

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

const (
	selectionTable = "[tool.firesteel]"
	includeKey     = "include"
	excludeKey     = "exclude"
)

// selection is the table [tool.firesteel] of a project or a local dependency.
type selection struct {
	// file is the path of pyproject.toml, which need not exist.
	file             string
	hasTable         bool
	include, exclude []pattern
}

// selectionDocument is a TOML document that may have the table.
type selectionDocument struct {
	Tool struct{ Firesteel any }
}

// readSelection returns the selection of a directory, which is empty if it has no pyproject.toml.
func readSelection(dir string) (selection, error) {
	s := selection{file: filepath.Join(dir, pyprojectFile)}
	if !exists(s.file) {
		return s, nil
	}
	var document selectionDocument
	if err := readTOML(s.file, &document); err != nil || document.Tool.Firesteel == nil {
		return s, err
	}
	s.hasTable = true
	if err := s.decode(document.Tool.Firesteel); err != nil {
		return s, fmt.Errorf("invalid %s in %s: %w", selectionTable, s.file, err)
	}
	return s, nil
}

// hasOnlySelection reports whether a directory has a pyproject.toml with nothing but the table.
func hasOnlySelection(dir string) bool {
	var document map[string]map[string]any
	err := readTOML(filepath.Join(dir, pyprojectFile), &document)
	tools := document["tool"]
	return err == nil && len(document) == 1 && len(tools) == 1 && tools["firesteel"] != nil
}

func (s *selection) decode(value any) (err error) {
	table, isTable := value.(map[string]any)
	if !isTable {
		return fmt.Errorf("it must be a table with the keys %s and %s", includeKey, excludeKey)
	}
	for _, key := range slices.Sorted(maps.Keys(table)) {
		switch key {
		case includeKey:
			s.include, err = s.decodePatterns(key, table[key])
		case excludeKey:
			s.exclude, err = s.decodePatterns(key, table[key])
		default:
			err = fmt.Errorf("unknown key %q; the keys are %s and %s", key, includeKey, excludeKey)
		}
		if err != nil {
			return err
		}
	}
	for _, included := range s.include {
		if slices.ContainsFunc(s.exclude, func(excluded pattern) bool { return excluded.text == included.text }) {
			return fmt.Errorf("%q is in both %s and %s; remove it from one", included.text, includeKey, excludeKey)
		}
	}
	return nil
}

func (s *selection) decodePatterns(key string, value any) (patterns []pattern, err error) {
	errType := fmt.Errorf(`%s must be a list of strings, such as ["data/raw/"]`, key)
	list, isList := value.([]any)
	if !isList {
		return nil, errType
	}
	for _, item := range list {
		text, isString := item.(string)
		if !isString {
			return nil, errType
		}
		p, err := parsePattern(text)
		if s.isHostPath(text) {
			err = errAbsolutePattern
		}
		if err != nil {
			return nil, fmt.Errorf("pattern %q in %s: %w", text, key, err)
		}
		patterns = append(patterns, p)
	}
	return patterns, nil
}

// isHostPath reports whether a pattern begins with the absolute path of the root. Any other leading
// slash stands for the root, as in .gitignore.
func (s *selection) isHostPath(text string) bool {
	root := filepath.Dir(s.file)
	return strings.HasPrefix(text, filepath.ToSlash(root)+"/") && !exists(root, root)
}

// excludes reports whether a pattern of exclude matches a path, and no pattern of include overrides it.
func (s *selection) excludes(name string, isDir bool) bool {
	isExcluded := slices.ContainsFunc(s.exclude, func(p pattern) bool { return p.match(name, isDir).depth > 0 })
	return isExcluded && !slices.ContainsFunc(s.include, func(p pattern) bool { return s.selects(p, name, isDir) })
}

// selects reports whether a pattern of include matches a path more specifically than all patterns of exclude.
func (s *selection) selects(included pattern, name string, isDir bool) bool {
	m := included.match(name, isDir)
	prevails := func(excluded pattern) bool { return !m.overrides(excluded.match(name, isDir)) }
	return m.depth > 0 && !slices.ContainsFunc(s.exclude, prevails)
}
