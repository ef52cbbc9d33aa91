package variables

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

func newSet(t *testing.T, options ...string) *Set {
	work := runnertest.NewDir(t, settings.Effective{Path: "."}, map[string]string{"main.tf": `variable "size" {}`})
	env := toolenv.WithoutSettings(work, []string{})
	runnertest.Derive(work, func(s tofu.Session) tofu.Session { return s.WithEnviron(env.Current()) })
	return New(work, env, masking.New(work, nil), options...)
}

func TestApplyInheritsAnArgumentUnlessItGivesAnother(t *testing.T) {
	planning := newSet(t, "-var=size=large")
	if err := planning.Collect(); err != nil {
		t.Fatal(err)
	}
	planned := api.Binding{Salt: "salt"}
	planned.Variables, planned.Values = planning.Hash(planned)

	for _, tc := range []struct {
		options []string
		same    bool
	}{
		{options: nil, same: true},
		{options: []string{"-var=size=large"}, same: true},
		{options: []string{"-var=size=small"}, same: false},
	} {
		applying := newSet(t, tc.options...)
		if err := applying.Restore(planned, rootmodule.JSONValues(map[string]any{"size": "large"})); err != nil {
			t.Fatal(err)
		}
		if digest, _ := applying.Hash(planned); (digest == planned.Variables) != tc.same {
			t.Errorf("%q: the digests are equal: %t", tc.options, !tc.same)
		}
	}
}

func TestDeferredStackNeedsItsArgumentsAgain(t *testing.T) {
	planning := newSet(t, "-var=size=large")
	if err := planning.Load(); err != nil {
		t.Fatal(err)
	}
	deferred := planning.DescribeDeferred()
	runnertest.CheckError(t, newSet(t).ResumeDeferred(&deferred), "the variable size was set")
	runnertest.CheckError(t, newSet(t, "-var=size=large").ResumeDeferred(&deferred), "")
}
