package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

const oneURLClients = "browsers, JDBC clients and PySpark without firesteel.session()"

// clients returns whether the clients that take only one URL outlast the loss of a master's host.
func (d *doctor) clients(ctx context.Context) []diagnose.Finding {
	replies, _ := client.Each(ctx, d.cl, // quorum reports the masters that do not respond
		func(ctx context.Context, conn *grpc.ClientConn) (*clusterpb.ClusterStatusReply, error) {
			return clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true})
		})
	names, hosts := map[string]string{}, map[string]string{}
	for _, r := range replies {
		if r.Value.DnsName != nil {
			names[r.Value.GetAnsweredBy()] = r.Value.GetDnsName()
		}
	}
	for _, m := range d.status.Masters {
		if host, _, err := net.SplitHostPort(m.RPC); err == nil && m.Member {
			hosts[m.ID] = host
		}
	}
	return dnsNameFindings(names, hosts, func(host string) []netip.Addr {
		return resolve.All(ctx, []string{config.Unbracket(host)})[0]
	})
}

// dnsNameFindings compares the DNS names that the masters have for the cluster with their hosts. Both maps are by ID.
func dnsNameFindings(names, hosts map[string]string, lookUp func(string) []netip.Addr) []diagnose.Finding {
	const check, configure = "clients", "run clusterd setup --dns-name NAME on each master, or give it --connect-host"
	warning := func(text, advice string) []diagnose.Finding {
		return []diagnose.Finding{{Check: check, Level: diagnose.Warning, Text: text, Advice: advice}}
	}
	distinct := func(byID map[string]string) []string { return slices.Compact(slices.Sorted(maps.Values(byID))) }
	if len(names) == 0 || len(distinct(hosts)) < 2 {
		return nil
	}
	if len(distinct(names)) > 1 {
		var each []string
		for _, id := range slices.Sorted(maps.Keys(names)) {
			each = append(each, id+" has "+cmp.Or(names[id], "none"))
		}
		return warning("the masters have different DNS names for the cluster: "+strings.Join(each, ", "), configure)
	}
	name := distinct(names)[0]
	if name == "" {
		return warning("the cluster has no DNS name, so "+oneURLClients+" depend on one host",
			"create a DNS name with the addresses of all masters; then "+configure)
	}
	addresses := lookUp(name)
	if len(addresses) == 0 {
		return warning("the cluster's DNS name "+name+" does not resolve on this host, but "+oneURLClients+" need it",
			"create it in DNS, with the addresses of all masters")
	}
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(hosts)), func(id string) bool {
		return slices.ContainsFunc(lookUp(hosts[id]), func(a netip.Addr) bool { return slices.Contains(addresses, a) })
	})
	switch len(missing) {
	case 0:
		return []diagnose.Finding{{Check: check, Text: name + " has the addresses of all masters"}}
	case len(hosts):
		return []diagnose.Finding{{Check: check,
			Text: name + " has the address of no master, so it must be a load balancer; that was not checked"}}
	}
	return warning(fmt.Sprintf("%s lacks the address of %s, which %s therefore cannot use", name,
		strings.Join(missing, " and "), oneURLClients), "add the addresses of all masters to that name in DNS")
}
