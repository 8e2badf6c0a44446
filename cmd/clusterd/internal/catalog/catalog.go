// Package catalog creates team catalogs. A catalog is a Hive metastore in PostgreSQL, and a directory in the
// storage with its settings, password and JDBC driver. TeamCatalog.java reads that directory. Members cannot
// change it, since their colleagues run the driver's code.
package catalog

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/cmd/internal/metastore"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// Files in the directory of a catalog.
const (
	siteFile   = "hive-site.xml"
	driverFile = "postgresql.jar"
	// pendingFile is siteFile until the database is complete. It keeps the password for the next attempt.
	pendingFile = "hive-site.xml.pending"
)

// Spec describes a catalog, and what is needed to create it.
type Spec struct {
	Name       string // also of the role and the database
	Group      string // Name if it is empty
	Database   string // HOST:PORT
	StorageDir string
	JDBCDriver string
	SparkHome  string
}

// Validate returns an error if the name or the database's address is invalid.
func (s Spec) Validate() error { return s.database("").Validate() }

// Dir returns the directory of the catalog.
func (s Spec) Dir() string { return filepath.Join(s.StorageDir, storage.Catalogs, s.Name) }

func (s Spec) groupDir() string { return storage.GroupDir(cmp.Or(s.Group, s.Name)) }

func (s Spec) database(password string) metastore.Database {
	return metastore.Database{Name: s.Name, Address: s.Database, Password: password}
}

// Create creates a valid Spec's catalog, and reports whether it is new. Of an existing one, it replaces only the
// JDBC driver.
func Create(ctx context.Context, s Spec) (created bool, err error) {
	driver, err := readDriver(s.JDBCDriver)
	if err != nil {
		return false, err
	}
	dir, err := s.lockDir()
	if err != nil {
		return false, err
	}
	defer dir.Close()
	existing, err := readSite(filepath.Join(s.Dir(), siteFile))
	if err != nil {
		return false, err
	}
	if existing == nil {
		if err = s.createMetastore(ctx, driver); err != nil {
			_ = os.Remove(s.Dir()) // only if it is empty; the next attempt may be for another group
		}
		return err == nil, err
	}
	if url, _, _ := strings.Cut(existing.get(storage.MetastoreURL), "?"); url != s.database("").URL() {
		return false, fmt.Errorf("it exists with the database %s: choose another name, or edit %s in %s if the "+
			"database has moved", url, siteFile, s.Dir())
	}
	return false, s.installDriver(driver)
}

// UpdateSchema widens the columns of an existing catalog, which earlier releases have created too narrow.
func UpdateSchema(ctx context.Context, s Spec) error {
	existing, err := readSite(filepath.Join(s.Dir(), siteFile))
	if err != nil {
		return err
	}
	return s.database(existing.get(metastore.PasswordKey)).WidenHiveSchema(ctx)
}

func (s Spec) installDriver(driver []byte) error {
	return atomicfile.Write(filepath.Join(s.Dir(), driverFile), driver, 0o640)
}

func (s Spec) createMetastore(ctx context.Context, driver []byte) error {
	pendingPath := filepath.Join(s.Dir(), pendingFile)
	pending, err := readSite(pendingPath)
	if err != nil {
		return err
	}
	db := s.database(cmp.Or(pending.get(metastore.PasswordKey), rand.Text()))
	if pending == nil {
		err := db.CheckUnused(ctx)
		if errors.Is(err, metastore.ErrUsed) {
			return fmt.Errorf("%w: choose another name with the same --group, or restore %s in %s", err, siteFile,
				s.Dir())
		} else if err != nil {
			return err
		}
	}
	text, err := xml.MarshalIndent(s.site(db.Password), "", "  ")
	if err != nil {
		return err
	}
	if err := atomicfile.Write(pendingPath, append(text, '\n'), 0o640); err != nil {
		return err
	}
	if err := db.Create(ctx); err != nil {
		return err
	}
	if err := db.CreateHiveSchema(ctx, s.SparkHome, s.JDBCDriver); err != nil {
		return err
	}
	if err := s.installDriver(driver); err != nil {
		return err
	}
	return s.publishSite()
}

