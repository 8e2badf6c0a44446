package launch

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
)

// ClassDataHomes describes the homes for their class data archives. env is the environment of homes without
// a setup.
func (h *SparkHomes) ClassDataHomes(env config.Env, setups map[string]config.HomeSetup) (all []classdata.Home) {
	for _, home := range h.List() {
		target, errLink := filepath.EvalSymlinks(home.Dir)
		cfg := CommandConfig{Env: env, Homes: setups}.throughLink(home.Dir, target)
		b := commandBuilder{JVM: JVM{SparkHome: target}, cfg: cfg}
		java, errJava := b.java()
		classPath, err := b.classPath()
		if errLink != nil || errJava != nil || err != nil { // every start reports that
			continue
		}
		front, jars, _ := b.splitClassPath(classPath)
		all = append(all, classdata.Home{Dir: target, Version: home.Version, Scala: home.Scala, Java: java,
			Front: front, Jars: jars, ModuleOptions: home.ModuleOptions, Env: b.homeEnv()})
	}
	return all
}

// splitClassPath returns the entries before Spark's jars, those for the jars, and those after them.
func (b commandBuilder) splitClassPath(classPath []string) (front, jars, rest []string) {
	dir := filepath.Join(b.SparkHome, "jars")
	end := slices.Index(classPath, filepath.Join(dir, "*")) + 1
	begin := max(end-1, 0)
	if begin > 0 && isSpark4(dir) && classPath[begin-1] == first(filepath.Join(dir, "slf4j-api-*")) {
		begin--
	}
	return classPath[:begin], classPath[begin:end], classPath[end:]
}

// withClassData returns the options that select a class data archive, and the class path to use with them.
// Without an archive the class path is unchanged, and notice has the reason for the process's log.
func (b commandBuilder) withClassData(
	java string, classPath, options, env []string,
) (archive, path []string, notice string) {
	if !b.archived {
		return nil, classPath, ""
	}
	options = slices.DeleteFunc(slices.Clone(options), func(option string) bool {
		return strings.HasPrefix(option, "-javaagent:"+loanAgentFile+"=") // it transforms no classes
	})
	front, jars, rest := b.splitClassPath(classPath)
	archive, err := b.cfg.ClassData.Options(classdata.JVM{Home: b.SparkHome, Java: java, Front: front, Jars: jars,
		Options: options, Env: config.EnvOf(env), Restarts: b.restarts, Cores: b.cores,
		KeepsThresholds: b.keepsThresholds})
	if err != nil {
		notice = fmt.Sprintf("Starting without a class data archive: %v.\n", err)
	}
	if archive == nil {
		return nil, classPath, notice
	}
	return archive, slices.Concat(jars, front, rest), ""
}
