package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	defaultSparkPort = "7077"
	gossipPort       = "7946"
	dialTimeout      = 3 * time.Second
	// clusterTimeout bounds the wait for a leader, and memberTimeout that for this host's admission.
	clusterTimeout = 30 * time.Second
	memberTimeout  = time.Minute
	// maxClockOffset is the offset that clusterctl doctor reports as a problem.
	maxClockOffset = time.Minute

	// These are the free bytes that the services need, and that the installation needs with its temporary files.
	dataSpace     = 1 << 30
	softwareSpace = 4 << 30
)

// checkCluster checks the token, the clock and the connections to the masters.
func (h *host) checkCluster() (*clusterpb.CheckJoinReply, error) {
	ctx, cancel := context.WithTimeout(h.ctx, clusterTimeout)
	defer cancel()
	h.printf("Contacting %s, for up to %s.\n", strings.Join(h.invitation.Masters, ", "), clusterTimeout)
	cluster, err := h.checkJoin(h.invitation, ctx)
	if err != nil {
		return nil, err
	}
	problems := []error{checkClock(time.Now(), time.UnixMilli(cluster.GetTimeMs()))}
	for _, m := range cluster.GetMasters() {
		if m.GetRpc() == "" { // it is down
			continue
		}
		for _, address := range []string{m.GetSpark(), m.GetRpc(), m.GetGossip()} {
			if err := h.reachable(h.ctx, address); err != nil {
				problems = append(problems, fmt.Errorf("master %s is unreachable: %w; check its name and the firewall",
					m.GetId(), err))
			}
		}
	}
	return cluster, errors.Join(problems...)
}

func checkClock(own, master time.Time) error {
	if offset := own.Sub(master).Abs(); offset > maxClockOffset {
		return fmt.Errorf("clocks differ by %s: this host has %s, and the master has %s; synchronize both with NTP",
			offset.Round(time.Second), own.UTC().Format(time.RFC3339), master.UTC().Format(time.RFC3339))
	}
	return nil
}

func reachable(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// These match the flags that would override what setup relies on.
var (
	masterOverride  = regexp.MustCompile(`--(data-dir|id|host|bind|(\w+-)?port|bootstrap-expect|token)\b`)
	connectHostFlag = regexp.MustCompile(`--connect-host\b`)
	workerOverride  = regexp.MustCompile(`--(data-dir|spark-home|token)\b`)
)

func (h *host) checkFlags() error {
	const text = "setup does not support %s in %s: remove it, or see " + manualDir + "/reference/installation.md"
	if flag := masterOverride.FindString(h.masterConf.get("MASTER_FLAGS")); flag != "" && h.addsMaster() {
		return fmt.Errorf(text, flag, h.masterConf.path)
	}
	if flag := workerOverride.FindString(h.workerConf.get("WORKER_FLAGS")); flag != "" && h.addsWorker() {
		return fmt.Errorf(text, flag, h.workerConf.path)
	}
	return nil
}

// checkEditedMasters checks the administrator's list of masters on a host that will only be a worker. A worker starts
// without a master, so no later step would fail.
func (h *host) checkEditedMasters() error {
	edited := h.workerConf.edited("MASTERS")
	if edited == "" || h.record.Master || !h.addsWorker() {
		return nil
	}
	var problems []error
	for _, address := range config.SplitList(edited) {
		address = strings.TrimPrefix(address, "spark://")
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(config.Unbracket(address), defaultSparkPort)
		}
		err := h.reachable(h.ctx, address)
		if err == nil {
			return nil
		}
		problems = append(problems, err)
	}
	return fmt.Errorf("no master is reachable at MASTERS in %s: correct or remove it (%w)", h.workerConf.path,
		errors.Join(problems...))
}

func (h *host) sparkPort() string {
	return cmp.Or(h.masterConf.get("SPARK_MASTER_PORT"), defaultSparkPort)
}

// checkPorts checks the fixed ports of a new master. A worker takes the next free ports.
func (h *host) checkPorts() error {
	hasPredecessor := h.replacesMaster || h.master.unusable != "" // it may hold the ports until it is stopped
	if !h.addsMaster() || hasPredecessor {
		return nil
	}
	const web = "SPARK_MASTER_WEBUI_PORT"
	var problems []error
	for _, p := range []struct{ network, port, variable string }{
		{network: "tcp", port: h.sparkPort(), variable: "SPARK_MASTER_PORT"},
		{network: "tcp", port: cmp.Or(h.masterConf.get(web), "8080"), variable: web},
		{network: "tcp", port: cmp.Or(h.connectSetting(connectPortVariable), "off"), variable: connectPortVariable},
		{network: "tcp", port: join.DefaultPort},
		{network: "tcp", port: gossipPort},
		{network: "udp", port: gossipPort},
	} {
		if p.port == "off" {
			continue
		}
		remedy := "stop the program that ss -tulpn shows for it"
		if p.variable != "" {
			remedy += ", or set " + p.variable + " in " + h.masterConf.path
		}
		if err := h.tryListen(p.network, h.at(p.port)); err != nil {
			problems = append(problems, fmt.Errorf("port %s is not available: %w; %s", p.port, err, remedy))
		}
	}
	return errors.Join(problems...)
}

// at returns the host:port of a port of this host.
func (h *host) at(port string) string {
	return net.JoinHostPort(config.Unbracket(h.record.Address), port)
}

func tryListen(network, address string) (err error) {
	var socket io.Closer
	if network == "udp" {
		socket, err = net.ListenPacket(network, address)
	} else {
		socket, err = net.Listen(network, address)
	}
	if err != nil {
		return err
	}
	return socket.Close()
}

func (h *host) checkDisks(s software) (err error) {
	if h.addsMaster() {
		err = checkSpace(h.path(masterDir), dataSpace)
	}
	if h.addsWorker() {
		err = errors.Join(err, checkSpace(h.path(workerDir), dataSpace))
	}
	if len(s.downloads) > 0 {
		return errors.Join(err, checkSpace(s.dir, softwareSpace))
	}
	if s.installsPython {
		return errors.Join(err, checkSpace(s.dir, dataSpace))
	}
	return err
}

// checkSpace checks the file system in which a directory is, or would be created.
func checkSpace(dir string, needed int64) error {
	existing := dir
	for !exists(existing) {
		existing = filepath.Dir(existing)
	}
	space, err := diskspace.Of(existing)
	if err == nil && space.Free < needed {
		return fmt.Errorf("insufficient disk space: %s needs %s, and has %s", dir, units.Bytes(needed),
			units.Bytes(space.Free))
	}
	return err
}
