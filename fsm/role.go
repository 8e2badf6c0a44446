package fsm

import "fmt"

// Role says what a person or a machine may do. package rpc/access has the table of roles and
// methods.
type Role uint8

// The numbers are in the log and in snapshots: they are never used for anything else.
const (
	// RoleNone may do nothing.
	RoleNone Role = 0

	// Roles of people. Each may do what those before it may.

	// RoleViewer looks at the cluster.
	RoleViewer Role = 1
	// RoleSubmitter runs programs and ends its own.
	RoleSubmitter Role = 2
	// RoleOperator ends every program, and drains workers.
	RoleOperator Role = 3
	// RoleAdministrator may do everything.
	RoleAdministrator Role = 4

	// Roles of machines.

	// RoleWorker runs executors and drivers.
	RoleWorker Role = 20
	// RoleMaster is a member of the quorum.
	RoleMaster Role = 21
)

var roleNames = map[Role]string{
	RoleNone: "none", RoleViewer: "viewer", RoleSubmitter: "submitter", RoleOperator: "operator",
	RoleAdministrator: "administrator", RoleWorker: "worker", RoleMaster: "master",
}

// String returns the role's name, as in commands and files.
func (r Role) String() string {
	if name, ok := roleNames[r]; ok {
		return name
	}
	return fmt.Sprintf("role %d", uint8(r))
}

// Machine reports whether it is the role of a machine.
func (r Role) Machine() bool { return r == RoleWorker || r == RoleMaster }

// Person reports whether it is the role of a person.
func (r Role) Person() bool { return r >= RoleViewer && r <= RoleAdministrator }

// ParseRole returns the role with a name.
func ParseRole(name string) (Role, error) {
	for r, n := range roleNames {
		if n == name && r != RoleNone {
			return r, nil
		}
	}
	return RoleNone, fmt.Errorf("invalid role %q: use viewer, submitter, operator or administrator for a user, "+
		"and worker or master for a host", name)
}
