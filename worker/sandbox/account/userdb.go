package account

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"golang.org/x/sys/unix"
)

// userDB gives names to generated accounts: Hadoop's login fails for a UID without one. It prefers the
// drop-in records of nss-systemd, which last until the next boot and leave /etc unchanged. A host without
// that module, such as a container, gets a line in passwd and one in group.
type userDB struct {
	etc        string                                // has nsswitch.conf, passwd and group
	dropIns    string                                // directory of nss-systemd's records
	nameOf     func(uid uint32) string               // as programs on this host see it; "" if there is none
	groupNames func(gids []uint32) map[uint32]string // the same for groups

	mu         sync.Mutex
	registered map[uint32]bool
}

func hostUserDB() *userDB {
	return &userDB{etc: "/etc", dropIns: "/run/userdb", nameOf: nameOf, groupNames: groupNames}
}

const (
	noHome  = "/nonexistent"
	noShell = "/usr/sbin/nologin"
	comment = "Firesteel managed user"
)

func nameOf(uid uint32) string {
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	lines, _ := runGetent(context.Background(), nil, "passwd", id) // prints nothing if it fails
	name, _, _ := strings.Cut(lines, ":")
	return name
}

// groupsPerLookup is how many groups one run of getent looks up.
const groupsPerLookup = 100

func groupNames(gids []uint32) map[uint32]string {
	names := map[uint32]string{}
	for batch := range slices.Chunk(gids, groupsPerLookup) {
		byID := map[string]uint32{}
		for _, gid := range batch {
			byID[fmt.Sprint(gid)] = gid
		}
		lines, code := runGetent(context.Background(), nil, "group", slices.Collect(maps.Keys(byID))...)
		for line := range strings.Lines(lines) {
			if fields := strings.Split(line, ":"); len(fields) > 2 {
				names[byID[fields[2]]] = fields[0]
			}
		}
		if code == 0 || code == getentNotFound { // it has looked up all keys
			continue
		}
		for id, gid := range byID {
			if g, err := user.LookupGroupId(id); err == nil {
				names[gid] = g.Name
			}
		}
	}
	return names
}

var nssSystemd = regexp.MustCompile(`(?m)^passwd:[^#\n]*\bsystemd\b`)

func (db *userDB) hasDropIns() bool {
	text, err := os.ReadFile(filepath.Join(db.etc, "nsswitch.conf"))
	return err == nil && nssSystemd.Match(text)
}

// check returns an error if no name can be registered.
func (db *userDB) check() error {
	writable := func(path string) bool { return unix.Faccessat(unix.AT_FDCWD, path, unix.W_OK, unix.AT_EACCESS) == nil }
	passwd := filepath.Join(db.etc, "passwd")
	if writable(passwd) || db.hasDropIns() && (writable(db.dropIns) || writable(filepath.Dir(db.dropIns))) {
		return nil
	}
	return fmt.Errorf("accounts cannot be registered: make %s writable, or %s on a host with nss-systemd", passwd,
		db.dropIns)
}

// register makes the name of an account resolvable. It returns an error if another account has the UID.
func (db *userDB) register(a *Account) error {
	db.mu.Lock()
	defer db.mu.Unlock()
	if db.registered[a.UID] {
		return nil
	}
	name := db.nameOf(a.UID)
	if name == "" && db.hasDropIns() && db.dropIn(a) == nil {
		name = db.nameOf(a.UID) // the module reads drop-ins from systemd 249 on
	}
	if name == "" {
		if err := db.appendEntries(a); err != nil {
			return fmt.Errorf("register account %s: %w", a, err)
		}
	} else if name != a.Name {
		return fmt.Errorf("UID %d belongs to account %s: set %s to an unused range", a.UID, name,
			appconf.WorkerUIDBaseKey)
	}
	if db.registered == nil {
		db.registered = map[uint32]bool{}
	}
	db.registered[a.UID] = true
	return nil
}

func groupName(gid uint32) string { return fmt.Sprint("firesteel-group-", gid) }

