package ci

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

func TestSecretSearch(t *testing.T) {
	stored := []string{`a<b&"quoted"`, "first-line-1\nsecond-line-2", "plain-value"}
	search := NewSecretSearch(secret.Given(stored...).With(secret.Given("ephemeral-value")))

	search.ScanPlan([]byte(`{"a":"db://plain-value@host","b":"a\u003cb\u0026\"quoted\""}`))
	search.ScanPlan([]byte(`{"a":"plain-value","c":"first-line-1\nsecond-line-2"}`))

	if got := search.Found(); !slices.Equal(got, stored) {
		t.Errorf("got %q, want %q", got, stored)
	}
}

func TestExceptPlain(t *testing.T) {
	const public, silent, sensitive = "sensitive = false", "", "sensitive = true"
	for name, c := range map[string]struct {
		variable, value string
		declarations    []string // one for each module
		environ         []string
		masked          bool
	}{
		"no answer":             {"domain", "example.com", []string{silent}, nil, true},
		"sensitive = false":     {"domain", "example.com", []string{silent, public}, nil, false},
		"sensitive elsewhere":   {"domain", "example.com", []string{public, sensitive}, nil, true},
		"ephemeral":             {"domain", "example.com", []string{public + "\nephemeral = true"}, nil, true},
		"shared with a secret":  {"domain", "example.com", []string{public}, []string{"TF_VAR_licence=example.com"}, true},
		"named as a credential": {"db_password", "swordfish", []string{public}, nil, true},
		"named after one":       {"token_issuer", "example.com", []string{public}, nil, false},
		"URL with a password":   {"url", "pg://shop:swordfish@db", []string{public}, nil, true},
		"listed":                {"domain", "example.com", nil, []string{PlainVariable + "=A=b\r\nTF_VAR_domain=example.com\r"}, false},
		"listed and sensitive":  {"domain", "example.com", []string{sensitive}, []string{PlainVariable + "=TF_VAR_domain=example.com"}, true},
		"replaced by a secret":  {"domain", "example.com", nil, []string{PlainVariable + "=TF_VAR_domain=example.com.test"}, true},
		"another one is listed": {"token_issuer", "login.example.org", []string{silent}, []string{PlainVariable + "=TF_VAR_domain=example.com"}, true},
		"listed in a comment":   {"domain", "example.com", nil, []string{PlainVariable + "=#TF_VAR_domain=example.com"}, true},
	} {
		var modules []*rootmodule.Module
		for _, body := range c.declarations {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte("variable \""+c.variable+"\" {\n"+body+"\n}\n"), 0o644); err != nil {
				t.Fatal(err)
			}
			modules = append(modules, rootmodule.Load(dir, "tofu"))
		}
		v := ReadVariables(append(c.environ, "TF_VAR_"+c.variable+"="+c.value))
		if got := v.ExceptPlain(v.PossibleSecrets(), slices.Values(modules)).Texts(); slices.Contains(got, c.value) != c.masked {
			t.Errorf("%s: got the secrets %q", name, got)
		}
	}
}

func TestMembersOfStoredSecretsAreMasked(t *testing.T) {
	const member, stored = "sk9988776655aa", MaskedVariable + "=TF_VAR_other TF_VAR_keys"
	for name, c := range map[string]struct {
		public  bool
		environ []string
		masked  bool
	}{
		"stored as a secret": {false, []string{stored}, true},
		"without a login":    {false, nil, false},
		"sensitive = false":  {true, []string{stored}, false},
		"in another secret":  {true, []string{stored, `TF_VAR_other=["` + member + `"]`}, true},
		"also a plain value": {false, []string{stored, "TF_VAR_id=" + member, PlainVariable + "=TF_VAR_id=" + member}, false},
	} {
		dir := t.TempDir()
		if c.public {
			if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(`variable "keys" { sensitive = false }`), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		v := ReadVariables(append(c.environ, `TF_VAR_keys={stripe="`+member+`"}`))
		withheld := v.ExceptPlain(v.PossibleSecrets(), slices.Values([]*rootmodule.Module{rootmodule.Load(dir, "tofu")}))
		if got := ExceptStackNames(withheld, []string{"app"}).ForDiff()("id-" + member); strings.Contains(got, member) == c.masked {
			t.Errorf("%s: got %q", name, got)
		}
		if inLog := v.StoredSecrets(withheld); slices.Contains(inLog, member) != c.masked {
			t.Errorf("%s: the log masks %q", name, inLog)
		}
	}
}
