package redact

import (
	"strings"
	"testing"
)

const keyARN = "arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab"

func TestSecretsInProperties(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	properties := [][2]string{
		{"spark.sql.catalog.a.header.Authorization", "Bearer " + secret},
		{"spark.sql.catalog.a.credential", "client:" + secret},
		{"spark.sql.catalog.a.url", "jdbc:oracle:thin:scott/" + secret + "@db:1521/orcl"},
		{"spark.sql.catalog.a.url", `jdbc:oracle:oci:scott/"` + secret + `"@//db/orcl`},
		{"spark.sql.catalog.a.url", "jdbc:sqlserver://db;user=a;password=" + secret},
		{"spark.sql.catalog.a.url", "jdbc:databricks://db;UID=token;PWD=" + secret},
		{"spark.sql.catalog.a.uri", "jdbc:postgresql://db/a?user=a&password=" + secret},
		{"spark.mongodb.read.connection.uri", "mongodb://a:" + secret + "@db/a"},
		{"spark.executorEnv.REDIS_URL", "redis://:" + secret + "@cache"},
		{"spark.eventhubs.connectionString", "Endpoint=sb://a/;SharedAccessKeyName=a;SharedAccessKey=" + secret},
		{"spark.kafka.sasl.jaas.config", `a.PlainLoginModule required username="a" password="` + secret + `";`},
		{"spark.driver.extraJavaOptions", "-Xss4m -Ddb.pass=" + secret},
		{"spark.executor.extraJavaOptions", "-Djavax.net.ssl.keyStorePassword=" + secret},
		{"spark.executor.extraJavaOptions", "-Dpass=" + secret},
		{"spark.myapp.options", `{"user": "a", "apiKey": "` + secret + `"}`},
		{"spark.myapp.pem", "-----BEGIN PRIVATE KEY-----\n" + secret},
		{"spark.myapp.url", "https://a:" + secret + "@host/?token=" + secret},
		{"spark.myapp.api.key", "1234abcd-12ab-34cd-56ef-1234567890ab"},
	}
	for name := range strings.FieldsSeq(`es.net.http.auth.pass es.net.ssl.keystore.pass es.net.proxy.http.pass
		redis.auth executorEnv.DB_PASSWORD_PROD executorEnv.PGPASSWORD executorEnv.MYSQL_PWD executorEnv.DB_PASS
		executorEnv.AWS_ACCESS_KEY_ID executorEnv.OPENAI_KEY executorEnv.GITHUB_TOKEN_CI executorEnv.DB_PASSWORD2
		firesteel.driverEnv.SNOWFLAKE_PASSPHRASE cassandra.auth.password db.password.prod snowflake.sfPassword
		hadoop.fs.s3a.secret.key hadoop.fs.s3a.bucket.logs.session.token hadoop.fs.s3a.encryption.key
		hadoop.fs.s3n.awsSecretAccessKey hadoop.fs.oss.accessKeySecret hadoop.fs.gs.auth.service.account.private.key
		hadoop.fs.azure.account.key.file.dfs.core.windows.net hadoop.fs.azure.sas.data.a.blob.core.windows.net
		hadoop.fs.azure.sas.fixed.token.a.dfs.core.windows.net hadoop.parquet.encryption.key.list
		hadoop.fs.azure.account.oauth2.client.secret.a.dfs.core.windows.net hadoop.javax.jdo.option.ConnectionPassword
		sql.catalog.a.token sql.catalog.a.s3.secret-access-key sql.catalog.a.header.X-Api-Key
		schemaregistry.basic.auth.user.info firesteel.ui.oidc.clientSecret myapp.apikey myapp.accesstoken
		myapp.db.pass.prod executorEnv.DB_PASS_PROD`) {
		properties = append(properties, [2]string{"spark." + name, secret})
	}
	for _, p := range properties {
		name, value := p[0], p[1]
		shown := Property(name, value)
		if !IsSecret(name, value) || !MayBeSecret(name, value) || strings.Contains(shown, secret) {
			t.Errorf("%s=%s is shown as %q, want a redacted secret", name, value, shown)
		}
		if !IsSecret(name, shown) {
			t.Errorf("%s=%s is no longer recognized after its redaction", name, shown)
		}
		reference := strings.NewReplacer(`/"`+secret+`"`, "/${env:NAME}", secret, "${env:NAME}").Replace(value)
		if reference != value && !strings.HasPrefix(value, "-----") && IsSecret(name, reference) {
			t.Errorf("%s=%s is a secret, want a reference", name, reference)
		}
	}
}