// publishSite completes the catalog, by giving its pending configuration the final name.
func (s Spec) publishSite() error {
	if err := os.Rename(filepath.Join(s.Dir(), pendingFile), filepath.Join(s.Dir(), siteFile)); err != nil {
		return err
	}
	return atomicfile.SyncDir(s.Dir())
}

func readDriver(file string) ([]byte, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read the JDBC driver: %w", err)
	}
	jar, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err == nil {
		_, err = fs.Stat(jar, "org/postgresql/Driver.class")
	}
	if err != nil {
		return nil, fmt.Errorf("invalid JDBC driver %s: use the jar of org.postgresql:postgresql", file)
	}
	return content, nil
}

// lockDir creates the catalog's directory for its group, and locks it until the result is closed.
func (s Spec) lockDir() (*os.File, error) {
	group, err := os.Lstat(filepath.Join(s.StorageDir, s.groupDir()))
	if err != nil || !group.IsDir() {
		return nil, fmt.Errorf("group directory %s not found in %s: add a user to the group, and run clusterctl "+
			"doctor, which creates it", s.groupDir(), s.StorageDir)
	}
	gid := int(group.Sys().(*syscall.Stat_t).Gid)
	if _, err := protectedDir(filepath.Dir(s.Dir()), 0o755, -1); err != nil {
		return nil, err
	}
	info, err := protectedDir(s.Dir(), 0o750|fs.ModeSetgid, gid)
	if err != nil {
		return nil, err
	}
	if int(info.Sys().(*syscall.Stat_t).Gid) != gid || info.Mode()&(fs.ModeSetgid|0o007) != fs.ModeSetgid {
		return nil, fmt.Errorf("%s belongs to another group, or does not have mode 2750: check --group, or choose "+
			"another name", s.Dir())
	}
	dir, err := os.Open(s.Dir())
	if err == nil && errors.Is(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		dir.Close()
		return nil, errors.New("another process is creating it")
	}
	return dir, err
}

// protectedDir creates a directory if it is missing. It returns an error if another account can change it.
func protectedDir(dir string, mode fs.FileMode, gid int) (fs.FileInfo, error) {
	err := os.Mkdir(dir, 0o700)
	if err == nil {
		err = errors.Join(os.Lchown(dir, -1, gid), os.Chmod(dir, mode), atomicfile.SyncName(dir))
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w; run the command as root, and on the file server if NFS squashes root", err)
	} else if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() || info.Mode()&0o022 != 0 || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return nil, fmt.Errorf("%s is not a directory that only this account can change: correct its owner and "+
			"mode, or move it away", dir)
	}
	return info, nil
}

// site is the content of a hive-site.xml.
type site struct {
	XMLName    xml.Name   `xml:"configuration"`
	Properties []property `xml:"property"`
}

type property struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

func (s Spec) site(password string) *site {
	values, out := s.database(password).HiveProperties(), &site{}
	values["firesteel.catalog.warehouse"] = path.Join(s.groupDir(), s.warehouse()) // below the storage directory
	for _, name := range slices.Sorted(maps.Keys(values)) {
		out.Properties = append(out.Properties, property{name, values[name]})
	}
	return out
}

// warehouse returns a name that differs for each catalog of a group.
func (s Spec) warehouse() string {
	if s.Group == "" || s.Group == s.Name {
		return "warehouse"
	}
	return "warehouse-" + s.Name
}

// readSite returns nil if the file does not exist.
func readSite(file string) (*site, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	out := &site{}
	if err := xml.Unmarshal(text, out); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return out, nil
}

// get returns "" if the property is not set, or s is nil.
func (s *site) get(name string) string {
	if s != nil {
		for _, p := range s.Properties {
			if p.Name == name {
				return p.Value
			}
		}
	}
	return ""
}
