package toolenv

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/settings"
)

func TestPrecedence(t *testing.T) {
	work := runnertest.NewDir(t, settings.Effective{Path: "."}, nil)
	l := New(work, []string{"TF_VAR_a=process"})
	for _, step := range []struct {
		name         string
		change       func()
		now, planned string
	}{
		{name: "a plan's hook", change: func() { l.SetFromHook("pre-plan", "TF_VAR_a=hook") }, now: "hook", planned: "hook"},
		{name: "Terragrunt", change: func() { l.SetFromUnit("TF_VAR_a=unit") }, now: "unit", planned: "unit"},
		{name: "after Terragrunt", change: l.DropUnit, now: "hook", planned: "hook"},
		{name: "an earlier plan", change: func() { l.RestoreHookVariable("a", "saved") }, now: "saved", planned: "saved"},
		{name: "a replan", change: l.DropRestoredVariables, now: "hook", planned: "hook"},
		{name: "an apply's hook", change: func() { l.SetFromHook("pre-apply", "TF_VAR_a=late") }, now: "late", planned: "hook"},
	} {
		step.change()
		now := l.tool().Getenv("TF_VAR_a")
		planned := l.AsPlanned(api.Binding{Mode: string(settings.Plan)}).Getenv("TF_VAR_a")
		if now != step.now || planned != step.planned {
			t.Errorf("%s: got %q, and %q as planned; want %q and %q", step.name, now, planned, step.now, step.planned)
		}
	}
}

func TestUpstreamGetsCredentialsButNoVariables(t *testing.T) {
	l := New(runnertest.NewDir(t, settings.Effective{Path: "."}, nil), []string{"HOME=/home"})
	l.SetFromHook("pre-plan", "VAULT_TOKEN=t")
	l.SetFromHook("pre-plan", "TF_VAR_region=eu")
	got := slices.Compact(l.ForUpstream()) // the variables of the process are listed twice
	if want := []string{"HOME=/home", "VAULT_TOKEN=t"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
