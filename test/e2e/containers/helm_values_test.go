//go:build realspark && providers

package containers

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/pools"
)

// TestProviderKubernetesValues applies the rendered chart with nearly all values, as Argo CD does.
func TestProviderKubernetesValues(t *testing.T) {
	k := newStrictKubernetes(t, "3.5.9")
	shell(t, `cd "$1"; openssl req -x509 -newkey rsa:2048 -nodes -keyout web.key -out web.crt -subj /CN=web \
-addext subjectAltName=DNS:localhost 2>/dev/null`, k.dir)
	certificate := filepath.Join(k.dir, "web.crt")
	k.do("kubectl", "create", "secret", "tls", "web", "--cert="+certificate, "--key="+filepath.Join(k.dir, "web.key"))
	k.do("kubectl", "create", "secret", "generic", "sso", "--from-literal=clientSecret=a b")
	apply := func(workers int) {
		t.Helper()
		_, err := k.try(k.helm("template", "spark", chart, "--values=testdata/all-values.yaml",
			fmt.Sprint("--set=workers.max=", workers)), "kubectl", "apply", "--filename=-")
		check(t, err)
	}
	apply(11)
	k.awaitPools()
	token, err := k.secret("spark-tokens", "admin")
	check(t, err)
	l := k.newLaptop()
	l.shell(`admin, administrator`, "clusterctl login --address localhost "+token)
	for _, workers := range []int{12, 11} {
		apply(workers)
		k.awaitPools()
		l.shell(fmt.Sprintf(`(?s)max: %d\n.*name: other`, workers), "clusterctl pools export")
	}
	for _, setting := range []string{`defaultCores +9`, `retainedDrivers +2000000`, `jobs.quota +2g `,
		`oidc.clientId +firesteel`, `oidc.clientSecret`} {
		l.shell(setting, "clusterctl settings")
	}
	l.shell(`sc://spark.example:15002`, "clusterctl env --connect")
	l.shell(`ok`, "curl --silent --fail --cacert "+certificate+" https://localhost:8080/readyz")
	l.shell(`a \$b too\nspark.deploy.defaultCores 7`, `clusterctl run --memory 64m -- sh -ec \
'ls /more /patched /shared; echo "$SITE $PATCHED"; cat /etc/firesteel/conf/spark-defaults.conf'`)
	l.shell(`^registry large data 600 3Gi 2 true$`, `kubectl get pods --selector=firesteel-pool=workers --output=\
'jsonpath={..imagePullSecrets[0].name} {..nodeSelector.kind} {..labels.team} {..terminationGracePeriodSeconds} '\
'{..limits.memory} {..limits.cpu} {..ownerReferences[0].controller}'`)

	// The Job's token is the one that the Secret had at the start.
	l.shell(``, `clusterctl tokens rotate "$(clusterctl tokens list | awk '/administrator/ { print $1 }')"`)
	apply(13)
	if _, output, code := k.awaitPoolJob(); code == 0 || !strings.Contains(output, "the Secret spark-tokens") {
		t.Errorf("with a revoked token, the Job has exit code %d:\n%s", code, output)
	}

	t.Run("values of the first chart", func(t *testing.T) {
		old := filepath.Join(t.TempDir(), "chart")
		shell(t, `cp -r "$1" "$2"; cp testdata/values-0.1.0.yaml "$2/values.yaml"`, chart, old)
		k.helm("install", "old", old, "--set=image=firesteel", "--dry-run=server")
	})
	t.Run("reasons", func(t *testing.T) { testReasons(t, k) })
}

// testReasons checks what the provider reports for the statuses that a kubelet gives a pod.
func testReasons(t *testing.T, k *kubernetes) {
	provider := pools.Programs{MasterURL: func() string { return "spark://m1:7077" }}
	pool := &fsm.PoolSpec{Name: "reasons", Provider: "kubernetes", Options: map[string]string{"image": "x",
		"kubeconfig": filepath.Join(k.dir, "config"),
		"patch":      `{"spec": {"nodeName": "node", "securityContext": {"runAsNonRoot": true}}}`}}
	pool.Worker.Cores, pool.Worker.MemoryMB = 1, 512
	container := func(phase, state string) string {
		return fmt.Sprintf(`{"phase": %q, "containerStatuses": [{"name": "worker", "state": %s}]}`, phase, state)
	}
	want := map[string]pools.Status{}
	for status, listed := range map[string]pools.Status{
		container("Running", `{"running": {}}`): {Phase: pools.Running},
		container("Pending", `{"waiting": {"reason": "ImagePullBackOff", "message": "pull \"x\""}}`): {
			Phase: pools.Running, Detail: `ImagePullBackOff: pull "x"`},
		container("Pending", `{"waiting": {"reason": "InvalidImageName"}}`): {
			Phase: pools.Failed, Detail: "InvalidImageName"},
		container("Failed", `{"terminated": {"reason": "Error", "exitCode": 6, "message": "a\nb\tc\n"}}`): {
			Phase: pools.Exited, Detail: "Error: a b c"},
		`{"phase": "Failed", "reason": "Evicted", "message": "low on memory"}`: {
			Phase: pools.Exited, Detail: "Evicted: low on memory"},
	} {
		name := fmt.Sprint("reasons-", len(want))
		want[name] = listed
		_, err := provider.Start(t.Context(), pool, name, "token")
		check(t, err)
		k.do("kubectl", "patch", "pod", name, "--subresource=status", "--type=merge", `--patch={"status": `+status+"}")
	}
	got, err := provider.List(t.Context(), pool)
	if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