// registerGroups names the Unix groups of Firesteel groups. It returns an error for each GID that
// another group has.
func (db *userDB) registerGroups(gids []uint32) (conflicts map[uint32]error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	gids = slices.DeleteFunc(slices.Clone(gids), func(gid uint32) bool { return db.registered[gid] })
	if len(gids) == 0 {
		return nil
	}
	names := db.groupNames(gids)
	if db.hasDropIns() {
		written := slices.DeleteFunc(slices.Clone(gids), func(gid uint32) bool {
			record := map[string]any{"groupName": groupName(gid), "gid": gid}
			return names[gid] != "" || db.writeDropIn(groupName(gid), gid, ".group", record) != nil
		})
		maps.Copy(names, db.groupNames(written))
	}
	if db.registered == nil {
		db.registered = map[uint32]bool{}
	}
	conflicts = map[uint32]error{}
	var lines []string
	for _, gid := range gids {
		if name := names[gid]; name == "" {
			lines = append(lines, groupLine(groupName(gid), gid))
		} else if name != groupName(gid) {
			conflicts[gid] = fmt.Errorf("GID %d belongs to group %s of this host: give that group another GID",
				gid, name)
		}
		db.registered[gid] = conflicts[gid] == nil
	}
	if len(lines) > 0 { // after an error, the groups work without names
		_ = db.locked(func() error { return appendLines(filepath.Join(db.etc, "group"), lines...) })
	}
	return conflicts
}

// dropIn writes the JSON user and group records of an account.
func (db *userDB) dropIn(a *Account) error {
	return errors.Join(
		db.writeDropIn(a.Name, a.GID, ".group", map[string]any{"groupName": a.Name, "gid": a.GID}),
		db.writeDropIn(a.Name, a.UID, ".user", map[string]any{"userName": a.Name, "uid": a.UID, "gid": a.GID,
			"realName": comment, "homeDirectory": noHome, "shell": noShell, "locked": true, "disposition": "system"}))
}

// writeDropIn writes a JSON record, with a link that is named after its ID.
func (db *userDB) writeDropIn(name string, id uint32, kind string, record map[string]any) error {
	if err := os.Mkdir(db.dropIns, 0o755); err == nil {
		if err := rootOwned(db.dropIns, 0o755); err != nil {
			return err
		}
	}
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	path := filepath.Join(db.dropIns, name+kind)
	if err := errors.Join(atomicfile.Write(path, text, 0o644), rootOwned(path, 0o644)); err != nil {
		return err
	}
	err = os.Symlink(name+kind, filepath.Join(db.dropIns, fmt.Sprint(id, kind)))
	if errors.Is(err, fs.ErrExist) { // another worker on this host
		return nil
	}
	return err
}

// appendEntries adds an account without a password to group and passwd.
func (db *userDB) appendEntries(a *Account) error {
	return db.locked(func() error {
		_ = appendLines(filepath.Join(db.etc, "group"), groupLine(a.Name, a.GID)) // Spark runs without it
		return appendLines(filepath.Join(db.etc, "passwd"),
			fmt.Sprintf("%s:*:%d:%d:%s:%s:%s", a.Name, a.UID, a.GID, comment, noHome, noShell))
	})
}

func groupLine(name string, gid uint32) string { return fmt.Sprintf("%s:*:%d:", name, gid) }

// locked calls f under the lock of lckpwdf(3).
func (db *userDB) locked(f func() error) error {
	if lock, err := os.OpenFile(filepath.Join(db.etc, ".pwd.lock"), os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		defer lock.Close() // without one, only passwd itself may be writable
		if err := unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLKW, &unix.Flock_t{Type: unix.F_WRLCK}); err != nil {
			return fmt.Errorf("lock %s: %w", lock.Name(), err)
		}
	}
	return f()
}

// appendLines adds to a file those lines that it does not have.
func appendLines(path string, lines ...string) error {
	old, err := os.ReadFile(path)
	present := map[string]bool{}
	for line := range strings.Lines(string(old)) {
		present[line] = true
	}
	lines = slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return present[line+"\n"] })
	if err != nil || len(lines) == 0 {
		return err
	}
	if len(old) > 0 && old[len(old)-1] != '\n' {
		lines = slices.Insert(lines, 0, "")
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(strings.Join(lines, "\n") + "\n")
	return errors.Join(err, file.Close())
}
