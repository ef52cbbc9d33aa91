//go:build integration

package job

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

func TestHostSettings(t *testing.T) {
	t.Parallel()
	files := map[string]string{"app/main.tf": `resource "terraform_data" "a" {}`, "assize.yaml": "env: {SSL_CERT_FILE: own.pem}",
		".assize/hooks/pre-plan.sh": `#!/bin/sh
echo "$REGION $OWNER $SSL_CERT_FILE $SSL_CERT_DIR $GIT_SSL_CAINFO"
for f in a b c; do head -c 80000000 /dev/zero >/tmp/$f; done; exec sleep 600`}
	s := newServer(t, "tofu", files)
	s.sandboxes = sandbox.New(sandbox.Options{Dir: t.TempDir(), ServerHost: strings.TrimPrefix(s.boot.Server, "https://"), Disk: 200 << 20})
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app", Mode: "plan"}
	s.boot.Env = []string{"REGION=operator", "OWNER=operator"}
	s.Inputs.Variables = []attempt.Variable{{Key: "OWNER", Value: "stack", Env: true}}
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "operator stack own.pem /work/home/certs:", systemCertificateDirs+" /work/home/ca-bundle.pem", "raise --run-disk")
}
