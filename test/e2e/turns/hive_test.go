//go:build realspark

package turns

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// server starts Spark below ServerStorage, see testdata/Server.java. root is the storage directory.
func server(t testing.TB, root, id string, options ...string) *jvm {
	t.Helper()
	scope.Must(t, os.MkdirAll(filepath.Join(root, storage.Users), 0o700))
	for _, pkg := range []string{"lang", "lang.invoke", "net", "nio", "util"} {
		options = append(options, "--add-opens=java.base/java."+pkg+"=ALL-UNNAMED")
	}
	return start(t, id, spark4, "*.jar", []string{storage.Variable + "=" + root, "SPARK_LOCAL_IP=127.0.0.1"},
		append(options, "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "-Xmx1g", "-Dspark.ui.enabled=false",
			"-Dspark.driver.host=localhost", "-Dspark.sql.shuffle.partitions=1", "-D"+storage.Setting+"="+root,
			"-Dspark.plugins.defaultList="+jars.Writes.Class, "firesteel.ServerStorage", "unused.jar", "Server")...)
}

func catalogIn(t *testing.T, root string) catalog {
	return catalog{t, filepath.Join(root, "users", "ana", "default", "metastore_db")}
}

func TestServersCreateTheCatalogAndAppendAtOnce(t *testing.T) {
	const appends = 6
	root := t.TempDir()
	var servers []*jvm
	for i := range 3 {
		servers = append(servers, server(t, root, fmt.Sprint("driver-", i)))
	}
	for _, s := range servers {
		s.expect("conf "+storage.TakesTurnsProperty, "true")
	}
	for _, s := range servers {
		s.send("SHOW DATABASES")
	}
	for _, s := range servers {
		if got := s.result(); got != "default" {
			t.Fatalf("databases = %q, want default", got)
		}
	}
	notebook, job, killed := servers[0], servers[1], servers[2]
	job.do("CREATE TABLE sales (id INT, writer INT, day INT) USING parquet PARTITIONED BY (day)")
	notebook.expect("SELECT count(*) FROM sales", "0")
	for writer, s := range servers {
		for day := range appends {
			s.send(fmt.Sprintf("INSERT INTO sales SELECT id, %d, %d FROM range(0, 10, 1, 2)", writer, day))
		}
	}
	killed.result()
	killed.result()
	c := catalogIn(t, root)
	await(t, "a turn of the third server", func() bool {
		return strings.Contains(c.holder(), killed.name) || len(killed.responses) == appends-2
	})
	killed.kill()
	for range appends {
		notebook.result()
		job.result()
	}
	notebook.do("REFRESH TABLE sales")
	notebook.expect("SELECT writer, count(*) FROM sales WHERE writer < 2 OR day < 2 GROUP BY 1 ORDER BY 1",
		fmt.Sprintf("0,%d 1,%[1]d 2,20", 10*appends))
	job.do("DROP TABLE sales")
	notebook.expect("SHOW TABLES", "")
}

// The task that is killed is the first on its executor to have written a file.
func TestKilledWriterLeavesItsExecutorUsable(t *testing.T) {
	s := server(t, t.TempDir(), "driver")
	s.send("interrupt a writer")
	s.response() // the task may fail
	s.do("CREATE TABLE later USING parquet AS SELECT 1")
	s.expect("SELECT * FROM later", "1")
}

// Hive creates its tables in the first turns of a catalog that is no copy of the empty one.
func TestKillWhileHiveCreatesItsTables(t *testing.T) {
	root := t.TempDir()
	c := catalogIn(t, root)
	creator, next := server(t, root, "driver-0", builtByHive), server(t, root, "driver-1")
	creator.send("CREATE TABLE early (id INT) USING parquet")
	const ofAnEmptyDatabase = 71
	await(t, "Hive creates tables", func() bool {
		files, _ := filepath.Glob(c.path + "/seg0/*.dat")
		return len(files) > ofAnEmptyDatabase+12
	})
	creator.kill()
	next.do("CREATE TABLE sales USING parquet PARTITIONED BY (day) AS SELECT 1 AS id, 2 AS day")
	next.expect("SHOW PARTITIONS sales", "day=2")
}

