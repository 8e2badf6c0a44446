package main

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func keyringCommand() *cli.Command {
	return &cli.Command{
		Name: "keyring", Usage: "the key that encrypts gossip, and the secret of Spark's programs",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "how many keys of each kind are valid",
				Action: runKeyringList},
			{Name: "rotate", Usage: "replace the key of gossip without a stop, within half an hour",
				Flags: []cli.Flag{stepFlag(), &cli.BoolFlag{Name: "spark",
					Usage: "print a new spark.authenticate.secret instead; the old one is valid until keyring revoke"}},
				Action: runKeyringRotate},
			{Name: "revoke", Usage: "end all secrets of Spark's programs but the newest",
				Description: "Programs that run with an older one get no more executors that work.",
				Action:      runKeyringRevoke},
		},
	}
}

// keyringJSON is the result of keyring list: the numbers of valid keys.
type keyringJSON struct {
	Authorities int `json:"authorities"`
	Gossip      int `json:"gossip"`
	Spark       int `json:"spark"`
}

func (k *keyringJSON) Table(t *output.Table) {
	row := func(name string, valid int, several string) []string {
		if valid < 2 {
			several = ""
		}
		return []string{name, fmt.Sprint(valid), several}
	}
	t.Rows([]string{"KEY", "VALID", "NOTE"}, [][]string{row("authority", k.Authorities, "being replaced"),
		row("gossip", k.Gossip, "being replaced"), row("spark", k.Spark, "keyring revoke ends the older ones")})
}

func runKeyringList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		r, err := listCertificates(ctx, cl)
		if err != nil {
			return err
		}
		return show(c, &keyringJSON{len(r.GetAuthorities()), int(r.GetGossipKeys()), int(r.GetSparkSecrets())})
	})
}

// secretJSON is the result of keyring rotate --spark.
type secretJSON struct {
	Secret string `json:"secret"`
}

// Table writes the secret alone, for scripts that keep it.
func (s *secretJSON) Table(t *output.Table) { t.Line("%s", s.Secret) }

func runKeyringRotate(c *cli.Context) error {
	if !c.Bool("spark") {
		return replaceKey(clusterpb.ReplaceKeyRequest_KEY_GOSSIP)(c)
	}
	if c.Duration("step") != 0 {
		return usage.Errorf(c, "--spark has no steps: keyring revoke ends the old secret")
	}
	return replaceKey(clusterpb.ReplaceKeyRequest_KEY_SPARK)(c)
}

func runKeyringRevoke(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		_, err := clusterpb.NewCertificatesClient(cl).RevokeSecrets(ctx, &clusterpb.RevokeSecretsRequest{})
		if err != nil {
			return err
		}
		return show(c, &output.Done{ID: "older secrets", Done: "revoked", Note: "Connections that are open stay open."})
	})
}
