package setup

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/rpc/authority"
)

const caFile = confDir + "/ca.crt"

// saveCAStep returns the step that writes caFile, for clients of the web UI. It is needed again after a rotation.
func (h *host) saveCAStep() step {
	saved, err := os.ReadFile(h.path(caFile))
	isReplaceable := errors.Is(err, fs.ErrNotExist) || (err == nil && hasOnlyClusterCAs(saved))
	save := step{name: "save CA", title: "Save the certificate of the cluster CA in " + caFile, run: h.saveTrustedCAs}
	if !isReplaceable {
		h.note("Your %s is retained. To get the certificate of the cluster CA there, move it away and repeat setup.",
			caFile)
		save.run = func() error { return nil } // an interrupted run may have planned the step
		return save
	}
	current, _ := h.trustedCAs() // a new master has none
	save.needed = h.addsMaster() || string(saved) != current
	return save
}

// hasOnlyClusterCAs reports whether a file consists of the CA certificates of Firesteel clusters.
func hasOnlyClusterCAs(text []byte) bool {
	for len(bytes.TrimSpace(text)) > 0 {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return false
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil || !slices.Equal(cert.Subject.Organization, []string{"Firesteel"}) {
			return false
		}
	}
	return true
}

func (h *host) trustedCAs() (string, error) {
	credentials, err := authority.Load(h.credentialsIn(masterDir))
	if err != nil {
		return "", err
	}
	return strings.Join(credentials.Bundle().Trusted, ""), nil
}

func (h *host) saveTrustedCAs() error {
	certificates, err := h.trustedCAs()
	if err != nil {
		return err
	}
	return replaceFile(h.path(caFile), certificates)
}