// The error must be the statement's own message, both in Hive's start and later.
func TestStatementNamesAPausedHolder(t *testing.T) {
	root := t.TempDir()
	c := catalogIn(t, root)
	s, holder := server(t, root, "driver-0"), c.client("paused-server", spark4)
	for _, table := range []string{"first", "second"} {
		holder.do("hold")
		holder.signal(syscall.SIGSTOP)
		s.expect("VALUES (1)", "1")
		s.fails("CREATE TABLE "+table+" (id INT) USING parquet", "is held by paused-server, which has not responded")
		holder.signal(syscall.SIGCONT)
		holder.do("commit")
		await(t, "the turn ends", func() bool { return c.holder() == "" })
		s.do("CREATE TABLE " + table + " (id INT) USING parquet")
		if got, want := c.holder(), "server driver-0 on localhost"; got != want && got != "" {
			t.Errorf("holder = %q, want %q", got, want)
		}
	}
	s.expect("SHOW TABLES", "default,first,false default,second,false")
}

// BenchmarkStatement alternates between a server with Derby's own driver and one that takes turns.
func BenchmarkStatement(b *testing.B) {
	const warmUp, pause = 15, 6 * time.Second // the pause ends a turn
	root := b.TempDir()
	servers := map[string]*jvm{"turns": server(b, root, "driver-0"), "plain": server(b, b.TempDir(), "driver-1",
		"-Dspark.hadoop."+storage.MetastoreURL+"=jdbc:derby:"+b.TempDir()+"/db;create=true")}
	tables := 0
	create := func(s *jvm) float64 {
		tables++
		began := time.Now()
		s.do(fmt.Sprintf("CREATE TABLE t%d (id INT) USING parquet", tables))
		return time.Since(began).Seconds()
	}
	for range warmUp {
		create(servers["plain"])
		create(servers["turns"])
	}
	times := map[string][]float64{}
	for b.Loop() {
		time.Sleep(pause)
		for name, s := range servers {
			times[name+"-after-pause"] = append(times[name+"-after-pause"], create(s))
		}
		for range 8 {
			for name, s := range servers {
				times[name] = append(times[name], create(s))
			}
		}
	}
	for name, seconds := range times {
		slices.Sort(seconds)
		b.ReportMetric(seconds[len(seconds)/2], "s/"+name)
	}
}

func TestSettingsOfTheMetastore(t *testing.T) {
	const url = "-Dspark.hadoop." + storage.MetastoreURL + "="
	for _, c := range []struct{ name, option, takesTurns, notice string }{
		{"outside", url + "jdbc:derby:/site/db", "false", "one server at a time"},
		{"upgrade", url + "jdbc:derby:db;upgrade=true", "false", "ConnectionURL has upgrade"},
		{"pool", "-Dspark.hadoop.datanucleus.connectionPool.maxPoolSize=5", "true",
			"Settings not applied: datanucleus.connectionPool.maxPoolSize"},
		{"system property", "-D" + storage.MetastoreURL + "=jdbc:derby:/site/db", "false", "/site/db"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := server(t, t.TempDir(), "driver-0", c.option)
			s.expect("conf "+storage.TakesTurnsProperty, c.takesTurns)
			if got := s.do("conf " + storage.NoticesProperty); !strings.Contains(got, c.notice) {
				t.Errorf("notices = %q, want %q in them", got, c.notice)
			}
		})
	}
}

func TestAttributesOfTheURLApply(t *testing.T) {
	root := t.TempDir()
	s := server(t, root, "driver-0", "-Dspark.hadoop."+storage.MetastoreURL+
		"=jdbc:derby:own/db;create=true;dataEncryption=true;bootPassword=a-long-password")
	s.do("CREATE DATABASE shop")
	c := catalog{t, filepath.Join(root, "users", "ana", "default", "own", "db")}
	await(t, "the turn ends", func() bool { return c.holder() == "" })
	c.client("without-password", spark4).fails("hold", "Failed to start database")
	s.expect("SHOW DATABASES", "default shop")
}

// With jars of its own, Hive has an isolated class loader, and its own Derby.
func TestIsolatedHiveTakesTurns(t *testing.T) {
	release, err := spark.Find(spark.DefaultVersions[spark4])
	scope.Must(t, err)
	root := t.TempDir()
	s := server(t, root, "driver-0", "-Dspark.sql.hive.metastore.jars=path",
		"-Dspark.sql.hive.metastore.jars.path=file://"+release.Home+"/jars/*.jar")
	s.do("CREATE DATABASE shop")
	other := catalogIn(t, root).client("other", spark4)
	other.do("hold")
	other.do("commit")
	s.expect("SHOW DATABASES", "default shop")
}
