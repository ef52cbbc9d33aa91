//go:build e2e

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

// newOperatorJourney returns a journey that is logged in to a new server.
func newOperatorJourney(t *testing.T) *journey {
	j := newGuideJourney(t)
	j.startGuideServer("assize server --data ~/assize-data --listen " + j.host)
	j.setenv("SSL_CERT_FILE=" + j.ca)
	j.run(*assize, "login", "https://"+j.host, "--token-file", "assize-data/admin-token", "--tofu")
	return j
}

func TestLeavingGuide(t *testing.T) {
	t.Parallel()
	j := newOperatorJourney(t)
	cloud, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	j.check(err)
	t.Cleanup(cloud.Stop)
	j.check(cloud.CreateBucket("acme-states"))
	j.setenv(cloud.Env()...)
	j.setenv("TF_CLOUD_HOSTNAME="+j.host, "TF_CLOUD_ORGANIZATION=default")
	j.writeFile("backend.tf", "terraform {\ncloud {\nworkspaces { name = \"demo\" }\n}\n}\n")
	j.writeFile("main.tf", `resource "terraform_data" "kept" {}`)
	j.run("/bin/bash", "-c", "tofu init && tofu apply -auto-approve && assize stack create without-state")

	j.followGuide(j.readFile("../docs/operations/leave.md"))
	if state, err := cloud.Object("acme-states", "demo.tfstate"); err != nil || !strings.Contains(state, "kept") {
		t.Errorf("the state in S3 is %q, %v", state, err)
	}
}

func TestAlertRules(t *testing.T) {
	t.Parallel()
	j := newGuideJourney(t)
	j.run(installedPath(t, "../.bin/e2e/promtool"), "test", "rules", installedPath(t, "testdata/alerts_test.yaml"))

	rendered := j.run(installedPath(t, "../.bin/e2e/helm"), "template", installedPath(t, "../deploy/helm/assize"), "--show-only", "templates/monitoring.yaml",
		"--set", "url=https://assize.example.test,existingSecret=s,server.artifacts.url=s3://b,server.tlsSecret=tls",
		"--set", "server.monitoring.enabled=true,server.monitoring.labels.release=prometheus")
	want := regexp.MustCompile(`(?s)alert: AssizeDown.*kind: ServiceMonitor.*\n    release: prometheus.*port: https.*serverName: "assize.example.test"`)
	if !want.MatchString(rendered) {
		t.Errorf("the chart renders:\n%s", rendered)
	}

	runbooks, tests := j.readFile("../docs/operations/alerts.md"), j.readFile("testdata/alerts_test.yaml")
	for _, alert := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(rendered, -1) {
		hasRunbook := strings.Contains(runbooks, "## "+alert[1]+"\n")
		isTested := strings.Contains(tests, "alerts.md#"+strings.ToLower(alert[1])+"\n")
		if !hasRunbook || !isTested {
			t.Errorf("%s has a runbook: %t; a test expects its link: %t", alert[1], hasRunbook, isTested)
		}
	}
}
