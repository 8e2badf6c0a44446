// Package metastore creates the PostgreSQL database of a team catalog, and Hive's schema in it. It runs psql
// and Java.
package metastore

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/spec/teamcatalog"
)

// ErrUsed means that a role or a database has the name of a new catalog.
var ErrUsed = errors.New("PostgreSQL already has")

// Database is a database and the role that owns it.
type Database struct {
	Name     string // of both
	Address  string // HOST:PORT
	Password string // of the role
	Comment  string // marks a new role; may be empty
}

var addressPattern = regexp.MustCompile(`^(?:(\w[\w.-]*)|\[([0-9A-Fa-f:.]+)\]):(\d{1,5})$`)

// Validate returns an error if the name or the address is invalid.
func (d Database) Validate() error {
	if err := teamcatalog.CheckName(d.Name); err != nil {
		return fmt.Errorf("%w; --group names any group", err)
	}
	if !addressPattern.MatchString(d.Address) {
		return errors.New("invalid --database: use HOST:PORT, such as db.example:5432") // a URL may have a password
	}
	return nil
}

// URL returns the JDBC URL of the database.
func (d Database) URL() string { return "jdbc:postgresql://" + d.Address + "/" + d.Name }

// login is the role with which psql connects.
type login int

const (
	superuser login = iota // as the variables of the environment say
	owner                  // members can define functions in the database, which a superuser must not run
)

// psql runs a script with the database's name in the variable name, and returns its output.
func (d Database) psql(ctx context.Context, as login, script string) (string, error) {
	if err := d.Validate(); err != nil {
		return "", err
	}
	address := addressPattern.FindStringSubmatch(d.Address)
	host, port := address[1]+address[2], address[3]
	cmd := exec.CommandContext(ctx, "psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align",
		"--set=ON_ERROR_STOP=1", "--set=name="+d.Name, "--set=comment="+d.Comment)
	cmd.Env = append([]string{"PGHOST=" + host, "PGPORT=" + port, "PGUSER=postgres", "PGDATABASE=postgres",
		"PGCONNECT_TIMEOUT=10"}, os.Environ()...) // the last value applies
	role := "a superuser: check PGUSER and PGPASSWORD"
	if as == owner {
		cmd.Args = append(cmd.Args, "--no-password", "--host="+host, "--port="+port, "--username="+d.Name,
			"--dbname="+d.Name)
		cmd.Env = append(cmd.Env, "PGPASSWORD="+d.Password)
		role = "the role " + d.Name + ": check pg_hba.conf"
	}
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(script), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("psql failed (%w); it must be installed, and connect as %s\n%s", err, role,
			bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

// CheckUnused returns ErrUsed if PostgreSQL has a role or a database of the name.
func (d Database) CheckUnused(ctx context.Context) error {
	kind, err := d.psql(ctx, superuser, `SELECT 'role' FROM pg_roles WHERE rolname = :'name'
		UNION ALL SELECT 'database' FROM pg_database WHERE datname = :'name' LIMIT 1;`)
	if err == nil && kind != "" {
		err = fmt.Errorf("%w a %s called %s", ErrUsed, kind, d.Name)
	}
	return err
}

// Create creates the role and the database if they are missing. It changes no existing role.
func (d Database) Create(ctx context.Context) error {
	verifier, err := scramVerifier(d.Password, []byte(rand.Text()))
	if err != nil {
		return err
	}
	_, err = d.psql(ctx, superuser, `\set verifier '`+verifier+`'
		SELECT format('CREATE ROLE %I LOGIN PASSWORD %L', :'name', :'verifier'),
				format('COMMENT ON ROLE %I IS %L', :'name', :'comment')
			WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \gexec
		SELECT format('CREATE DATABASE %I OWNER %1$I', :'name'),
				format('REVOKE ALL ON DATABASE %I FROM PUBLIC', :'name')
			WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'name') \gexec
`)
	return err
}

// CheckLogin returns an error unless the role can connect to its database with the password.
func (d Database) CheckLogin(ctx context.Context) error {
	_, err := d.psql(ctx, owner, "")
	return err
}

// ResetPassword changes the password of the role, if it has the Comment. It reports whether it has done so.
func (d Database) ResetPassword(ctx context.Context) (bool, error) {
	verifier, err := scramVerifier(d.Password, []byte(rand.Text()))
	if err != nil {
		return false, err
	}
	found, err := d.psql(ctx, superuser, `\set verifier '`+verifier+`'
		SELECT count(*) AS own FROM pg_roles
			WHERE rolname = :'name' AND shobj_description(oid, 'pg_authid') = :'comment' \gset
		SELECT format('ALTER ROLE %I PASSWORD %L', :'name', :'verifier') WHERE :own = 1 \gexec
		\echo :own
`)
	return found == "1", err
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
