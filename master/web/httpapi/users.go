package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// usersAPI has the operations on managed users.
type usersAPI struct{ users clusterpb.UsersServer }

func (a *api) addUsers(users clusterpb.UsersServer) {
	u := usersAPI{users}
	register(a, route{pattern: "GET /v1/users", id: "listUsers", rpc: "Users/ListUsers",
		summary: "List users"}, u.list)
	register(a, route{pattern: "POST /v1/users", id: "addUser", rpc: "Users/AddUser", status: http.StatusCreated,
		summary: "Add a user, and return their first token"}, u.add)
	register(a, route{pattern: "GET /v1/users/{name}", id: "getUser", rpc: "Users/GetUser",
		summary: "Get a user"}, u.get)
	register(a, route{pattern: "PATCH /v1/users/{name}", id: "updateUser", rpc: "Users/UpdateUser",
		summary: "Change a user's role or groups"}, u.update)
	register(a, route{pattern: "POST /v1/users/{name}/rotate", id: "rotateUser", rpc: "Users/RotateUser",
		summary: "Replace a user's tokens and Spark secret"}, u.rotate)
	register(a, route{pattern: "DELETE /v1/users/{name}", id: "removeUser", rpc: "Users/RemoveUser",
		summary: "Revoke all access of a user"}, u.remove)
	register(a, route{pattern: "PUT /v1/users/{name}/link", id: "linkUser", rpc: "Users/LinkUser",
		summary: "Let an account at the OIDC provider log in as a user"}, u.link)
	register(a, route{pattern: "DELETE /v1/users/{name}/link", id: "unlinkUser", rpc: "Users/UnlinkUser",
		summary: "End and deny the SSO logins of a user"}, u.unlink)
}

// ByUser is the parameter of operations on one user.
type ByUser struct {
	Name string `path:"name"`
}

type userListing struct {
	All       bool   `query:"all" doc:"Include removed users."`
	Limit     int    `query:"limit" minimum:"1" maximum:"10000" default:"1000" doc:"Entries per page."`
	PageToken string `query:"pageToken" doc:"The nextPageToken of the previous page."`
}

type userPage struct {
	view.UserList
	Page
}

func (u usersAPI) list(ctx context.Context, in *userListing) (*userPage, error) {
	reply, err := u.users.ListUsers(ctx, &clusterpb.ListUsersRequest{All: in.All})
	if err != nil {
		return nil, err
	}
	out := &userPage{UserList: *view.UserListOf(reply)}
	out.Page, err = paginate("users", &out.Users, Listing{Limit: in.Limit, PageToken: in.PageToken},
		func(u view.User) position { return position{id: u.Name} })
	return out, err
}

func (u usersAPI) get(ctx context.Context, in *ByUser) (view.User, error) {
	reply, err := u.users.GetUser(ctx, &clusterpb.GetUserRequest{Name: in.Name})
	return view.UserOf(reply.GetUser()), err
}

// TokenLifetime is the parameter of operations that create a token.
type TokenLifetime struct {
	TTL string `query:"ttl" default:"2160h" doc:"Lifetime of the token, such as 24h; 0 never expires."`
}

func (l TokenLifetime) milliseconds() (int64, error) {
	ttl, err := time.ParseDuration(l.TTL)
	if err != nil || ttl != 0 && ttl < time.Second {
		return 0, newError(http.StatusBadRequest, "invalid ttl: use a duration of 1s or more, such as 24h, or 0")
	}
	return ttl.Milliseconds(), nil
}

type newUser struct {
	Name   string   `json:"name"`
	Role   string   `json:"role,omitempty" enum:"viewer,submitter,operator,administrator" default:"submitter"`
	Groups []string `json:"groups,omitempty"`
}

type addUserInput struct {
	TokenLifetime
	Body newUser
}

func (u usersAPI) add(ctx context.Context, in *addUserInput) (*view.UserChange, error) {
	ttl, err := in.milliseconds()
	if err != nil {
		return nil, err
	}
	reply, err := replay.Do(ctx, u.users.AddUser, &clusterpb.AddUserRequest{Name: in.Body.Name, Role: in.Body.Role,
		Groups: in.Body.Groups, TtlMs: ttl})
	return view.UserChangeOf(reply), err
}

type userUpdate struct {
	Role         string   `json:"role,omitempty" enum:"viewer,submitter,operator,administrator"`
	Groups       []string `json:"groups,omitempty" doc:"Replaces all groups except those of the OIDC provider."`
	AddGroups    []string `json:"addGroups,omitempty"`
	RemoveGroups []string `json:"removeGroups,omitempty"`
}

type updateUserInput struct {
	ByUser
	Body userUpdate
}

func (u usersAPI) update(ctx context.Context, in *updateUserInput) (*view.UserChange, error) {
	b := in.Body
	reply, err := replay.Do(ctx, u.users.UpdateUser, &clusterpb.UpdateUserRequest{Name: in.Name, Role: b.Role,
		ClearGroups: b.Groups != nil, AddGroups: append(b.Groups, b.AddGroups...), RemoveGroups: b.RemoveGroups})
	return view.UserChangeOf(reply), err
}

type rotateUserInput struct {
	ByUser
	TokenLifetime
}

func (u usersAPI) rotate(ctx context.Context, in *rotateUserInput) (*view.UserChange, error) {
	ttl, err := in.milliseconds()
	if err != nil {
		return nil, err
	}
	reply, err := replay.Do(ctx, u.users.RotateUser, &clusterpb.RotateUserRequest{Name: in.Name, TtlMs: ttl})
	return view.UserChangeOf(reply), err
}

type userLink struct {
	Subject string `json:"subject,omitempty" doc:"The claim sub. Default: the next account to log in with the name."`
	Issuer  string `json:"issuer,omitempty" doc:"Default: spark.firesteel.ui.oidc.issuer."`
}

type linkUserInput struct {
	ByUser
	Body userLink
}

func (u usersAPI) link(ctx context.Context, in *linkUserInput) (*view.UserChange, error) {
	reply, err := replay.Do(ctx, u.users.LinkUser, &clusterpb.LinkUserRequest{Name: in.Name, Subject: in.Body.Subject,
		Issuer: in.Body.Issuer})
	return view.UserChangeOf(reply), err
}

func (u usersAPI) unlink(ctx context.Context, in *ByUser) (*view.UserChange, error) {
	reply, err := replay.Do(ctx, u.users.UnlinkUser, &clusterpb.UnlinkUserRequest{Name: in.Name})
	return view.UserChangeOf(reply), err
}

type removeUserInput struct {
	ByUser
	Kill bool `query:"kill" doc:"Also kill the user's applications and drivers."`
}

func (u usersAPI) remove(ctx context.Context, in *removeUserInput) (*view.UserChange, error) {
	reply, err := replay.Do(ctx, u.users.RemoveUser, &clusterpb.RemoveUserRequest{Name: in.Name, Kill: in.Kill})
	return view.UserChangeOf(reply), err
}
