package atomicfile

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// replaceTimeout bounds the wait for a reader, such as a virus scanner, to close a file.
const replaceTimeout = 2 * time.Second

// createTemporary creates a file that only this user and the system can access, whatever the access
// control list of its directory grants.
func createTemporary(dir string) (*os.File, error) {
	path := filepath.Join(dir, temporaryPrefix+rand.Text())
	handle, err := createPrivate(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(handle), path), nil
}

func createPrivate(path string) (windows.Handle, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return 0, err
	}
	self, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return 0, err
	}
	sid := self.User.Sid.String()
	// In SDDL, P blocks inherited entries, FA is full access, and SY is the local system.
	descriptor, err := windows.SecurityDescriptorFromString("O:" + sid + "D:P(A;;FA;;;" + sid + ")(A;;FA;;;SY)")
	if err != nil {
		return 0, err
	}
	attributes := windows.SecurityAttributes{SecurityDescriptor: descriptor}
	attributes.Length = uint32(unsafe.Sizeof(attributes))
	return windows.CreateFile(name, windows.GENERIC_READ|windows.GENERIC_WRITE,
		windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE, &attributes, windows.CREATE_NEW,
		windows.FILE_ATTRIBUTE_NORMAL, 0)
}

// replace renames a file. Windows rejects that while another process has either file open.
func replace(from, to string) error {
	for deadline := time.Now().Add(replaceTimeout); ; time.Sleep(replaceTimeout / 100) { // no event reports a close
		err := os.Rename(from, to)
		inUse := errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_SHARING_VIOLATION)
		if !inUse || time.Now().After(deadline) {
			return err
		}
	}
}

// SyncDir does nothing, because Windows cannot sync a directory that is open for reading.
func SyncDir(string) error { return nil }
