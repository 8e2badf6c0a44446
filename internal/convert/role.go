package convert

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/authority"
)

// FromCertificateRole converts the role in a machine's certificate. An unknown one is RoleNone.
func FromCertificateRole(r authority.Role) fsm.Role {
	switch r {
	case authority.Master:
		return fsm.RoleMaster
	case authority.Worker:
		return fsm.RoleWorker
	}
	return fsm.RoleNone
}

// ToCertificateRole converts the role of a machine. It returns "" for other roles.
func ToCertificateRole(r fsm.Role) authority.Role {
	switch r {
	case fsm.RoleMaster:
		return authority.Master
	case fsm.RoleWorker:
		return authority.Worker
	}
	return ""
}
