package driverspec

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// WheelTags are the compatibility tags in the file name of a wheel (PEP 425).
type WheelTags struct{ Pythons, ABIs, Platforms []string }

var wheelName = regexp.MustCompile(`-([^-/]+)-([^-/]+)-([^-/]+)\.whl$`)

// TagsOfWheel returns the tags of a file, and whether it is a wheel.
func TagsOfWheel(file string) (tags WheelTags, isWheel bool) {
	m := wheelName.FindStringSubmatch(file)
	if m == nil {
		return tags, false
	}
	return WheelTags{strings.Split(m[1], "."), strings.Split(m[2], "."), strings.Split(m[3], ".")}, true
}

// AllowPython reports whether the ordinary build of a minor version of CPython, such as 3.13, can use the wheel.
func (t WheelTags) AllowPython(version string) bool {
	minor := strings.TrimPrefix(version, "3.")
	isAtLeast := func(lowest string) bool {
		has, _ := strconv.Atoi(minor)
		needs, _ := strconv.Atoi(lowest) // the tag py3 has no minor version
		return has >= needs
	}
	return slices.ContainsFunc(t.Pythons, func(tag string) bool {
		if lowest, isGeneric := strings.CutPrefix(tag, "py3"); isGeneric {
			return isAtLeast(lowest)
		}
		if lowest, isCPython := strings.CutPrefix(tag, "cp3"); isCPython && slices.Contains(t.ABIs, "abi3") {
			return isAtLeast(lowest)
		}
		isFreeThreaded := slices.Contains(t.ABIs, tag+"t")
		return tag == "cp3"+minor && !isFreeThreaded
	})
}
