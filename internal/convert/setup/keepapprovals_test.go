package setup

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func TestKeepApprovals(t *testing.T) {
	const stack = "-- net/main.tf --\nterraform {\n  backend \"local\" {}\n}\n"
	for deployment, want := range map[string]bool{
		"":                                   true,
		"discard-approval-on-plan: false":    true,
		"discard-approval-on-plan: true":     false,
		"args: [--discard-approval-on-plan]": false,
		"- name: ATLANTIS_DISCARD_APPROVAL_ON_PLAN\n  value: 'true'":  false,
		"- name: ATLANTIS_DISCARD_APPROVAL_ON_PLAN\n  value: 'false'": true,
	} {
		archive := txtar.Parse([]byte(stack + "-- deploy/values.yaml --\n" + deployment))
		got := writeProposal(t, writeCheckout(t, archive))
		if strings.Contains(got, "keep_approvals: true") != want {
			t.Errorf("%q: want keep_approvals: %t, got:\n%s", deployment, want, got)
		}
	}
}

func TestExistingSettingsKeepTheirReviews(t *testing.T) {
	archive := txtar.Parse([]byte("-- assize.yaml --\nversion: 1\n"))
	p, err := Propose(writeCheckout(t, archive), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if patch := p.Files[0].Patch; patch != "" {
		t.Errorf("got the patch:\n%s", patch)
	}
}
