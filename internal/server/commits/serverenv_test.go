package commits

import (
	"strings"
	"testing"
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
