//go:build realspark

package containers

import (
	"fmt"
	"strings"
	"testing"
)

// usersPrelude adds the users ana and bob once, and defines "as USER COMMAND...". Ana has a file and a secret.
const usersPrelude = `as() { (FIRESTEEL_TOKEN=$(cat "$1.token"); export FIRESTEEL_TOKEN; shift; "$@"); }
if [ ! -e bob.token ]; then
  for user in ana bob; do clusterctl users add $user | grep -o -m 1 'fs-user-[a-z0-9-]*' >$user.token; done
  echo made-up-4711 >private
  as ana clusterctl secrets set db --from-file private
  as ana clusterctl run --detach --memory 64m -- true >first
  as ana clusterctl run attach "$(cat first)"
  as ana clusterctl storage cp private 'storage:~/default/file'
fi
`

// privacyScript has Bob look at Ana's file and processes while her command is running on the same worker. Then she
// reads and changes the file.
const privacyScript = usersPrelude + `run="clusterctl run --memory 64m"
own=/srv/firesteel/users/ana/default
as ana $run --secret DB=db -- sh -ec "touch /tmp/started-$$; until [ -e /tmp/looked-$$ ]; do sleep 0.1; done
  touch $own/file $own/new; echo ana is \$(id -u) and reads \$(cat $own/file)" >of-ana &
as bob $run -- sh -c "until [ -e /tmp/started-$$ ]; do sleep 0.1; done
  echo bob is \$(id -u) with \$(grep ^CapEff /proc/self/status)
  { cat $own/file; cat /proc/[0-9]*/environ /run/firesteel/worker/* /var/lib/firesteel/worker/security/*; } 2>&1 |
    grep -ao 'made-up-471[1]\|PRIVATE KE[Y]\|fs-worke[r]-' | xargs echo bob finds:
  touch /tmp/looked-$$"
wait $!
cat of-ana`

// wantedPrivacy matches the output of privacyScript.
const wantedPrivacy = `(?s)bob is 2100000002 with CapEff: 0+\n.*bob finds:\n.*ana is 2100000001 and reads made-up-4711`

// TestComposeKeepsUsersApart begins with workers that cannot switch accounts, as those of version 0.9.0 could not.
// They serve only Ana. With the workers of compose.yaml, both users run work, and Ana keeps her file.
func TestComposeKeepsUsersApart(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	services := readCompose(t, map[string]string{"SPARK_VERSION": "3.5.9"})
	p := &project{newEngine(t, buildImage(t, services["w1"].Build.Args)), services, map[string]*container{}}
	privileged := services["w1"]
	for _, name := range []string{"w1", "w2"} {
		s := services[name]
		s.User, s.CapAdd = "", nil
		services[name] = s
	}
	p.up()
	client := p.containers["client"]
	sh := func(script string) []string { return []string{"sh", "-ec", usersPrelude + script} }
	client.exec(sh(`as bob clusterctl run --detach --memory 64m -- sh -c 'id -u' >job`)...)
	client.until(`cannot switch Unix accounts, so it serves only user ana`,
		sh(`as bob clusterctl explain $(cat job)`)...)
	for _, command := range []string{"ls users/ana", "cp private storage:~/file"} {
		out := client.exec(sh(fmt.Sprintf("! as bob clusterctl storage %s", command))...)
		if !strings.Contains(out, "its account belongs to another user") {
			t.Errorf("bob's storage %s prints %s, want a refusal", command, out)
		}
	}

	// Only w1 returns, so that the commands of both users meet there.
	p.containers["w2"].kill()
	p.containers["w1"].kill()
	services["w1"] = privileged
	p.create("w1")
	p.start("w1")
	client.until(`(?m)^2100000002$`, sh(`as bob clusterctl run attach $(cat job)`)...)
	client.until(wantedPrivacy, "sh", "-ec", privacyScript)

	// Spark runs under a generated account, and the worker can stop it.
	client.write("owner.py", ownerJob)
	client.until(`tasks run as \{2100000002\}`, sh(`as bob clusterctl submit --executor-memory 512m /tmp/owner.py`)...)
	out := client.exec(sh(`as ana clusterctl run --detach --memory 64m -- sh -c \
  'setsid flock /srv/firesteel/users/ana/lock sleep 600 & exec sleep 600'
! clusterctl users remove ana
`)...)
	if !strings.Contains(out, "user ana still has applications or drivers") {
		t.Errorf("users remove prints %s, want a refusal", out)
	}
	locked := `[ -e /srv/firesteel/users/ana/lock ] && ! flock --nonblock /srv/firesteel/users/ana/lock true`
	p.containers["w1"].until(``, "sh", "-ec", locked)
	client.exec("clusterctl", "users", "remove", "ana", "--kill")
	p.containers["w1"].until(``, "flock", "--nonblock", "/srv/firesteel/users/ana/lock", "true")
}

const ownerJob = `import os
from pyspark import SparkContext

print("tasks run as", set(SparkContext().parallelize(range(2)).map(lambda _: os.getuid()).collect()))
`
