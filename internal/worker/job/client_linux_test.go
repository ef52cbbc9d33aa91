//go:build integration

package job

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// A load balancer may present a certificate that the server's own authority has not signed.
func TestRunnerTrustsSystemRoots(t *testing.T) {
	s := newServer(t, "tofu", map[string]string{"main.tf": `resource "terraform_data" "a" {}`})
	roots := filepath.Join(t.TempDir(), "roots.pem")
	testkit.Must(t, os.WriteFile(roots, []byte(s.boot.CA), 0o644))

	public, private, err := ed25519.GenerateKey(nil)
	testkit.Must(t, err)
	other, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	testkit.Must(t, err)
	s.boot.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other}))
	s.expectPhase(run.PhasePlan, "")

	t.Setenv("SSL_CERT_FILE", roots)
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded)
}
