package commits

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/remote/attempt"
)

func TestDigestVariable(t *testing.T) {
	for _, c := range []struct {
		name, a, b string
		same       bool
	}{
		{"TF_HTTP_ADDRESS", "https://ann:secret@host/a", "https://host/a", true},
		{"TF_HTTP_ADDRESS", "https://host/secret", "https://host/b", false},
		{"PG_CONN_STR", "host=db dbname=a password=secret", "host=db dbname=a", true},
		{"TF_CLI_ARGS_init", `-upgrade -backend-config="key=secret"`, "-backend-config key=secret", true},
		{"TF_CLI_ARGS_init", `'-backend-config=key=secret' '-var=x=secret'`, "-backend-config=key=secret", true},
		{"TF_CLI_ARGS_init", "-backend-config=key=secret", "-backend-config=key=other", false},
		{"TF_CLI_ARGS", "-backend-config=a.hcl", "-backend-config=b.hcl", false},
	} {
		a, b := digestVariable("salt", c.name, c.a), digestVariable("salt", c.name, c.b)
		if a == "" || (a == b) != c.same || strings.Contains(a, "secret") {
			t.Errorf("%s: %q became %q, and %q became %q", c.name, c.a, a, c.b, b)
		}
	}
}

func TestSelectInputs(t *testing.T) {
	got := selectInputs("salt", []attempt.Variable{
		{Key: "a", Value: "input"}, {Key: "TF_VAR_a", Value: "env", Env: true}, {Key: "PATH", Env: true},
		{Key: "b", Value: `"secret"`, HCL: true, Sensitive: true},
	})
	if b := got["b"]; len(got) != 2 || got["a"].Text != "input" || b.HCL || b.Text == "" || strings.Contains(b.Text, "secret") {
		t.Errorf("got %+v", got)
	}
}
