//go:build realspark

package differential

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func TestKeptCatalogOutranksTheWorkersFile(t *testing.T) {
	dir, release := t.TempDir(), releaseOfServers(t)
	java, err := spark.JavaHome()
	check(t, err)
	check(t, spark.Compile(t.Context(), release, dir, "testdata/KeptCatalog.java"))
	sales := &clusterpb.TeamCatalog{Name: "sales", Properties: map[string]string{appconf.SQLWarehouseDirKey: "/team"}}
	for name, content := range map[string][]byte{"catalog.jar": jars.Catalog.Bytes(), "writes.jar": jars.Writes.Bytes(),
		"catalogs": config.FormatProperties(teamcatalog.File([]*clusterpb.TeamCatalog{sales}, "sales"))} {
		check(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(java, "bin", "java"),
		"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "-cp", ".:*:"+filepath.Join(release.Home, "jars", "*"),
		"KeptCatalog", teamcatalog.KeptProperty, teamcatalog.OverriddenPrefix)
	var log strings.Builder
	cmd.Dir, cmd.Stderr = dir, &log
	cmd.Env = []string{teamcatalog.FileVariable + "=catalogs", "SPARK_LOCAL_IP=127.0.0.1"}
	out, err := cmd.Output()
	const want = "default: /site\nkept: /team\nprogram: /own\n" +
		"with the catalog: none none none\n" +
		"own warehouse: thrift://site site in-memory\n" +
		"no catalog: thrift://site own in-memory\n" +
		"selected by the site: /team\n"
	if err != nil || string(out) != want {
		t.Errorf("warehouses = %q, %v; want %q\n%s", out, err, want, log.String())
	}
	const warning = "team catalog sales overrides spark.hadoop.hive.metastore.uris"
	if !strings.Contains(log.String(), warning) {
		t.Errorf("the log lacks %q:\n%s", warning, log.String())
	}
}
