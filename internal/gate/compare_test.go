package gate_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
)

func TestChangedVariableHint(t *testing.T) {
	const plain, restore, hook, environment, flags = "assize plan", "restore", "if a hook", "if extra_arguments", "give both"
	fromFile := func(file, digest string) api.BoundVariable {
		return api.BoundVariable{Source: api.FromFile, File: file, Digest: digest}
	}
	fromEnv := func(digest string) api.BoundVariable {
		return api.BoundVariable{Source: api.FromEnvironment, Digest: digest}
	}
	argument := api.BoundVariable{Source: api.FromArgument, Digest: "1"}
	for _, tc := range []struct {
		name        string
		was, now    api.BoundVariable
		stack, unit string // the start of the hint
	}{
		{name: "a lost file", was: fromFile("a", "1"), stack: restore, unit: restore},
		{name: "a lost environment variable", was: fromEnv("1"), stack: plain, unit: plain},
		{name: "an edited file", was: fromFile("a", "1"), now: fromFile("a", "2"), stack: plain, unit: plain},
		{name: "another file", was: fromFile("a", "1"), now: fromFile("b", "2"), stack: flags, unit: hook},
		{name: "another file with the same value", was: fromFile("a", "1"), now: fromFile("b", "1"), stack: plain, unit: plain},
		{name: "the environment replaces a file", was: fromFile("a", "1"), now: fromEnv("2"), stack: plain, unit: plain},
		{name: "a new environment variable", now: fromEnv("1"), stack: plain, unit: environment},
		{name: "a new ephemeral variable", now: fromEnv(""), stack: plain, unit: plain},
		{name: "a new argument", now: argument, stack: flags, unit: flags},
	} {
		for unit, want := range map[*api.BoundUnit]string{nil: tc.stack, {Terragrunt: "a"}: tc.unit} {
			was, now := bindVariable(tc.was), bindVariable(tc.now)
			was.Unit, now.Unit = unit, unit
			now.Variables = fakeDigest("f")
			if got := gate.Compare(was, now); len(got) != 1 || !strings.HasPrefix(got[0].Hint, want) {
				t.Errorf("%s, unit %v: got %+v, want the hint %q", tc.name, unit, got, want)
			}
			if got := gate.CompareInputs(was, now); (len(got) > 0) != (tc.was.Digest != tc.now.Digest) {
				t.Errorf("%s: the inputs are refused with %+v", tc.name, got)
			}
		}
	}
}

// bindVariable returns a binding with one variable, or with none for the zero value.
func bindVariable(v api.BoundVariable) api.Binding {
	b := testBinding()
	if v.Source != "" {
		b.Values = map[string]api.BoundVariable{"size": v}
	}
	return b
}

func TestOneCauseGivesOneRefusal(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(was, now *api.Binding)
		want   string // the end of the message
	}{
		{name: "another tool has another version", change: func(_, now *api.Binding) { now.Tool = api.Tool{Name: "terraform"} }, want: "is terraform"},
		{name: "no tool", change: func(_, now *api.Binding) { now.Tool = api.Tool{} }, want: "is none"},
		{name: "another serial has other content", change: func(_, now *api.Binding) { now.State.Serial, now.StateDigest = 4, "other" }, want: "now 4"},
		{name: "unknown files were not added", change: func(was, _ *api.Binding) { was.Configuration, was.Files = "other", nil }, want: "was made"},
		{name: "unknown files were not removed", change: func(_, now *api.Binding) { now.Configuration, now.Files = "other", nil }, want: "was made"},
		{name: "two unknown digests differ", change: func(was, now *api.Binding) { was.Plan, now.Plan = "", "" }, want: "its warrant"},
		{name: "a stack becomes a unit", change: func(_, now *api.Binding) { now.Unit = &api.BoundUnit{} }, want: "unit since the plan was made"},
	} {
		was, now := testBinding(), testBinding()
		tc.change(&was, &now)
		if got := gate.Compare(was, now); len(got) != 1 || !strings.HasSuffix(got[0].Message, tc.want) {
			t.Errorf("%s: got %+v, want %q", tc.name, got, tc.want)
		}
	}
}

func TestCompareTargets(t *testing.T) {
	t.Parallel()
	const key = "kubernetes cluster"
	for target, wantRefusals := range map[string]int{"dev": 0, "": 0, "prod": 1} {
		refusals := gate.CompareTargets(map[string]string{key: "dev"}, map[string]string{key: target})
		if len(refusals) != wantRefusals {
			t.Errorf("planned for dev, and now %q: got %v", target, refusals)
		}
	}
}
