package pyenv

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// Need describes the Python of an application or of a Spark Connect session.
type Need struct {
	Requirements string            // the text of a requirements file; may be empty
	Values       map[string]string // for ${NAME} in the requirements; secret
	Resolved     bool              // see appconf.PythonResolvedKey
	// Pins are those of the Environment that another worker has built for the same need; may be empty.
	Pins string

	// Interpreter is the user's choice, and takes precedence over Version. Both may be empty.
	Interpreter, Version string
	// VersionRequested is set if a user has asked for Version, and thereby for the downloads that it takes.
	VersionRequested bool
	// Default is the interpreter that the process has otherwise. Names are searched in the directories of Path.
	Default, Path string
	// ForConnect is set if Spark itself needs driverspec.SparkPackages.
	ForConnect bool
}

// Environment is the result of Select.
type Environment struct {
	// Dir is that of a virtual environment, or "" if the process keeps its interpreter.
	Dir string
	// AheadOfPythonPath lists the directories that must precede the worker's PYTHONPATH; "" if the worker has none.
	AheadOfPythonPath string
	// Pins describes the installed versions, for Need.Pins.
	Pins string
}

// layerPins is the content of Need.Pins, in JSON.
type layerPins struct {
	Spark        versions `json:"spark,omitempty"`
	Requirements versions `json:"requirements,omitempty"`
}

// MayBuild reports whether Select can return anything but the process's own interpreter. c may be nil.
func (c *Cache) MayBuild(need Need) bool {
	supplies := need.ForConnect && c != nil && c.cfg.Downloads
	mayReplaceDefault := need.Version != "" || supplies
	chooses := need.Interpreter == "" && mayReplaceDefault
	return need.Requirements != "" || chooses
}

// Select returns the environment for a need, and builds what is missing. It has up to three layers, each of which is an
// entry of the cache: a downloaded interpreter, the packages of Spark, and the requirements. So another requirement
// does not install pandas again. r describes the owner and the installer, and has no requirements.
func (c *Cache) Select(ctx context.Context, r Request, need Need) (env Environment, err error) {
	if need.Requirements, err = driverspec.CleanRequirements(need.Requirements); err != nil {
		return env, fmt.Errorf("%w: %w", ErrInstall, err)
	}
	if !c.MayBuild(need) {
		return env, nil
	}
	var pins layerPins
	if need.Pins != "" && json.Unmarshal([]byte(need.Pins), &pins) != nil {
		return env, fmt.Errorf("%w: invalid list of versions", ErrInstall)
	}
	base, err := c.interpreterFor(ctx, r, need)
	if err != nil || base.path == "" {
		return env, err
	}
	r.Python = base.path
	addLayer := func(layer Request) (versions, error) {
		dir, installed, err := c.ensurePinned(ctx, layer)
		if err == nil {
			env.Dir, r.Python = dir, filepath.Join(dir, "bin", "python3")
			env.AheadOfPythonPath = strings.Trim(aheadOfPythonPath(dir, r.Env)+":"+env.AheadOfPythonPath, ":")
		}
		return installed, err
	}

	supplies := need.ForConnect && c.cfg.Downloads && base.missing != ""
	needsSparkLayer := supplies || base.matched
	if !need.Resolved && needsSparkLayer {
		layer := r
		layer.Requirements, layer.pins = base.missing, pins.Spark
		if base.missing != "" && !pinsOf(base.missing).agree(pins.Spark) { // the server's versions take precedence
			layer.Requirements = sparkRequirements
		}
		pins.Spark, err = addLayer(layer)
		if err != nil && base.matched {
			return Environment{}, err
		} else if err != nil { // nobody has asked for them, and many functions need none
			fmt.Fprintf(r.Output, "Packages for PySpark not installed, continuing with %s: %v\n", base.path, err)
		}
	}
	if need.Requirements != "" || need.Resolved {
		layer := r
		layer.Requirements, layer.Values, layer.resolved = need.Requirements, need.Values, need.Resolved
		layer.pins = pins.Requirements
		if pins.Requirements, err = addLayer(layer); err != nil {
			return Environment{}, err
		}
	}
	encoded, err := json.Marshal(pins)
	env.Pins = string(encoded)
	return env, err
}

// aheadOfPythonPath returns the directory of an environment's packages if the worker has a PYTHONPATH, which Python
// would otherwise search first.
func aheadOfPythonPath(dir string, worker config.Env) string {
	if worker.Get("PYTHONPATH") == "" {
		return ""
	}
	return sitePackages(dir)
}
