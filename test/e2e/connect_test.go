//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// connectUser is a user on a host that has clusterctl and pyspark-client, but no Java.
type connectUser struct {
	*secureCluster
	client     spark.ConnectClient
	name, home string
	gateways   string // host:port of the load balancer
}

func (u connectUser) add(name string) connectUser {
	u.Helper()
	u.name, u.home = name, u.TempDir()
	u.exits(u.shell(u.admin.do(0, "users", "add", name)), 0)
	return u
}

func (u connectUser) shell(script string) *proc.Process {
	u.Helper()
	p, err := u.Cluster.Run.Start(proc.Config{Name: "connect-" + u.name, Path: "sh", Args: []string{"-ec", script},
		Dir: u.home, Env: append(u.client.Env(filepath.Dir(suite.control)+":"+filepath.Dir(u.client.Python)),
			"XDG_CONFIG_HOME="+u.home, "FIRESTEEL_TOKEN", "CLUSTERCTL_ADDRESS")})
	u.must(err)
	return p
}

// python runs steps of connect_user.py after clusterctl env, with the load balancer's port in the URL.
func (u connectUser) python(steps string) *proc.Process {
	u.Helper()
	program, err := u.client.Program(u.Cluster.Run, "connect_user")
	u.must(err)
	return u.shell(useCluster + `SPARK_REMOTE="sc://` + u.gateways + `/;${SPARK_REMOTE#sc://127.0.0.1:*/;}"; ` +
		"exec python " + shell.Quote(program) + " " + steps)
}

// jdbc runs a query with Spark's JDBC driver, as the user guide describes.
func (u connectUser) jdbc(query string) *proc.Process {
	u.Helper()
	java, err := spark.JavaHome()
	u.must(err)
	source, err := filepath.Abs("testdata/ConnectJdbc.java")
	u.must(err)
	classes := u.TempDir()
	u.must(spark.Compile(u.ctx, u.client.Server, classes, source))
	jars := filepath.Join(u.client.Server.Home, "jars")
	return u.shell(useCluster + "PATH=" + shell.Quote(filepath.Join(java, "bin")) + `
keytool -importcert -noprompt -file "$GRPC_DEFAULT_SSL_ROOTS_FILE_PATH" -keystore trust.p12 -storepass changeit
exec java -XX:TieredStopAtLevel=1 --add-opens=java.base/java.nio=ALL-UNNAMED \
  -Djavax.net.ssl.trustStore=trust.p12 -Djavax.net.ssl.trustStorePassword=changeit \
  -cp ` + shell.Quote(classes+":"+jars+"/connect-repl/*:"+jars+"/*") + ` ConnectJdbc \
  "jdbc:sc://` + u.gateways + `/;server=default;use_ssl=true;token=$SPARK_CONNECT_AUTHENTICATE_TOKEN" ` + shell.Quote(query))
}

// TestSparkConnect: two users of a secured cluster run unmodified clients after nothing but their login
// and clusterctl env. Each gets one server. A query survives the kill of its gateway, which is the leader,
// and every failure is one clear error.
func TestSparkConnect(t *testing.T) {
	t.Parallel()
	client, err := spark.FindConnectClient()
	if err != nil {
		t.Fatal(err)
	}
	s := secureClusterOf(t, cluster.Config{Cores: 4, Homes: []spark.Release{client.Server},
		MasterArgs: cluster.ConnectArgs, // a spare would count as a server
		Properties: merged(oneAccount, map[string]string{"spark.firesteel.connect.autoWarm.max": "0"})})
	s.whole()
	gateways, err := s.ConnectBalancer(s.ctx)
	s.must(err)
	host := connectUser{secureCluster: s, client: client, gateways: gateways}
	ana, bob := host.add("ana"), host.add("bob")

	session := ana.python("features failover lost")
	s.exits(bob.python("errors"), 0)
	halfOfRows := regexp.MustCompile(`^ROW 3$`)
	s.said(session, halfOfRows)
	server := s.connectServers(1)[0].PID // none of the errors has started one

	s.failover()
	other, jdbc := bob.python("impersonate"), ana.jdbc("select sum(n) from private")
	s.must(os.WriteFile(filepath.Join(ana.home, "killed"), nil, 0o644))
	s.said(session, regexp.MustCompile(`^DONE failover`))
	s.said(jdbc, regexp.MustCompile(`^JDBC 6$`))
	s.exits(other, 0)
	s.connectServers(2)

	s.must(os.WriteFile(filepath.Join(ana.home, "next"), nil, 0o644))
	_, err = session.WaitNext(s.ctx, session.Find(regexp.MustCompile(`^DONE failover`))[0].N, halfOfRows)
	s.must(err)
	s.must(syscall.Kill(server, syscall.SIGKILL))
	s.exits(session, 0)
}

// connectServers returns the running Connect servers, and checks their number.
func (s *secureCluster) connectServers(want int) []proc.Info {
	s.Helper()
	all, err := s.ConnectServers()
	s.must(err)
	if len(all) != want {
		s.Fatalf("want %d Connect servers, got %v", want, all)
	}
	return all
}
