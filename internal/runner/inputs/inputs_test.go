package inputs

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
)

// newSet returns a stack whose variable id gets the output id of the stack net.
func newSet(t *testing.T, declaration, outputs string) *Set {
	e := settings.Effective{Path: "app", Inputs: []stack.Input{{Variable: "id", Output: "id"}}}
	work := runnertest.NewDir(t, e, map[string]string{"app/main.tf": `variable "id" {` + declaration + "}"})
	read := func(context.Context, settings.Effective) ([]byte, stack.State, error) {
		return []byte(outputs), stack.State{}, nil
	}
	env := toolenv.WithoutSettings(work, []string{})
	runnertest.Derive(work, func(s tofu.Session) tofu.Session { return s.WithEnviron(env.Current()) })
	s := New(work, env, masking.New(work, nil), read)
	s.Upstreams.Settings = func(stack.Input) (settings.Effective, error) { return settings.Effective{Path: "net"}, nil }
	return s
}

func TestRead(t *testing.T) {
	for _, tc := range []struct{ name, declaration, outputs, want, wantErr string }{
		{name: "a string", outputs: `{"id": {"value": "vpc-1"}}`, want: "vpc-1"},
		{name: "a secret", declaration: "sensitive = true", outputs: `{"id": {"value": "x", "sensitive": true}}`, want: "x"},
		{name: "a secret in a public variable", outputs: `{"id": {"value": "x", "sensitive": true}}`, wantErr: "the output is sensitive"},
		{name: "a list in an untyped variable", outputs: `{"id": {"value": ["a"]}}`, wantErr: "the output's type"},
		{name: "no output", outputs: `{}`, wantErr: `net has no output "id"`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := newSet(t, tc.declaration, tc.outputs)
			runnertest.CheckError(t, s.Read(t.Context(), nil, nil), tc.wantErr)
			if got := s.work.Tool().Getenv("TF_VAR_id"); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestOnlyKnownOutputsAreBound(t *testing.T) {
	s := newSet(t, "", `{"id": {"value": "vpc-1"}}`)
	if err := s.Read(t.Context(), map[string]map[string]plan.Output{"net": {"id": {AfterUnknown: true}}}, nil); err != nil {
		t.Fatal(err)
	}
	if len(s.Unknown()) != 1 || len(s.Digests("salt")) != 0 {
		t.Errorf("the preview has %v and binds %v", s.Unknown(), s.Digests("salt"))
	}
	if err := s.Read(t.Context(), nil, nil); err != nil {
		t.Fatal(err)
	}
	if len(s.Unknown()) != 0 || s.Digests("salt")["inputs.id"] == "" {
		t.Errorf("the replan has %v and binds %v", s.Unknown(), s.Digests("salt"))
	}
}

func TestFileMayNotReplaceAnInput(t *testing.T) {
	s := newSet(t, "", `{"id": {"value": "vpc-1"}}`)
	if err := errors.Join(s.Read(t.Context(), nil, nil), s.Check()); err != nil {
		t.Fatal(err)
	}
	runnertest.WriteFiles(t, s.work, map[string]string{"app/terraform.tfvars": `id = "other"`})
	runnertest.CheckError(t, s.Check(), "terraform.tfvars sets this variable too")
}

func TestDroppedVariables(t *testing.T) {
	inputs := []byte("inputs: {id: {stack: net}}")
	for name, c := range map[string]struct {
		former map[string][]byte
		want   []string
	}{
		"no edit":               {},
		"the input removed":     {map[string][]byte{"app/.assize.yaml": inputs}, []string{"id"}},
		"the directory renamed": {map[string][]byte{"old/.assize.yaml": inputs, "app/main.tf": nil}, []string{"id"}},
		"another stack deleted": {former: map[string][]byte{"old/.assize.yaml": inputs, "app/main.tf": []byte("# edited")}},
	} {
		s := newSet(t, "", "{}")
		if got := s.DroppedVariables(rootmodule.NewVersion(s.work.Root, c.former)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
