package workload

import (
	"fmt"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

func TestValidate(t *testing.T) {
	for want, s := range map[string]v1.CredentialSettings{
		"<nil>":             {Cloud: AWS, Plan: role + "a", Apply: role + "ci/b"},
		"invalid cloud":     {Cloud: "oracle"},
		"invalid plan":      {Cloud: AWS, Apply: role + "a"},
		"GovCloud":          {Cloud: AWS, Plan: "arn:aws-us-gov:iam::123456789012:role/a"},
		"its own identity":  {Cloud: AWS, Plan: role + "a", Apply: role + "b", Speculative: role + "A"},
		"role's account":    {Cloud: AWS, Plan: role + "a", Apply: "arn:aws:iam::000000000000:role/b"},
		"invalid alias":     {Cloud: AWS, Alias: "a/b"},
		"only for azure":    {Cloud: AWS, Tenant: client},
		"invalid tenant":    {Cloud: Azure, Tenant: "../" + client},
		"invalid provider":  {Cloud: GCP, Provider: provider + " --flag"},
		"a service account": {Cloud: GCP, Provider: provider, Plan: "x/" + account},
	} {
		s.Name = "prod"
		if !strings.Contains(fmt.Sprint(Validate(s)), want) {
			t.Errorf("got %v, want %s", Validate(s), want)
		}
	}
}

func TestNarrowest(t *testing.T) {
	var all []Profile
	for i, s := range []v1.CredentialSettings{{Cloud: AWS}, {Cloud: AWS, Stack: "s"}, {Cloud: AWS, Project: "p"}, {Cloud: AWS, Alias: "a"}, {Cloud: GCP}, {Cloud: GCP, Project: "p"}} {
		all = append(all, Profile{ID: fmt.Sprint(i), CredentialSettings: s})
	}
	var got string
	for _, p := range Narrowest(all) {
		got += p.ID
	}
	if got != "135" {
		t.Errorf("got profiles %s, want 135", got)
	}
}
