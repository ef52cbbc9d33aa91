package convert

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/spec/convert/native"
)

// TestSettings checks that the state's location is converted without secrets. A workspace that the
// backend does not name is left to the caller.
func TestSettings(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		backend Backend
		want    []string
		left    string
	}{
		{Backend{Kind: "local", Workspace: "default"}, nil, "[]"},
		{Backend{Kind: "local", Workspace: "blue"}, nil, "[]"},
		{Backend{Kind: "s3", Config: map[string]any{"bucket": "b", "profile": nil, "secret": "x"}, Workspace: "default"},
			[]string{"$settings: state: s3: {bucket: \"b\"}"}, "[backend.s3: secret omitted: it may be a secret\n    set it with an environment variable]"},
		{Backend{Kind: "s3", Config: map[string]any{"login": map[string]any{"secret": "x"}, "role": map[string]any{"arn": "a", "secret": nil}}},
			[]string{"$settings: state: s3: {role: {arn: \"a\"}}"}, "[backend.s3: login omitted: it may be a secret\n    set it with an environment variable]"},
		{Backend{Kind: "s3", Config: map[string]any{"bucket": "b"}, Workspace: "blue"}, []string{"$settings: state: s3: {bucket: \"b\"}"},
			"[backend.s3: the stack uses workspace blue, which a specification cannot select\n    configure the stack in assize.yaml with workspace: blue]"},
		{Backend{Kind: "cloud", Config: map[string]any{"workspaces": map[string]any{"name": "blue"}}, Workspace: "blue"},
			[]string{"$settings: state: cloud: {workspaces: {name: \"blue\"}}"}, "[]"},
	} {
		c := &converter{doc: &native.Document{}, stack: Stack{Backend: tt.backend, Secret: func(name string) bool { return name == "secret" }}, nested: map[string]bool{}}
		if diff := cmp.Diff(tt.want, c.renderSettings()); diff != "" {
			t.Errorf("%v (-want +got):\n%s", tt.backend, diff)
		}
		if got := fmt.Sprint(c.left); got != tt.left {
			t.Errorf("%v: %s", tt.backend, got)
		}
	}
}
