package reference

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
)

// usesSetup reports whether clusterd setup can run. It needs root, and releases before 0.7.0 lack it.
func (d *Deployment) usesSetup() bool {
	_, err := tryOutput(d.t.Context(), []string{d.program("clusterd"), "setup", "--help"})
	return d.Isolated() && err == nil && !d.config.Unprivileged
}

// RunAsRoot is [Site.Run] for the superuser of a deployment's host. It requires isolated hosts.
func (d *Deployment) RunAsRoot(h *Host, script string) string {
	d.t.Helper()
	if !d.Isolated() {
		d.t.Fatal("hosts with their own superuser require root")
	}
	h.addStandIns()
	site := &Site{Network: d.Network, deployment: d}
	return site.Run(h.Root(), script, "")
}

// setUp follows docs/operations/production.md, and returns the output of the first host.
func (d *Deployment) setUp(masters, workers []*Host) (printed string) {
	run := func(h *Host, args string) string { return d.RunAsRoot(h, "clusterd setup "+args) }
	for _, h := range masters {
		h.appendTo(confDir+"/spark-defaults.conf", "\n"+config.KeyClusterCertificate+" false\n")
	}
	printed = run(masters[0], Quote(d.MasterNames...)+" --spark-home "+d.sparkHomes(workers[0]))
	for _, h := range masters[1:] {
		run(h, "--join "+d.invitation(printed, "master"))
	}
	for _, h := range workers {
		run(h, "--join "+d.invitation(printed, "worker"))
	}
	return printed
}

// configureByHand follows docs/reference/installation.md, but starts nothing. It returns the output of clusterd init.
func (d *Deployment) configureByHand(masters, workers []*Host) (printed string) {
	printed = d.output(masters[0].Sudo(MasterAccount,
		append([]string{"clusterd", "init", "--data-dir", masters[0].Path(MasterDataDir)},
			d.MasterNames...)...).Args...)
	for i, h := range masters {
		conf := "FIRESTEEL_MASTER_ID=" + h.Name + "\nSPARK_MASTER_HOST=" + d.MasterNames[i] + "\n"
		if i > 0 {
			conf += "FIRESTEEL_TOKEN=" + d.invitation(printed, "master") + "\n"
		}
		if !d.Isolated() {
			conf += "MASTER_FLAGS=--provider-dir=" + h.Path(confDir) + "/providers\n"
		}
		h.appendTo(confDir+"/master.conf", conf)
	}
	dropIn := documentedCapabilities.FindString(d.readSource("docs/operations/security.md"))
	if dropIn == "" {
		d.t.Fatal("the workers' capabilities were not found in docs/operations/security.md")
	}
	if d.config.Unprivileged {
		dropIn = ""
	}
	for _, h := range workers {
		h.Write("/etc/systemd/system/"+workerUnit+".service.d/override.conf", dropIn, 0o644)
		h.appendTo(confDir+"/worker.conf", fmt.Sprintf("MASTERS=spark://%s:7077\nSPARK_HOMES=%s\nFIRESTEEL_TOKEN=%s\n",
			strings.Join(d.MasterNames, ":7077,"), d.sparkHomes(h), d.invitation(printed, "worker")))
	}
	return printed
}

func (d *Deployment) invitation(printed, role string) string {
	return findToken(printed, role) + "@" + d.MasterNames[0]
}

func (d *Deployment) sparkHomes(h *Host) string {
	var homes []string
	for _, r := range d.releases {
		homes = append(homes, h.SparkHome(r))
	}
	return strings.Join(homes, ",")
}
