//go:build realspark && providers

package containers

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// kubernetes is a real API server with its controllers. The test takes the place of the kubelet and of DNS.
type kubernetes struct {
	*engine
	tools, dir string
	dns        *clusterDNS
	pods       map[string]*container // that were started, by name
}

func newKubernetes(t *testing.T, e *engine) *kubernetes {
	cache, err := spark.CacheDir()
	check(t, err)
	k := &kubernetes{engine: e, tools: filepath.Join(cache, "providers", "kubernetes", "bin"), dir: t.TempDir(),
		pods: map[string]*container{}}
	host, err := e.net.Host("api")
	check(t, err)
	shell(t, `cd "$1"; openssl genrsa -out key 2>/dev/null; echo admin,admin,1,system:masters >tokens
cat >config <<EOF
{"apiVersion": "v1", "kind": "Config", "current-context": "c", "users": [{"name": "u", "user": {"token": "admin"}}],
 "clusters": [{"name": "c", "cluster": {"server": "https://$2:6443", "certificate-authority": "$1/apiserver.crt"}}],
 "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}
EOF`, k.dir, host.IP.String())
	start := func(name, args string) {
		_, err := e.run.Start(host.Place(proc.Config{Name: name, Path: filepath.Join(k.tools, name), Dir: k.dir,
			Args: strings.Fields(args)}))
		check(t, err)
	}
	start("etcd", "--data-dir=etcd")
	start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379 --cert-dir=. --token-auth-file=tokens "+
		"--authorization-mode=RBAC --service-account-key-file=key --service-account-signing-key-file=key "+
		"--service-account-issuer=test --service-cluster-ip-range=10.96.0.0/24 --advertise-address="+host.IP.String())
	k.until("the API server", func() error { _, err := k.try("", "kubectl", "get", "--raw=/readyz"); return err })
	start("kube-controller-manager", "--kubeconfig=config --leader-elect=false --secure-port=0 "+
		"--controllers=statefulset,job,garbagecollector,serviceaccount,resourcequota")
	k.dns = startDNS(t, e.net)
	return k
}

func (k *kubernetes) try(input, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(k.t.Context(), program, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+filepath.Join(k.dir, "config"), "HOME="+k.dir)
	var said strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &said
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, args, err, &said)
	}
	return string(out), nil
}

func (k *kubernetes) do(program string, args ...string) string {
	k.t.Helper()
	out, err := k.try("", program, args...)
	check(k.t, err)
	return out
}

func (k *kubernetes) until(what string, done func() error) {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(k.t.Context(), patience)
	defer cancel()
	check(k.t, client.Poll(ctx, what, func(context.Context) error { return done() }))
}

func (k *kubernetes) secret(name, key string) (string, error) {
	encoded, err := k.try("", "kubectl", "get", "secret", name, "--output=jsonpath={.data."+key+"}")
	value, _ := base64.StdEncoding.DecodeString(encoded)
	return string(value), err
}
