package commits

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestDigestVariable(t *testing.T) {
	for _, c := range []struct {
		name, a, b string
		same       bool
	}{
		{name: "TF_HTTP_ADDRESS", a: "https://ann:secret@host/a", b: "https://host/a", same: true},
		{name: "TF_HTTP_ADDRESS", a: "https://host/secret", b: "https://host/b", same: false},
		{name: "PG_CONN_STR", a: "host=db dbname=a password=secret", b: "host=db dbname=a", same: true},
		{name: "TF_CLI_ARGS_init", a: `-upgrade -backend-config="key=secret"`, b: "-backend-config key=secret", same: true},
		{name: "TF_CLI_ARGS_init", a: `'-backend-config=key=secret' '-var=x=secret'`, b: "-backend-config=key=secret", same: true},
		{name: "TF_CLI_ARGS_init", a: "-backend-config=key=secret", b: "-backend-config=key=other", same: false},
		{name: "TF_CLI_ARGS", a: "-backend-config=a.hcl", b: "-backend-config=b.hcl", same: false},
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
