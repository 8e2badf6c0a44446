package teamcatalog

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestCheck(t *testing.T) {
	const plain = "hunter2-plain"
	for _, c := range []struct{ key, value, variable, want string }{
		{"spark.sql.catalog.lake.token", "${env.TOKEN}", "TOKEN", ""},
		{"spark.databricks.delta.optimizeWrite.enabled", "true", "", ""},
		{"spark.hadoop.fs.s3a.aws.credentials.provider", "org.acme.Provider", "", ""},
		{"spark.sql.catalog.lake.uri", "jdbc:postgresql://db:5432/lake?password=${env.P}", "P", ""},
		{"spark.sql.catalog.lake.uri", "https://catalog.example:8181/api", "", ""},
		{"spark.sql.catalog.lake.token", "${env.TOKEN}", "", "add --secret TOKEN=NAME"},
		{"spark.sql.ansi.enabled", "true", "TOKEN", "secret not used"},
		{"spark.hadoop.fs.s3a.secret.key", plain, "", "secret in the value"},
		{"spark.hadoop.javax.jdo.option.ConnectionPassword", plain, "", "secret in the value"},
		{"spark.sql.catalog.lake.uri", "jdbc:postgresql://db/lake?password=" + plain, "", "secret in the value"},
		{"spark.sql.catalog.lake.uri", "https://ana:" + plain + "@catalog.example", "", "secret in the value"},
		{"spark.hadoop.fs.azure.account.key.lake.dfs.core.windows.net", plain, "", "secret in the value"},
		{"spark.sql.catalog.lake.header.Authorization", plain, "", "secret in the value"},
		{"spark.sql.catalog.lake.s3.secret-access-key", plain, "", "secret in the value"},
		{"spark.jars.packages", "org.acme:lib:1", "", "cannot belong to a catalog"},
		{"spark.executor.memory", "2g", "", "cannot belong to a catalog"},
		{"spark.firesteel.secret.A", "b", "", "cannot belong to a catalog"},
		{"spark.sql.a b", "c", "", "invalid setting"},
		{"spark.sql.warehouse.dir", " ", "", "name no metastore"},
	} {
		catalog := &clusterpb.TeamCatalog{Name: "lake", Secrets: map[string]string{},
			Properties: map[string]string{"spark.sql.warehouse.dir": "s3a://lake/a"}}
		if catalog.Properties[c.key] = c.value; c.variable != "" {
			catalog.Secrets[c.variable] = "name"
		}
		got := ""
		if err := Check(catalog); err != nil {
			got = err.Error()
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, plain) {
			t.Errorf("%s=%s: %q, want %q", c.key, c.value, got, c.want)
		}
	}
}

func TestRenameVariables(t *testing.T) {
	got := RenameVariables("${env.ID}:${env.KEY} ${user.name}", "P_")
	if got != "${env.P_ID}:${env.P_KEY} ${user.name}" {
		t.Error(got)
	}
}
