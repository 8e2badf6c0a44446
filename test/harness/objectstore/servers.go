package objectstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// command returns a program of the cache directory.
func (s *Store) command(program string, args ...string) *exec.Cmd {
	cache, err := spark.CacheDir()
	scope.Must(s.t, err)
	cmd := exec.CommandContext(s.t.Context(), filepath.Join(cache, program), args...)
	cmd.Dir, cmd.Env = s.dir, []string{"HOME=" + s.dir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func (s *Store) minIO() *exec.Cmd {
	cmd := s.command("minio-server/bin/minio", "server", "--address", s.Admin.EndpointURL().Host, "--certs-dir", s.dir,
		filepath.Join(s.dir, "data"))
	admin := s.Keys[Administrator]
	cmd.Env = append(cmd.Env, "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_ROOT_USER="+admin.ID,
		"MINIO_ROOT_PASSWORD="+admin.Secret)
	return cmd
}

// seaweedFS returns the command of the server. The master, the volume server and the filer check no keys, so they
// listen only on loopback.
func (s *Store) seaweedFS() *exec.Cmd {
	s.writeIdentities()
	args := []string{"-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=256", "-volume.max=200",
		"-volume.minFreeSpace=0", "-filer", "-filer.localSocket=filer.sock", "-s3", "-s3.config=s3.json",
		"-s3.localSocket=s3.sock", fmt.Sprint("-s3.port.iceberg=", s.ports[8]), "-s3.ip.bind=" + s.config.IP}
	if s.config.TLS {
		args = append(args, "-s3.cert.file=public.crt", "-s3.key.file=private.key")
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		http, grpc := s.ports[2*i], s.ports[2*i+1]
		args = append(args, fmt.Sprintf("-%s.port=%d", part, http), fmt.Sprintf("-%s.port.grpc=%d", part, grpc))
		s.t.Cleanup(func() { _ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, grpc)) }) // a fixed path
	}
	return s.command("seaweedfs/bin/weed", args...)
}

func (s *Store) writeIdentities() {
	var identities []map[string]any
	for name, keys := range s.Keys {
		var actions []string
		if name == Administrator {
			actions = []string{"Admin"}
		}
		for _, bucket := range s.config.Buckets[name] {
			actions = append(actions, "Read:"+bucket, "Write:"+bucket, "List:"+bucket, "Tagging:"+bucket)
		}
		identities = append(identities, map[string]any{"name": name, "credentials": []Keys{keys}, "actions": actions})
	}
	text, err := json.Marshal(map[string]any{"identities": identities})
	scope.Must(s.t, errors.Join(err, os.WriteFile(filepath.Join(s.dir, "s3.json"), text, 0o600)))
}

func (s *Store) createTableBucket(name string) {
	shell := s.command("seaweedfs/bin/weed", "shell", fmt.Sprintf("-master=127.0.0.1:%d.%d", s.ports[2], s.ports[3]))
	shell.Stdin = strings.NewReader("s3tables.bucket -create -account admin -name " + name + "\n")
	if out, err := shell.CombinedOutput(); err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
	s.REST = fmt.Sprintf("http://%s:%d", s.config.IP, s.ports[8])
}
