package launch

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/jars"
	"github.com/firesteel/firesteel/internal/uifilter"
)

const uiFiltersKey = "spark.ui.filters"

// withoutInheritedUIFilter removes the filter that a driver passes on if it submits another driver with
// its own settings. That class is not on the class path, and may be the one for another Spark version.
func (s DriverSpec) withoutInheritedUIFilter() DriverSpec {
	c := &s.Command
	c.JavaOpts, c.Arguments = slices.Clone(c.JavaOpts), slices.Clone(c.Arguments)
	for _, class := range []string{jars.UIFilter.Class, jars.UIFilter.JakartaClass} {
		setting := uiFiltersKey + "=" + class
		c.JavaOpts = slices.DeleteFunc(c.JavaOpts, func(option string) bool { return option == "-D"+setting })
		if i := slices.Index(c.Arguments, setting); i > 0 && c.Arguments[i-1] == "--conf" {
			c.Arguments[i] = uiFiltersKey + "="
		}
	}
	return s
}

// withUIFilter returns the spec of a driver whose web UI requires UIToken, and writes the filter into the
// driver's directory. A driver with filters of its own keeps those instead.
func (s DriverSpec) withUIFilter(dir string) (DriverSpec, error) {
	const key = uiFiltersKey
	s = s.withoutInheritedUIFilter() // with its own JavaOpts and Arguments
	c := &s.Command
	if s.UIToken == "" || strings.TrimSpace(sparkProperties(c.JavaOpts)[key]) != "" {
		return s, nil
	}
	jar := filepath.Join(dir, ".firesteel-ui-filter.jar")
	if err := os.WriteFile(jar, jars.UIFilter.Bytes(), 0o600); err != nil {
		return s, fmt.Errorf("write the filter for the driver's web UI: %w", err)
	}
	class := jars.UIFilter.Class
	if isSpark4(filepath.Join(s.SparkHome, "jars")) {
		class = jars.UIFilter.JakartaClass
	}
	c.ClassPath = append(slices.Clone(c.ClassPath), jar)
	c.JavaOpts = append(c.JavaOpts, "-D"+key+"="+class)
	// A Python or R driver is a spark-submit, whose arguments repeat the settings.
	if i := slices.Index(c.Arguments, key+"="); i > 0 && c.Arguments[i-1] == "--conf" {
		c.Arguments[i] += class
	}
	env := map[string]string{}
	maps.Copy(env, c.Environment)
	env[uifilter.Variable] = s.UIToken
	c.Environment = env
	return s, nil
}
