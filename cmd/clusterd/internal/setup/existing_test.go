package setup

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"os"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
)

func TestUnreadableFilesAreNotReplaced(t *testing.T) {
	for _, c := range []struct{ path, text, want string }{
		{path: recordFile, text: "{", want: "setup.json: unexpected end"},
		{path: confDir + "/master.conf", text: "A\x00=\x00", want: "master.conf: save it as UTF-8"},
		{path: confDir + "/worker.conf", text: "A\x00=\x00", want: "worker.conf: save it as UTF-8"},
		{path: workerDir + "/security/machine.pem", text: "corrupt", want: "machine.pem"},
	} {
		f := newMember(t, authority.Worker)
		f.write(c.path, c.text)
		f.rejects(Config{Join: f.invitation(fsm.RoleWorker)}, c.want)
	}
}

func TestServicesInstalledByHandAreLeftAlone(t *testing.T) {
	for name, install := range map[string]func(*fixture){
		"work directory":     func(f *fixture) { f.write(workerDir+"/work/app/stdout", "") },
		"worker certificate": func(f *fixture) { f.issue(authority.Worker) },
		"master certificate": func(f *fixture) { f.issue(authority.Master) },
	} {
		t.Run(name, func(t *testing.T) {
			f, cfg := newJoiningHost(t, fsm.RoleWorker)
			f.cluster.Setup = ""
			install(f)
			f.rejects(cfg, "host already in use")
		})
	}
}

func TestMasterWithoutARecordIsAdopted(t *testing.T) {
	f := newMember(t, authority.Master)
	f.remove(recordFile)
	f.plans(Config{})
	r := f.accepts(Config{}).record
	f.equal("identity", []string{r.ID, r.Address, r.Fingerprint}, []string{"m2", ip2, f.ca.Fingerprint()})
	f.equal("masters", r.Site.Masters, []string{ip1, ip2, ip3})
}

func TestCorruptSiteIsReported(t *testing.T) {
	const want = "read the cluster's setup"
	f, cfg := newJoiningHost(t, fsm.RoleMaster)
	f.cluster.Setup = "{"
	f.rejects(cfg, want)
	f.rejects(Config{Masters: []string{ip2}, Restore: f.saveBackup()}, want)
	f.issue(authority.Master)
	f.rejects(Config{}, want)
}

func TestDataOfARetiredServiceIsNotForeign(t *testing.T) {
	for _, unit := range []string{masterUnit, workerUnit} {
		f := newMember(t, authority.Master, authority.Worker)
		f.cluster.Setup = "" // as after clusterd init
		f.remove(masterDir + "/security")
		f.issue(authority.Master)
		f.disable(unit)
		f.must(f.notes(Config{}, unit+" is disabled").saveRecord())
		f.equal("has a master", f.record().Master, unit != masterUnit)
		f.equal("has a worker", f.record().Worker, unit != workerUnit)
		f.plans(Config{})
	}
}

func TestReplacedFileKeepsItsModeAndItsLink(t *testing.T) {
	f := newHost(t)
	f.write("/target", "old")
	f.must(errors.Join(os.Chmod(f.root+"/target", 0o640), os.Symlink("target", f.root+"/link")))
	f.must(replaceFile(f.root+"/link", "new"))
	f.equal("text", f.read("/target"), "new")
	f.hasMode("/target", 0o640)
}

func TestValueIsReplacedInPlace(t *testing.T) {
	file := &envFile{text: "# A=0\r\nA=1\r\nB=2\r\n"}
	file.set("A", "3")
	if want := "# A=0\r\nA=3\r\nB=2\r\n"; file.text != want {
		t.Errorf("text = %q, want %q", file.text, want)
	}
}

func TestOnlyCertificatesOfClustersAreReplaced(t *testing.T) {
	f := newMember(t, authority.Master)
	current, earlier := f.read(caFile), newMember(t, authority.Master).read(caFile)
	f.contains(current, "BEGIN CERTIFICATE")
	f.write(caFile, earlier+"\n")
	f.plans(Config{}, "save CA")(1)
	f.equal(caFile, f.read(caFile), current)

	public, private, err := ed25519.GenerateKey(nil)
	f.must(err)
	template := &x509.Certificate{Subject: pkix.Name{Organization: []string{"Example"}}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	f.must(err)
	encode := func(der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	for _, text := range []string{encode(certificate), earlier + encode(certificate), encode([]byte("corrupt"))} {
		f.remove(caFile)
		f.plans(Config{}, "save CA")(0)
		f.write(caFile, text)
		f.plans(Config{}, "save CA")(1)
		f.equal(caFile, f.read(caFile), text)
		f.notes(Config{}, "ca.crt is retained")
	}
	f.remove(caFile)
	f.write(caFile+"/unreadable", "")
	f.plans(Config{})
}
