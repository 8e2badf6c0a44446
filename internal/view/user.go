package view

import "github.com/firesteel/firesteel/rpc/clusterpb"

// User is a managed user in JSON.
type User struct {
	Name   string   `json:"name"`
	Role   string   `json:"role"`
	State  string   `json:"state"`  // ACTIVE or REMOVED
	Groups []string `json:"groups"` // including providerGroups
	// OIDC is set once the user has logged in through the OIDC provider. ProviderGroups are from the
	// last such login. ProviderRole is set while the provider decides the role.
	OIDC           bool     `json:"oidc"`
	ProviderGroups []string `json:"providerGroups"`
	ProviderRole   bool     `json:"providerRole"`
	// Issuer and Subject identify the provider account that logs in as this user. Link is the reason why
	// it may: login, name or administrator. It is unlinked after users unlink, and otherwise empty.
	Issuer       string   `json:"issuer"`
	Subject      string   `json:"subject"`
	Link         string   `json:"link"`
	IssuedTokens []string `json:"issuedTokens"` // IDs of the valid tokens that an administrator issued
	// SecretGeneration numbers the user's Spark secrets. SecretMissing is set if the current one was
	// derived from another cluster's keys, so that the user must be rotated.
	SecretGeneration int32    `json:"secretGeneration"`
	SecretMissing    bool     `json:"secretMissing"`
	Tokens           []string `json:"tokens"`  // IDs of the valid tokens
	Apps             []string `json:"apps"`    // IDs of the live applications
	Drivers          []string `json:"drivers"` // IDs of the live drivers
	Created          Time     `json:"created"`
	Updated          Time     `json:"updated"`
	Removed          Time     `json:"removed"`
}

// Values of User.Link.
const (
	LinkLogin         = "login"
	LinkName          = "name"
	LinkAdministrator = "administrator"
	LinkUnlinked      = "unlinked"
)

// UserOf returns the JSON of a user.
func UserOf(u *clusterpb.UserView) User {
	out := User{Name: u.GetName(), Role: u.GetRole(), State: "ACTIVE", Groups: nonNil(u.GetGroups()),
		OIDC: u.GetOidc(), ProviderGroups: nonNil(u.GetProviderGroups()), ProviderRole: u.GetProviderRole(),
		SecretGeneration: u.GetSecretGeneration(), SecretMissing: u.GetSecretMissing(), Tokens: nonNil(u.GetTokens()),
		Apps: nonNil(u.GetApps()), Drivers: nonNil(u.GetDrivers()), Created: Time(u.GetCreatedMs()),
		Updated: Time(u.GetUpdatedMs()), Removed: Time(u.GetRemovedMs()), Issuer: u.GetIssuer(),
		Subject: u.GetSubject(), Link: u.GetLink(), IssuedTokens: nonNil(u.GetIssuedTokens())}
	if out.Removed != 0 {
		out.State = "REMOVED"
	}
	return out
}

// nonNil returns a list that is [] in JSON if it is empty.
func nonNil(texts []string) []string { return append([]string{}, texts...) }

// UserList is a list of users, sorted by name.
type UserList struct {
	Users []User `json:"users"`
}

// UserListOf returns the JSON of a list of users.
func UserListOf(reply *clusterpb.ListUsersReply) *UserList {
	out := &UserList{Users: []User{}}
	for _, u := range reply.GetUsers() {
		out.Users = append(out.Users, UserOf(u))
	}
	return out
}

// UserChange is the result of adding, updating, linking, rotating or removing a user.
type UserChange struct {
	User     User       `json:"user"`
	Login    *UserLogin `json:"login,omitempty"` // after adding and rotating
	Killed   []string   `json:"killed"`          // IDs of the applications and drivers that a removal killed
	Warnings []string   `json:"warnings"`
}

// UserLogin is a user's new token. The cluster keeps only its hash.
type UserLogin struct {
	Command string `json:"command"` // the shell command that logs in with the token
	Token   string `json:"token"`
	Expires Time   `json:"expires"` // null: never
}

// UserChangeOf returns the JSON of a change of a user.
func UserChangeOf(reply *clusterpb.UserReply) *UserChange {
	out := &UserChange{User: UserOf(reply.GetUser()), Killed: nonNil(reply.GetKilled()),
		Warnings: nonNil(reply.GetWarnings())}
	if reply.GetToken() != "" {
		out.Login = &UserLogin{Command: reply.GetLoginCommand(), Token: reply.GetToken(),
			Expires: Time(reply.GetTokenExpiresMs())}
	}
	return out
}
