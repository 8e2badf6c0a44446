package launch

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

// addSiteDefaults gives a driver the properties of its Spark installation's spark-defaults.conf that the masters
// have not set, since their hosts need no Spark. Like spark-submit, it reads the file as the driver's account.
func addSiteDefaults(p *preparation) error {
	c := &p.command
	if c.RunsSparkSubmit() {
		p.keepListsOfScript()
		return nil
	}
	path := p.siteDefaultsFile()
	if !strings.EqualFold(c.Get(config.KeySparkDefaults), "true") || sparkenv.Missing(path) {
		return nil
	}
	defaults, err := config.ReadSiteDefaults(path)
	if errors.Is(err, fs.ErrPermission) {
		return p.tell(fmt.Sprintf("Settings not applied: this account cannot read %s.", path))
	} else if err != nil {
		return err
	}
	if p.isHistoryServer() {
		maps.DeleteFunc(defaults, func(key, _ string) bool { return !isForHistory(key) })
	}
	defaults = p.belowCatalog(defaults)
	p.joinLists(defaults)
	dropBuiltInDefaults(c, defaults)
	var late []string
	given := c.Properties()
	for _, key := range slices.Sorted(maps.Keys(defaults)) {
		if _, set := given[key]; set {
			continue
		}
		if appconf.AffectsPlacement(key) {
			late = append(late, key)
		} else {
			setSiteDefault(c, key, defaults[key], p.kind == server)
		}
	}
	if len(late) == 0 {
		return nil
	}
	p.log.Warn("site defaults not applied, set them on the masters", "file", path, "properties", late)
	return p.tell(fmt.Sprintf("Settings not applied: %s of %s. Set them in the spark-defaults.conf of the masters, "+
		"which place the driver.", strings.Join(late, ", "), path))
}

// siteDefaultsFile does not use the submitter's SPARK_CONF_DIR, because that could lead to a pipe or a device.
func (p *preparation) siteDefaultsFile() string {
	dir := commandBuilder{JVM: JVM{SparkHome: p.sparkHome}, cfg: p.commandConfig()}.confDir()
	return filepath.Join(dir, "spark-defaults.conf")
}

// keepListsOfScript copies the lists of the site's file to which Firesteel adds. A script's spark-submit reads that
// file itself, and would take either list instead of both.
func (p *preparation) keepListsOfScript() {
	c := &p.command
	_, isPlain := c.ScriptArguments()
	if !isPlain || p.kind == connectClient || c.Environment["SPARK_CONF_DIR"] != "" {
		return
	}
	defaults, _ := config.ReadSiteDefaults(p.siteDefaultsFile()) // spark-submit reports an error
	p.joinLists(defaults)
	if _, isSet := c.Properties()[appconf.PluginsDefaultListKey]; !isSet &&
		defaults[appconf.PluginsDefaultListKey] != "" {
		c.Set(appconf.PluginsDefaultListKey, defaults[appconf.PluginsDefaultListKey])
	}
}

func (p *preparation) joinLists(site map[string]string) {
	for key, list := range jobconf.JoinLists(site, p.command.Properties(), p.driver.spec.Resource) {
		p.command.Replace(key, list)
	}
}

// belowCatalog returns the defaults that apply beside a driver's team catalog. A default catalog does not take
// precedence over a file that says where tables are, see TeamCatalog.java.
func (p *preparation) belowCatalog(site map[string]string) map[string]string {
	c, spec := &p.command, p.driver.spec
	isSelected := c.Get(storage.CatalogProperty) != "" && c.Get(teamcatalog.DefaultProperty) == ""
	applies := isSelected || c.Get(teamcatalog.KeptProperty) != "" || jobconf.GetsDefault(site)
	for _, catalog := range spec.Catalogs {
		if applies && catalog.GetName() == spec.Catalog {
			return jobconf.BelowCatalog(site, catalog.GetProperties(), c.Properties())
		}
	}
	return site
}

func isForHistory(key string) bool { return appconf.ReachesStorage(key) || appconf.AddsLibraries(key) }

// addHistoryOptions gives a History Server the storage settings in the SPARK_HISTORY_OPTS of its Spark installation.
func addHistoryOptions(p *preparation) error {
	if !p.isHistoryServer() {
		return nil
	}
	const variable = "SPARK_HISTORY_OPTS"
	var ignored []string
	for _, option := range slices.Backward(driverspec.SplitCommand(p.builder().homeEnv().Get(variable))) {
		name, value, _ := strings.Cut(option, "=")
		if key := strings.TrimPrefix(name, "-D"); !isForHistory(key) {
			ignored = append(ignored, name)
		} else if p.command.Get(key) == "" {
			setSiteDefault(&p.command, key, value, true)
		}
	}
	if len(ignored) == 0 {
		return nil
	}
	return p.tell("Settings not applied: " + strings.Join(ignored, ", ") + " of " + variable + ".")
}

// dropBuiltInDefaults removes the built-in defaults of a server for which the site has its own value.
func dropBuiltInDefaults(c *driverspec.Command, site map[string]string) {
	const executorCores, taskCPUs = appconf.ExecutorCoresKey, appconf.TaskCPUsKey
	for key := range strings.SplitSeq(c.Get(serverjar.DefaultsProperty), ",") {
		if _, set := site[key]; set || key == executorCores && sharesResources(c, site) {
			c.Delete(key)
		} else if key == executorCores && site[taskCPUs] != "" && c.Get(taskCPUs) == "" {
			c.Set(key, site[taskCPUs]) // Spark does not start with fewer
		}
	}
}

// sharesResources reports whether the site gives executors a custom resource that several tasks can use
// at once. The masters did not know of it when they chose the executor size.
func sharesResources(c *driverspec.Command, site map[string]string) bool {
	for key, amount := range site {
		name, isResource := strings.CutPrefix(key, "spark.executor.resource.")
		perTask := "spark.task.resource." + name
		if isResource && strings.HasSuffix(name, ".amount") && c.Get(key) == "" && amount != "0" &&
			amount != cmp.Or(c.Get(perTask), site[perTask]) {
			return true
		}
	}
	return false
}

// setSiteDefault sets a property, and the part of the command that the masters would have derived from it.
func setSiteDefault(c *driverspec.Command, key, value string, isServer bool) {
	c.SetDefault(key, value)
	variable, isVariable := strings.CutPrefix(key, driverspec.DriverEnvPrefix)
	switch {
	case key == appconf.DriverExtraJavaOptionsKey, key == appconf.DriverDefaultJavaOptionsKey:
		c.JavaOpts = append(driverspec.SplitCommand(value), c.JavaOpts...)
	case key == appconf.DriverExtraClassPathKey:
		c.ClassPath = slices.Concat(c.ClassPath, filepath.SplitList(value))
	case key == appconf.DriverExtraLibraryPathKey:
		c.LibraryPath = slices.Concat(c.LibraryPath, filepath.SplitList(value))
	case key == appconf.PysparkPythonKey && isServer:
		variable, isVariable = pythonVariable, true
	}
	if _, set := c.Environment[variable]; isVariable && variable != "" && !set {
		c.SetEnv(variable, value)
	}
}

// tell adds a paragraph to the stderr log of the process.
func (p *preparation) tell(text string) error {
	f, err := os.OpenFile(filepath.Join(p.dir, "stderr"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text + "\n\n")
	return errors.Join(err, f.Close())
}
