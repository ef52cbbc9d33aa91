package run_test

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
)

func TestCreateDecidesAutoApply(t *testing.T) {
	person, server := identity.Principal{Kind: identity.Person, ID: "ann"}, identity.Principal{Kind: identity.Server}
	for name, c := range map[string]struct {
		run.Creation
		want bool
	}{
		"applier":           {run.Creation{By: run.Actor{Principal: person}, MayApply: true, Uploader: "bob"}, true},
		"planner":           {run.Creation{By: run.Actor{Principal: person}}, false},
		"push":              {run.Creation{By: run.Actor{Principal: server}, Request: run.Request{Source: run.FromPush}}, true},
		"unreviewed upload": {run.Creation{By: run.Actor{Principal: server}, Uploader: "bob"}, false},
		"speculative":       {run.Creation{By: run.Actor{Principal: server}, Request: run.Request{PlanOnly: true}}, false},
	} {
		c.Settings.AutoApply = true
		r, err := run.Create(c.Creation)
		if err != nil || r.AutoApply != c.want || !slices.Equal(r.Authors, []string{c.By.ID, c.Uploader}) {
			t.Errorf("%s: got %t by %q, %v", name, r.AutoApply, r.Authors, err)
		}
	}
	if _, err := run.Create(run.Creation{Request: run.Request{Destroy: true}}); err == nil {
		t.Error("a forbidden destroy was created")
	}
}

func TestRequestPermission(t *testing.T) {
	for want, requests := range map[identity.Permission][]run.Request{
		identity.RunPlan:  {{}, {AutoApply: new(false)}, {PlanOnly: true, Commit: "c", AutoApply: new(true)}},
		identity.RunApply: {{Commit: "c"}, {AutoApply: new(true)}},
	} {
		for _, q := range requests {
			if got := q.Permission(); got != want {
				t.Errorf("%+v: got %s, want %s", q, got, want)
			}
		}
	}
}

func TestToolOfRollout(t *testing.T) {
	stored := run.Settings{Tool: "terraform", TerraformVersion: "1.5.7"}
	for given, want := range map[api.Tool][2]string{
		{}:                                {"terraform", "1.5.7"},
		{Name: "tofu"}:                    {"tofu", "latest"},
		{Name: "tofu", Version: "1.11.0"}: {"tofu", "1.11.0"},
	} {
		if s := stored.ForRollout("net", given); [2]string{s.Tool, s.TerraformVersion} != want || s.Directory() != "net" {
			t.Errorf("%+v: got %+v", given, s)
		}
	}
}
