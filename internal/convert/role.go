package convert

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
)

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
