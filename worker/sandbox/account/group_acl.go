package account

import (
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// setGroupACL makes new files in a directory writable for its group whatever the umask is, if the file system
// supports that.
func setGroupACL(dir string, gid uint32) error {
	err := unix.Setxattr(dir, "system.posix_acl_default", posixACL(gid), 0)
	if errors.Is(err, unix.EOPNOTSUPP) {
		_ = unix.Setxattr(dir, "system.nfs4_acl", nfs4ACL(), 0) // optional in the protocol; the mode still applies
	} else if err != nil {
		return fmt.Errorf("set the default ACL of %s: %w", dir, err)
	}
	return nil
}

// posixACL returns a default ACL. See acl(5), and linux/posix_acl_xattr.h for the encoding.
func posixACL(gid uint32) []byte {
	const (
		version                                     = 2
		owner, owningGroup, namedGroup, mask, other = 0x01, 0x04, 0x08, 0x10, 0x20
		noID                                        = 1<<32 - 1
	)
	acl := binary.LittleEndian.AppendUint32(nil, version)
	for _, entry := range []struct {
		tag, permissions uint16
		id               uint32
	}{{owner, 7, noID}, {owningGroup, 7, noID}, {namedGroup, 7, gid}, {mask, 7, noID}, {other, 0, noID}} {
		acl = binary.LittleEndian.AppendUint16(acl, entry.tag)
		acl = binary.LittleEndian.AppendUint16(acl, entry.permissions)
		acl = binary.LittleEndian.AppendUint32(acl, entry.id)
	}
	return acl
}

// nfs4ACL returns an inherited ACL in NFSv4's XDR encoding. linux/nfs4.h has the constants.
func nfs4ACL() []byte {
	const (
		allow           = 0
		inherit         = 0x1 | 0x2 // by files and directories
		isGroup         = 0x40
		use             = 0x1 | 0x2 | 0x4 | 0x20 | 0x40 // read, write, append, execute, delete a child
		inspect         = 0x80 | 0x20000 | 0x100000     // read the attributes and the ACL, synchronize
		changeMetadata  = 0x100 | 0x40000               // write the attributes and the ACL
		principalLength = 6
	)
	acl := binary.BigEndian.AppendUint32(nil, 2)
	for _, entry := range []struct {
		flags, mask uint32
		who         string
	}{{inherit, use | inspect | changeMetadata, "OWNER@"}, {inherit | isGroup, use | inspect, "GROUP@"}} {
		for _, word := range []uint32{allow, entry.flags, entry.mask, principalLength} {
			acl = binary.BigEndian.AppendUint32(acl, word)
		}
		acl = append(append(acl, entry.who...), 0, 0) // padded to four bytes
	}
	return acl
}
