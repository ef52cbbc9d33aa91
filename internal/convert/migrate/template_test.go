package migrate

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/problem"
)

func TestTemplateValues(t *testing.T) {
	t.Parallel()
	empty := string(renderTemplate("acme", []Secret{{Stack: "no", Env: "1e3", Description: "two\nlines", HCL: true}}))
	const refused = "\x00"
	for typed, want := range map[string]string{
		"''":                              "",
		"":                                "",
		"'canary''s #1: \\n'":             `canary's #1: \n`,
		`"canary\n" # note`:               "canary\n",
		"|\n      canary\n      two":      "canary\ntwo\n",
		"canary #1":                       refused,
		"0123":                            refused,
		"!canary":                         refused,
		"&canary":                         refused,
		"*canary":                         refused,
		"'canary's'":                      refused,
		"'canary\n      two'":             refused,
		"[canary]":                        refused,
		"''\n    canary: 'x'":             refused,
		"''\n---\ncanary: 'x'":            refused,
		"''\n  - stack: canary":           refused,
		"''\n  - {stack: no, env: '1e3'}": refused,
	} {
		text := strings.Replace(empty, "value: ''", "value: "+typed, 1)
		for _, text := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "\r")} {
			got, err := ReadTemplate("secrets.yaml", strings.NewReader(text))
			switch {
			case strings.Contains(fmt.Sprintf("%+v %v %s", got, err, problem.Hint(err)), "canary"):
				t.Errorf("%q: the value is shown: %v", typed, err)
			case (err != nil) != (want == refused):
				t.Errorf("%q: %v", typed, err)
			case err == nil && (got.Entries[0].value() != want || got.Entries[0].String() != "stack no, env 1e3"):
				t.Errorf("%q: got %q for %s, want %q", typed, got.Entries[0].value(), got.Entries[0], want)
			}
		}
	}
}

func TestTemplateIsNeverOverwritten(t *testing.T) {
	t.Parallel()
	first := filepath.Join(t.TempDir(), "secrets.yaml")
	secrets := []Secret{{SSHKey: "deploy", Stacks: []string{"app"}}, {VariableSet: "aws", Project: "Platform", Variable: "key"}}
	for _, step := range []struct {
		secrets []Secret
		want    string
	}{{secrets[:1], "secrets.yaml"}, {secrets[:1], "secrets.yaml"}, {secrets, "secrets.yaml"}, {secrets[1:], "secrets.yaml"},
		{[]Secret{{SSHKey: "deploy"}}, "secrets-2.yaml"}} {
		path, err := WriteTemplate(first, "acme", step.secrets)
		if err != nil || filepath.Base(path) != step.want {
			t.Fatalf("got %s, %v; want %s", path, err, step.want)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Fatalf("%v, %v", info, err)
		}
	}
	if text, _ := os.ReadFile(first); string(text) != string(renderTemplate("acme", secrets)) {
		t.Errorf("the blank template was not completed:\n%s", text)
	}
	filled := strings.Replace(string(renderTemplate("acme", secrets[:1])), "value: ''", "value: 'a'", 1)
	if err := os.WriteFile(first, []byte(filled), 0o600); err != nil {
		t.Fatal(err)
	}
	if path, err := WriteTemplate(first, "acme", secrets[1:]); err != nil || path == first {
		t.Errorf("got %s, %v", path, err)
	}
	if text, _ := os.ReadFile(first); string(text) != filled {
		t.Errorf("the first template has changed:\n%s", text)
	}
}
