package catalog

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/config"
)

// psql runs a script as the superuser, with the catalog's name in the variable name, and returns its output.
func (s Spec) psql(ctx context.Context, script string) (string, error) {
	address := databasePattern.FindStringSubmatch(s.Database)
	cmd := exec.CommandContext(ctx, "psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align",
		"--set=ON_ERROR_STOP=1", "--set=name="+s.Name)
	cmd.Env = append([]string{"PGHOST=" + address[1] + address[2], "PGPORT=" + address[3], "PGUSER=postgres",
		"PGDATABASE=postgres", "PGCONNECT_TIMEOUT=10"}, os.Environ()...) // the last value applies
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(script), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("psql failed (%w); it must be installed, and connect as a superuser: check PGUSER "+
			"and PGPASSWORD\n%s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

// checkUnused returns an error if PostgreSQL has a role or a database of the catalog's name.
func (s Spec) checkUnused(ctx context.Context) error {
	kind, err := s.psql(ctx, `SELECT 'role' FROM pg_roles WHERE rolname = :'name'
		UNION ALL SELECT 'database' FROM pg_database WHERE datname = :'name' LIMIT 1;`)
	if err == nil && kind != "" {
		err = fmt.Errorf("PostgreSQL already has a %s called %s: choose another name with the same --group, or "+
			"restore %s in %s", kind, s.Name, siteFile, s.Dir())
	}
	return err
}

// createDatabase creates the role and the database if they are missing. It changes no existing role.
func (s Spec) createDatabase(ctx context.Context, password string) error {
	verifier, err := scramVerifier(password, []byte(rand.Text()))
	if err != nil {
		return err
	}
	_, err = s.psql(ctx, `\set verifier '`+verifier+`'
		SELECT format('CREATE ROLE %I LOGIN PASSWORD %L', :'name', :'verifier')
			WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \gexec
		SELECT format('CREATE DATABASE %I OWNER %1$I', :'name'),
				format('REVOKE ALL ON DATABASE %I FROM PUBLIC', :'name')
			WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'name') \gexec
`)
	return err
}

// scramVerifier returns what PostgreSQL stores for a password (RFC 5803), so that its log cannot have the password.
func scramVerifier(password string, salt []byte) (string, error) {
	const iterations = 4096
	salted, err := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size)
	key := func(label string) []byte {
		mac := hmac.New(sha256.New, salted)
		mac.Write([]byte(label))
		return mac.Sum(nil)
	}
	stored, text := sha256.Sum256(key("Client Key")), base64.StdEncoding.EncodeToString
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", iterations, text(salt), text(stored[:]),
		text(key("Server Key"))), err
}

// createSchema creates the missing tables of Hive's data model. Spark includes neither Hive's schema scripts nor
// its schematool.
func (s Spec) createSchema(ctx context.Context, settings *site, driver []byte) error {
	jars, err := filepath.Abs(filepath.Join(s.SparkHome, "jars"))
	if err != nil {
		return err
	}
	model, err := readModel(jars)
	if err != nil {
		return err
	}
	properties := map[string]string{"datanucleus.identifierFactory": "datanucleus1",
		"datanucleus.rdbms.useLegacyNativeValueStrategy": "true"}
	for _, p := range settings.Properties {
		properties[p.Name] = p.Value
	}
	dir, err := os.MkdirTemp("", "firesteel-catalog-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	write := func(name string, content []byte) error { return os.WriteFile(filepath.Join(dir, name), content, 0o600) }
	if err := cmp.Or(write("package.jdo", model), write(driverFile, driver),
		write("schema.properties", config.FormatProperties(properties))); err != nil {
		return err
	}
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	cmd := exec.CommandContext(ctx, java, "-cp", jars+"/*:"+driverFile, "org.datanucleus.store.schema.SchemaTool",
		"-create", "-props", "schema.properties", "package.jdo")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		text := strings.ReplaceAll(string(bytes.TrimSpace(out)), settings.get(passwordKey), "(redacted)")
		return fmt.Errorf("schema not created (%w): check that Java is installed, and that pg_hba.conf admits the "+
			"role %s at %s with a password; then repeat the command\n%.2000s", err, s.Name, s.Database, text)
	}
	return nil
}

// readModel returns the data model of the Hive version in a directory of jars.
func readModel(jars string) ([]byte, error) {
	found, _ := fs.Glob(os.DirFS(jars), "hive-metastore-*.jar")
	if len(found) == 0 {
		return nil, errors.New("hive-metastore jar not found in " + jars + ": use a Spark home with Hive support")
	}
	jar, err := zip.OpenReader(filepath.Join(jars, found[0]))
	if err != nil {
		return nil, err
	}
	defer jar.Close()
	return fs.ReadFile(jar, "package.jdo")
}
