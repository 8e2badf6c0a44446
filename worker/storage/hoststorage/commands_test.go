package hoststorage

import (
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestUsersRemoveOnlyInTheirOwnDirectories(t *testing.T) {
	c := &clusterpb.StorageCommand{UserDir: "users/ana", User: &clusterpb.StorageUser{Groups: []string{"team"}}}
	for path, want := range map[string]bool{"users/ana/x": true, "groups/team/x": true, "users/bob/x": false,
		"users/anabel/x": false, "groups/other/x": false} {
		if isOwn(path, c) != want {
			t.Errorf("%s is ana's: %t", path, !want)
		}
	}
}
