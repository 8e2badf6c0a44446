package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func certsCommand() *cli.Command {
	return &cli.Command{
		Name: "certs", Usage: "the certificates by which machines know each other",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "the authorities, and the machines connected to the leader",
				Action: runCertsList},
			{Name: "revoke", Usage: "shut a machine out: it can join again only with a new token",
				ArgsUsage: "master|worker NAME", Action: runCertsRevoke},
			{Name: "rotate", Usage: "replace the cluster's authority, without a stop",
				Description: "All machines trust the new one for a day before it is used, and the old one for 30\n" +
					"days more. A machine that is off for the whole first day has to join again.",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "quick",
					Usage: "the old key may be known to others: both steps follow within half an hour"}, stepFlag()},
				Action: replaceKey(clusterpb.ReplaceKeyRequest_KEY_AUTHORITY)},
		},
	}
}

func stepFlag() cli.Flag {
	return &cli.DurationFlag{Name: "step",
		Usage: "`TIME` until the new key is used, and again until the old one is dropped; a machine that reaches\n" +
			"no master for so long may have to join again"}
}

// certsJSON is the result of certs list.
type certsJSON struct {
	Authorities []authorityJSON `json:"authorities"`
	Machines    []certJSON      `json:"machines"`
	Revoked     []certJSON      `json:"revoked"`
	GossipKeys  int             `json:"gossip_keys"`
}

type authorityJSON struct {
	Fingerprint string    `json:"fingerprint"`
	Issues      bool      `json:"issues"`
	Expires     time.Time `json:"expires"`
}

type certJSON struct {
	Machine string    `json:"machine"`
	Address string    `json:"address,omitempty"`
	Time    time.Time `json:"time"` // when it expires, or was revoked
}

func (c *certsJSON) table(t *table) {
	const day = "2006-01-02 15:04"
	var rows [][]string
	for _, a := range c.Authorities {
		use := "trusted"
		if a.Issues {
			use = "issues certificates"
		}
		rows = append(rows, []string{a.Fingerprint, use, a.Expires.Local().Format(day)})
	}
	t.rows([]string{"AUTHORITY", "USE", "EXPIRES"}, rows)
	rows = nil
	for _, m := range c.Machines {
		rows = append(rows, []string{m.Machine, "valid", m.Time.Local().Format(day), m.Address})
	}
	for _, m := range c.Revoked {
		rows = append(rows, []string{m.Machine, "revoked", m.Time.Local().Format(day), ""})
	}
	t.line("")
	t.rows([]string{"MACHINE", "CERTIFICATE", "UNTIL", "ADDRESS"}, rows)
	if c.GossipKeys > 1 {
		t.line("")
		t.line("The key of gossip is being replaced.")
	}
}

func listCertificates(ctx context.Context, m master) (*clusterpb.ListCertificatesReply, error) {
	return clusterpb.NewCertificatesClient(m.conn).ListCertificates(ctx, &clusterpb.ListCertificatesRequest{})
}

func runCertsList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client) error {
		r, err := ask(ctx, cl, listCertificates)
		if err != nil {
			return err
		}
		out := &certsJSON{Authorities: []authorityJSON{}, Machines: []certJSON{}, Revoked: []certJSON{},
			GossipKeys: int(r.GetGossipKeys())}
		for _, a := range r.GetAuthorities() {
			out.Authorities = append(out.Authorities,
				authorityJSON{a.GetFingerprint(), a.GetIssues(), time.UnixMilli(a.GetExpiresMs()).UTC()})
		}
		for _, m := range r.GetMachines() {
			out.Machines = append(out.Machines,
				certJSON{m.GetIdentity(), m.GetAddress(), time.UnixMilli(m.GetExpiresMs()).UTC()})
		}
		for _, m := range r.GetRevoked() {
			out.Revoked = append(out.Revoked, certJSON{m.GetIdentity(), "", time.UnixMilli(m.GetAtMs()).UTC()})
		}
		return show(c, out)
	})
}

func runCertsRevoke(c *cli.Context) error {
	return with(c, 2, 2, "master or worker, and its name in certs list", func(ctx context.Context, cl *client) error {
		identity := strings.Join(c.Args().Slice(), " ")
		_, err := ask(ctx, cl, func(ctx context.Context, m master) (*clusterpb.RevokeCertificatesReply, error) {
			return clusterpb.NewCertificatesClient(m.conn).RevokeCertificates(ctx,
				&clusterpb.RevokeCertificatesRequest{Identity: identity})
		})
		if err != nil {
			return err
		}
		return show(c, &done{ID: identity, Done: "revoked", Note: "Its connections end. The machine still has the " +
			"cluster's keys: if others may know them, run clusterctl keyring rotate, also with --spark, and for a " +
			"master certs rotate --quick."})
	})
}

// replaceKey returns the action that begins to replace a key.
func replaceKey(key clusterpb.ReplaceKeyRequest_Key) cli.ActionFunc {
	return func(c *cli.Context) error {
		return with(c, 0, 0, "", func(ctx context.Context, cl *client) error {
			r, err := askOnce(ctx, cl, func(ctx context.Context, m master) (*clusterpb.ReplaceKeyReply, error) {
				return clusterpb.NewCertificatesClient(m.conn).ReplaceKey(ctx,
					&clusterpb.ReplaceKeyRequest{Key: key, Quick: c.Bool("quick"),
						StepMs: c.Duration("step").Milliseconds()})
			})
			if err != nil {
				return err
			}
			fmt.Fprintln(c.App.ErrWriter, "Back up the folder security of a master again when the new key is in use.")
			if secret := r.GetSparkSecret(); secret != "" {
				fmt.Fprintln(c.App.ErrWriter, "Put the secret into each spark-defaults.conf, also in that folder.")
				return show(c, &secretJSON{secret})
			}
			when := func(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02 15:04") }
			return show(c, &done{ID: "new key", Done: "made, and sent to all machines", Note: "It is used from " +
				when(r.GetUsedMs()) + ", and the old one is dropped at " + when(r.GetDroppedMs()) + "."})
		})
	}
}
