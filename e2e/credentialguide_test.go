//go:build e2e

package e2e

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/federation/federationtest"
	"github.com/assize-iac/assize/internal/support/guidetest"
)

// TestCredentialGuide adds and verifies the guide's profile. The test installs the trust policies
// in a stand-in for STS, where the reader runs the aws commands.
func TestCredentialGuide(t *testing.T) {
	t.Parallel()
	cloud := &federationtest.Cloud{}
	sts := httptest.NewServer(cloud)
	t.Cleanup(sts.Close)

	d := &deployment{t: t, dir: t.TempDir(), env: testEnvironment(t, tofu)}
	d.setenv("AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true")
	d.setenv("AWS_ENDPOINT_URL="+sts.URL, "AWS_ENDPOINT_URL_STS="+sts.URL, "ASSIZE_AWS_STS_URL="+sts.URL)
	d.setenv("HOME="+d.dir, "ASSIZE_ARTIFACTS="+t.TempDir(), "ASSIZE_ARTIFACT_KEY="+d.run(*assize, "server", "keygen"))
	d.newDatabase()
	d.startReplicas(*assize)
	d.run(*assize, "project", "create", "networks")

	page := strings.ReplaceAll(d.readFile("../docs/guides/cloud-credentials.md"), "$ assize", "$ "+installedPath(t, *assize))
	add, verify, _ := strings.Cut(page, "## Verify it")
	reader := guidetest.Reader{Dir: d.dir, Bash: func(args ...string) string { return d.run("/bin/bash", args...) }}
	d.check(reader.Follow(add))
	d.trustProfile(cloud, "prod")
	d.check(reader.Follow(verify))
}
