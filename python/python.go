// Package python holds the source of the Python package firesteel, which the wheel installs on laptops.
package python

import _ "embed"

// Module is the package's __init__.py. Each project's archive has it too, so that a script that imports it runs as
// a job.
//
//go:embed firesteel/__init__.py
var Module []byte