func TestPropertiesThatOnlyLookLikeSecrets(t *testing.T) {
	t.Parallel()
	for name, value := range map[string]string{
		"hadoop.fs.s3a.server-side-encryption.key":                       keyARN,
		"hadoop.fs.s3a.bucket.a.encryption.key":                          "1234abcd-12ab-34cd-56ef-1234567890ab",
		"hadoop.fs.s3a.encryption.key":                                   "alias/spark",
		"hadoop.fs.s3a.encryption.algorithm":                             "SSE-KMS",
		"redaction.string.regex":                                         `password=\S+`,
		"sql.redaction.options.regex":                                    `(?i)url|token=.*`,
		"hadoop.fs.s3a.aws.credentials.provider":                         "a.Provider",
		"hadoop.fs.s3a.bucket.secret.connection.maximum":                 "96",
		"hadoop.fs.azure.sas.token.provider.type.a.dfs.core.windows.net": "a.Provider",
		"hadoop.fs.azure.account.auth.type.a.dfs.core.windows.net":       "OAuth",
		"hadoop.hadoop.security.credential.provider.path":                "jceks://file/etc/keys.jceks",
		"hadoop.hive.security.authorization.manager":                     "a.Manager",
		"hadoop.fs.gs.auth.service.account.json.keyfile":                 "/etc/gcs.json",
		"executorEnv.GOOGLE_APPLICATION_CREDENTIALS":                     "/etc/gcs.json",
		"executorEnv.TOKENIZERS_PARALLELISM":                             "0",
		"executorEnv.DB_PASSWORD_FILE":                                   "/run/secrets/db",
		"es.net.http.auth.user":                                          "elastic",
		"io.encryption.keySizeBits":                                      "256",
		"kerberos.renewal.credentials":                                   "keytab",
		"security.credentials.renewalRatio":                              "0.75",
		"shuffle.sort.bypassMergeThreshold":                              "200",
		"sql.catalog.secret":                                             "a.Catalog",
		"sql.catalog.secret.warehouse":                                   "abfss://data@a.dfs.core.windows.net/",
		"sql.catalog.a.token-refresh-enabled":                            "true",
		"sql.catalog.a.url":                                              "jdbc:oracle:thin:@//db:1521/orcl",
		"sql.catalog.b.url":                                              "jdbc:oracle:thin:/@wallet",
		"sql.analyzer.singlePassResolver.dualRunSampleRate":              "0.5",
		"sql.mapKeyDedupPolicy":                                          "LAST_WIN",
		"executorEnv.PARTITION_KEY":                                      "day",
		"myapp.partition.key":                                            "day",
		"driver.extraJavaOptions":                                        "-Dtoken.file=/etc/token -Dauth=kerberos",
	} {
		if name = "spark." + name; IsSecret(name, value) || Property(name, value) != value {
			t.Errorf("%s=%s is mistaken for a secret", name, value)
		}
	}
}

func TestTextHidesTheSecretsOfProperties(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"spark.redis.auth hunter2", "spark.es.net.http.auth.pass=hunter2", `"-Dspark.redis.auth=hunter2"`,
		`{"spark.redis.auth": "hunter2"}`, "cannot open jdbc:oracle:thin:scott/hunter2@db:1521/orcl",
	} {
		if got := Text(text); strings.Contains(got, "hunter2") {
			t.Errorf("Text(%q) = %q", text, got)
		}
	}
	const document = `[{"name": "spark.redis.auth", "value": "hunter2"}, {"spark.es.net.http.auth.pass": "hunter2"}]`
	if got, err := JSON([]byte(document)); err != nil || strings.Contains(string(got), "hunter2") {
		t.Errorf("JSON = %s, %v", got, err)
	}
}
