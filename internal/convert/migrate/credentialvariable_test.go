package migrate

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/convert/origin"
)

func TestExplainCredentialVariable(t *testing.T) {
	for _, c := range []struct{ category, key, value, want string }{
		{category: "env", key: "TFC_VAULT_PROVIDER_AUTH", value: "true", want: "Vault must trust this server"},
		{category: "env", key: "TFC_VAULT_PROVIDER_AUTH_EU", value: "true", want: "Vault must trust this server"},
		{category: "env", key: "TFC_VAULT_BACKED_AWS_AUTH", value: "true", want: "fails every run"},
		{category: "env", key: "TFC_VAULT_PROVIDER_AUTH", value: "false"},
		{category: "env", key: "TFC_VAULT_RUN_ROLE", value: "role"},
		{category: "env", key: "TFC_AWS_PROVIDER_AUTH", value: "true"},
		{category: "terraform", key: "TFC_HCP_PROVIDER_AUTH", value: "true"},
	} {
		got := explainCredentialVariable(origin.Resource{Attributes: map[string]any{"category": c.category, "key": c.key, "value": c.value}})
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s=%s: got %q, want %q", c.key, c.value, got, c.want)
		}
	}
}
