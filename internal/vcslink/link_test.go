package vcslink_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/vcslink"
)

func TestTriggers(t *testing.T) {
	for _, c := range []struct{ settings, triggering, ignored string }{
		{``, "README.md a/b.tf", ""},
		{`"working-directory": "/net/"`, "net/main.tf net/sub/x", "network/main.tf README.md"},
		{`"working-directory": "vendor/net"`, "vendor", "vendor/dns/main.tf"},
		{`"working-directory": "net", "file-triggers-enabled": false`, "README.md", ""},
		{`"working-directory": "net", "trigger-prefixes": ["/modules"]`, "net/main.tf modules/a/main.tf", "app/modules/x"},
		{`"working-directory": "net", "trigger-patterns": ["/modules/**/*.tf"]`, "modules/a.tf modules/a/b/c.tf", "net/main.tf modules/a.md"},
		{`"trigger-patterns": ["/**/networking/*", "env/*.???", "./shared/"]`, "networking/a x/networking/a env/a.txt shared/a/b", "networking/a/b env/a.tf"},
	} {
		l, err := vcslink.FromSettings(vcslink.Stack, []byte(strings.TrimSuffix(`{"vcs-repo": {"identifier": "a/b"},`+c.settings, ",")+"}"))
		if err != nil {
			t.Fatal(err)
		}
		for names, want := range map[string]bool{c.triggering: true, c.ignored: false} {
			for _, name := range strings.Fields(names) {
				if got := l.Triggers(vcslink.Stack, []string{name}); got != want {
					t.Errorf("%s: %s: got %t", c.settings, name, got)
				}
			}
		}
	}
	set := vcslink.Link{Directory: "policy", Patterns: []string{"data/*"}}
	if !set.Triggers(vcslink.PolicySet, []string{"policy/a.rego"}) || !set.Triggers(vcslink.PolicySet, []string{"data/a"}) {
		t.Error("a policy set must follow both its directory and its patterns")
	}
}

func TestValidate(t *testing.T) {
	for want, l := range map[string]vcslink.Link{
		"OWNER/NAME":      {Repository: "https://github.com/a/b"},
		"outside":         {Repository: "a/b", Directory: vcslink.CleanPath("x/../..")},
		"colon":           {Repository: "a/b", Directory: "a:b"},
		"trigger pattern": {Repository: "a/b", Patterns: []string{"[a"}},
		"tags regex":      {Repository: "a/b", TagsRegex: "(?!a)"},
		"one line":        {Repository: "a/b", Branch: "a\nb"},
		"at most 200":     {Repository: "a/b", Prefixes: make([]string, 201)},
		"tag prefix":      {Repository: "a/b", TagPrefix: "v"},
	} {
		if err := l.Validate(vcslink.Stack); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", l, err, want)
		}
	}
	if err := (vcslink.Link{Repository: "a/b", Branch: "main"}).Validate(vcslink.Module); err == nil {
		t.Error("a module follows a branch")
	}
}

func TestSettingsRoundTrip(t *testing.T) {
	for kind, want := range map[vcslink.Kind]vcslink.Link{
		vcslink.Stack:     {Repository: "a/b", Branch: "prod", Directory: ".", Patterns: []string{"*"}, Prefixes: []string{"m"}, Always: true, TagsRegex: "^v"},
		vcslink.PolicySet: {Repository: "a/b", Directory: "policy", Patterns: []string{"*"}, SkipSubmodules: true},
		vcslink.Module:    {Repository: "a/b", Directory: "vpc", TagPrefix: "vpc/"},
	} {
		settings, err := vcslink.WriteSettings(kind, []byte(`{"description": "kept"}`), &want)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := vcslink.FromSettings(kind, settings); err != nil || !reflect.DeepEqual(*got, want) || !strings.Contains(string(settings), "kept") {
			t.Errorf("%s: got %+v, %v from %s", kind, got, err, settings)
		}
	}
}

func TestMergeRepo(t *testing.T) {
	const stored = `{"identifier":"a/b","oauth-token-id":"ot-1"}`
	for sent, want := range map[string]string{
		``:                                   stored,
		`null`:                               "",
		`{"branch":"x"}`:                     `{"branch":"x","identifier":"a/b","oauth-token-id":"ot-1"}`,
		`{"github-app-installation-id":"g"}`: `{"github-app-installation-id":"g","identifier":"a/b"}`,
	} {
		if got, err := vcslink.MergeRepo([]byte(stored), []byte(sent)); err != nil || string(got) != want {
			t.Errorf("%s: got %s, %v", sent, got, err)
		}
	}
	if _, err := vcslink.MergeRepo(nil, []byte(`"a/b"`)); err == nil {
		t.Error("a string was accepted")
	}
}

func TestVersion(t *testing.T) {
	for tag, want := range map[string]string{"vpc/v1.2.3": "1.2.3", "vpc/1.0.0-rc.1": "1.0.0-rc.1", "v1.2.3": "", "vpc/v1.2": "", "vpc/latest": ""} {
		if got := (vcslink.Link{TagPrefix: "vpc/"}).Version(tag); got != want {
			t.Errorf("%s: got %q, want %q", tag, got, want)
		}
	}
}
