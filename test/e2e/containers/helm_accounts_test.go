//go:build realspark && providers

package containers

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestProviderKubernetesAccounts installs the chart under restricted Pod Security, where its workers serve only one
// user, and upgrades it to workers that switch accounts.
func TestProviderKubernetesAccounts(t *testing.T) {
	k := newStrictKubernetes(t, "3.5.9")
	enforce := func(level string) {
		k.do("kubectl", "label", "--overwrite", "namespace", "default", "pod-security.kubernetes.io/enforce="+level)
	}
	rejects := func(want string, args ...string) {
		t.Helper()
		out, err := k.try("", filepath.Join(k.tools, "helm"), args...)
		if err == nil || !strings.Contains(out+err.Error(), want) {
			t.Fatalf("helm %s: error = %v, want %q\n%s", args[0], err, want, out)
		}
	}
	const values = "--set=image=firesteel,sharedStorage.size=1Gi,workers.cores=4,workers.memory=2g,workers.max=2"
	enforce("restricted")
	rejects("enforces the restricted Pod Security Standard", "install", "spark", chart, values)
	k.helm("install", "spark", chart, values, "--set=podSecurityContext.runAsNonRoot=true")
	k.awaitPools()
	token, err := k.secret("spark-tokens", "admin")
	check(t, err)
	l := k.newLaptop()
	l.shell(`admin, administrator`, "clusterctl login --address localhost "+token)
	l.shell(`cannot switch Unix accounts, so it serves only user ana`, usersPrelude+
		`as bob clusterctl run --detach --memory 64m -- id -u >job; as bob clusterctl explain "$(cat job)"`)
	l.shell(``, usersPrelude+`as ana clusterctl run --detach --memory 64m -- sh -ec 'cd /srv/firesteel/users/ana/default
  touch started; until [ -e released ]; do sleep 0.1; done; cat file >late; echo "$(id -u) has written"' >earlier
until as ana clusterctl storage ls 'users/ana/default' | grep started; do :; done`)

	enforce("baseline")
	rejects("set spark.firesteel.worker.isolateUsers to true", "upgrade", "spark", chart, values)
	k.helm("upgrade", "spark", chart, values, `--set-json=properties={"spark.firesteel.worker.isolateUsers": true}`)
	k.awaitPools()
	l.shell(`(?m)^2100000002$`, usersPrelude+`as bob clusterctl run attach "$(cat job)"`)

	// Ana's earlier command keeps her directory after a new one has taken it over, and then leaves her its file.
	l.shell(`(?s)10001 has written.*2100000001 reads made-up-4711`, usersPrelude+`own=/srv/firesteel/users/ana/default
finish() { as ana clusterctl run attach "$(as ana clusterctl run --detach --memory 64m -- sh -ec "$1")"; }
finish "touch $own/released"
as ana clusterctl run attach "$(cat earlier)"
as ana clusterctl driver wait "$(cat earlier)"
finish "echo >>$own/late; echo \$(id -u) reads \$(cat $own/late)"`)
	l.shell(wantedPrivacy, privacyScript)
}
