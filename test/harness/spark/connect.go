package spark

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// connectVersion is the version of pyspark-client that scripts/setup installs.
const connectVersion = "4.3.0"

// ConnectClient is pyspark-client in a virtual environment without jars.
type ConnectClient struct {
	Python string
	Server Release // of the same version
}

// FindConnectClient returns the client from the cache.
func FindConnectClient() (ConnectClient, error) {
	server, err := Find(connectVersion)
	if err != nil {
		return ConnectClient{}, err
	}
	venv := filepath.Join(filepath.Dir(server.Venv), "pyspark-client-"+connectVersion)
	if _, err := os.Stat(filepath.Join(venv, ".complete")); err != nil {
		return ConnectClient{}, fmt.Errorf("pyspark-client not found, run scripts/setup: %w", err)
	}
	return ConnectClient{Python: filepath.Join(venv, "bin", "python"), Server: server}, nil
}

// Program returns the path of a file in jobs/, by its name without .py.
func (ConnectClient) Program(run *proc.Run, name string) (string, error) { return program(run, name) }

// Start runs a file in jobs/ without access to Java.
func (c ConnectClient) Start(run *proc.Run, name string, args ...string) (*proc.Process, error) {
	path, err := c.Program(run, name)
	if err != nil {
		return nil, err
	}
	return run.Start(proc.Config{Name: name, Path: c.Python, Args: append([]string{path}, args...),
		Env: c.Env(filepath.Dir(c.Python))})
}

// Env returns the environment of a host without Java and Spark, whose PATH is path.
func (ConnectClient) Env(path string) []string {
	return []string{"PATH=" + path, "PYTHONUNBUFFERED=1", "JAVA_HOME", "SPARK_HOME", "SPARK_CONF_DIR", "MASTER",
		"PYTHONPATH", "PYTHONHOME", "SPARK_REMOTE", "SPARK_CONNECT_AUTHENTICATE_TOKEN", "FIRESTEEL_CONNECT_URL",
		"no_grpc_proxy=127.0.0.1,localhost"}
}
