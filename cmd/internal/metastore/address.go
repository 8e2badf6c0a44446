package metastore

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/teamcatalog"
)

var addressPattern = regexp.MustCompile(
	`^(?:(\w[\w.-]*)@)?(?:(\w[\w.-]*)|\[([0-9A-Fa-f:.]+)\])(?::(\d{1,5}))?(?:/(\w[\w-]*))?$`)

// address is a parsed Database.Address.
type address struct{ role, host, port, database string }

// address returns the zero value for an invalid address.
func (d Database) address() address {
	m := addressPattern.FindStringSubmatch(d.Address)
	if m == nil {
		return address{}
	}
	return address{role: cmp.Or(m[1], d.Name), host: m[2] + m[3], port: cmp.Or(m[4], "5432"),
		database: cmp.Or(m[5], d.Name)}
}

// Validate returns an error if the name or the address is invalid.
func (d Database) Validate() error {
	if err := teamcatalog.CheckName(d.Name); err != nil {
		return fmt.Errorf("%w; --group names any group", err)
	}
	if d.address().host == "" { // a URL may have a password, so it is not quoted
		return errors.New("invalid --database: use HOST:PORT, such as db.example:5432, or ROLE@HOST:PORT/DATABASE")
	}
	return nil
}

// Role returns the name of the role.
func (d Database) Role() string { return d.address().role }

// DatabaseName returns the name of the database.
func (d Database) DatabaseName() string { return d.address().database }

// URL returns the JDBC URL of the database.
func (d Database) URL() string {
	a := d.address()
	return strings.TrimSuffix("jdbc:postgresql://"+net.JoinHostPort(a.host, a.port)+"/"+a.database+"?"+d.Options, "?")
}

// Login identifies the role and its server, however the address is written.
func (d Database) Login() string {
	a := d.address()
	return a.role + "@" + net.JoinHostPort(strings.ToLower(a.host), a.port)
}

// TLSOptions returns the parameters of a JDBC URL that protect a connection as PGSSLMODE and PGSSLROOTCERT protect
// that of psql, and the CA file that they name. Without a file, the CA must be in Java's trust store.
func TLSOptions() (options, caFile string) {
	mode, ca := os.Getenv("PGSSLMODE"), os.Getenv("PGSSLROOTCERT")
	if ca == "system" {
		return "sslmode=verify-full&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory", ""
	}
	switch {
	case mode == "require" && ca == "":
		return "sslmode=require", ""
	case mode == "require":
		mode = "verify-ca"
	case mode != "verify-ca" && mode != "verify-full":
		return "", ""
	}
	home, _ := os.UserHomeDir() // psql reports a missing file
	ca, _ = filepath.Abs(cmp.Or(ca, filepath.Join(home, ".postgresql", "root.crt")))
	return "sslmode=" + mode + "&sslrootcert=" + strings.ReplaceAll(url.QueryEscape(ca), "%2F", "/"), ca
}
