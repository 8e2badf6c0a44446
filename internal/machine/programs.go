package machine

import (
	"cmp"
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/jdk"
	"google.golang.org/protobuf/proto"
)

// findJavas returns the Java of this machine, and the Spark homes with their own Java if that differs.
func (c *Config) findJavas(ctx context.Context) (java *clusterpb.Program, homes []*clusterpb.InstalledSpark) {
	if c.Java == nil {
		return nil, c.Homes
	}
	byPath := map[string]*clusterpb.Program{}
	find := func(home string) *clusterpb.Program {
		path, err := c.Java(home)
		if err != nil {
			return &clusterpb.Program{Problem: err.Error()}
		}
		if byPath[path] == nil {
			byPath[path] = c.run(ctx, readJava, path, "-version")
		}
		return byPath[path]
	}
	java = find("")
	for _, home := range c.Homes {
		home = proto.CloneOf(home)
		if own := find(home.GetDir()); !proto.Equal(own, java) {
			home.Java = own
		}
		homes = append(homes, home)
	}
	return java, homes
}

func readJava(output string, p *clusterpb.Program) {
	found := jdk.ParseVersion(output)
	p.Version, p.Openj9 = found.Version, found.OpenJ9
}

// pythonVersion matches the output of python3 --version.
var pythonVersion = regexp.MustCompile(`Python (\S+)`)

func readPython(output string, p *clusterpb.Program) {
	if found := pythonVersion.FindStringSubmatch(output); found != nil {
		p.Version = found[1]
	}
}

// findPython looks for what PySpark starts on this machine: PYSPARK_PYTHON, else python3.
func (c *Config) findPython(ctx context.Context) *clusterpb.Program {
	if !c.NeedsPython {
		return nil
	}
	name := cmp.Or(c.Env.Get("PYSPARK_PYTHON"), "python3")
	path, err := LookPath(c.Env, name)
	if err != nil {
		return &clusterpb.Program{Problem: err.Error()}
	}
	return c.run(ctx, readPython, path, "--version")
}

// udfPackages are the packages that Python functions of Spark Connect clients need on a worker. UDFs need the
// first two; foreachBatch runs in a Connect client of its own, and needs all.
var udfPackages = []string{"pyarrow", "pandas", "grpcio", "grpcio-status", "googleapis-common-protos", "zstandard"}

// pythonModules has a module of each package that has none of its own name.
var pythonModules = map[string]string{
	"grpcio": "grpc", "grpcio-status": "grpc_status", "googleapis-common-protos": "google.rpc",
}

// findModules prints those of its arguments that cannot be imported. find_spec fails if a parent is missing.
const findModules = `import importlib.util, sys
for name in sys.argv[1:]:
    if not (importlib.util.find_spec(name.split(".")[0]) and importlib.util.find_spec(name)):
        print(name)`

// missingPackages returns the packages that a Python interpreter cannot find, and none if it fails.
func (c *Config) missingPackages(ctx context.Context, python string, packages []string) []string {
	module := func(name string) string { return cmp.Or(pythonModules[name], name) }
	cmd := subprocess.Command(ctx, python, "-c", findModules)
	for _, name := range packages {
		cmd.Args = append(cmd.Args, module(name))
	}
	// Python imports from its working directory, so that must not be writable by others.
	cmd.Env, cmd.Dir = c.Env.List(), "/"
	out, err := subprocess.Stdout(cmd, maxOutput)
	if err != nil {
		return nil
	}
	missing := strings.Fields(out)
	installed := func(name string) bool { return !slices.Contains(missing, module(name)) }
	return slices.DeleteFunc(slices.Clone(packages), installed)
}

// LookPath finds a program on the PATH of env, which may differ from that of this process.
func LookPath(env config.Env, name string) (string, error) {
	if !strings.Contains(name, "/") {
		for _, dir := range filepath.SplitList(env.Get("PATH")) {
			if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil && filepath.IsAbs(path) {
				return path, nil
			}
		}
	}
	return exec.LookPath(name)
}

// maxOutput limits the output of a program, in bytes.
const maxOutput = 1 << 20

// pickedUp matches the lines in which a JVM repeats options from its environment, before any error.
var pickedUp = regexp.MustCompile(`(?m)^(NOTE: )?Picked up \w+: .*$`)

// run asks a program for its version, which read takes from the output.
func (c *Config) run(ctx context.Context, read func(string, *clusterpb.Program), path, flag string) *clusterpb.Program {
	out := &clusterpb.Program{Path: path}
	cmd, said := subprocess.Command(ctx, path, flag), &subprocess.Output{Limit: maxOutput, Head: true}
	cmd.Env, cmd.Stdout, cmd.Stderr = c.Env.List(), said, said
	err := cmd.Run()
	read(said.String(), out)
	if out.GetVersion() != "" {
		return out
	}
	line, _, _ := strings.Cut(strings.TrimSpace(pickedUp.ReplaceAllString(said.String(), "")), "\n")
	out.Problem = "did not report its version: " + line
	if err != nil {
		out.Problem = "failed to run: " + err.Error() + " " + line
	}
	return out
}
