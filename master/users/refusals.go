package users

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"google.golang.org/grpc/codes"
)

// refusal is how a reason code of package fsm is reported. The text has the user's name as %[1]s.
type refusal struct {
	code codes.Code
	text string
}

var refusals = map[string]refusal{
	fsm.UserExists: {codes.FailedPrecondition,
		"user %[1]s already exists: clusterctl users rotate prints a new login command"},
	fsm.UserNotFound: {codes.NotFound, "user %[1]s not found (see clusterctl users list)"},
	fsm.UserRemoved: {codes.PermissionDenied,
		"user %[1]s was removed from this cluster: an administrator can restore access with clusterctl users add"},
	fsm.UserInvalid: {codes.InvalidArgument, fmt.Sprintf("invalid user %%[1]s: the limits are %d bytes for the name "+
		"and %d bytes for all groups", fsm.MaxUserName, fsm.MaxUserGroups)},
	fsm.UserLimit: {codes.FailedPrecondition, fmt.Sprintf("too many users or tokens for %%[1]s: remove users (at "+
		"most %d) or revoke tokens first", fsm.MaxUsers)},
	fsm.UserHasWork: {codes.FailedPrecondition, "the removed user %[1]s still has applications or drivers: wait for " +
		"them, or kill them with clusterctl users remove --kill"},
	fsm.UserLastAdmin: {codes.FailedPrecondition, "%[1]s is the last administrator with a valid token: first add " +
		"another one with clusterctl users add NAME --role administrator"},
	fsm.UserNotLinked:       {codes.PermissionDenied, "this provider account is not linked to the local user %[1]s"},
	fsm.UserIsAdministrator: {codes.PermissionDenied, "this provider account is not linked to the administrator %[1]s"},
	fsm.UserOtherIdentity:   {codes.PermissionDenied, "user %[1]s is linked to another provider account"},
	fsm.UserReplaced: {codes.PermissionDenied,
		"this provider account belonged to a removed user, and is not linked to the new user %[1]s"},
	fsm.UserIdentityTaken: {codes.FailedPrecondition, "cannot link user %[1]s: the provider account is linked to " +
		"another user; find that user with clusterctl users list -o wide, and run clusterctl users unlink"},
	fsm.UserSecretRevoked: {codes.PermissionDenied, "permission denied: the Spark secret of user %[1]s was rotated " +
		`or revoked, or the user may not submit; log in again and run eval "$(clusterctl env)"`},
}

// Explain replaces the reason code in a refusal about a user with a sentence. It returns other errors
// unchanged.
func Explain(err error, user string) error {
	if r, ok := refusalOf(err); ok {
		return &fsm.Refusal{Code: fsm.RefusalCode(err), Message: fmt.Sprintf(r.text, user)}
	}
	return err
}

// Refuse returns the explained refusal with a reason code.
func Refuse(reason, user string) error {
	return Explain(&fsm.Refusal{Code: fsm.CodeInvalid, Message: reason}, user)
}

func refusalOf(err error) (refusal, bool) {
	refused, ok := errors.AsType[*fsm.Refusal](err)
	if !ok {
		return refusal{}, false
	}
	r, ok := refusals[refused.Message]
	return r, ok
}
