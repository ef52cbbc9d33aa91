package workload

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestVaultVariables(t *testing.T) {
	const (
		enabled     = "VAULT_PROVIDER_AUTH=true "
		minimal     = enabled + "VAULT_ADDR=https://v VAULT_RUN_ROLE=run "
		certificate = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
	)
	encoded := base64.StdEncoding.EncodeToString([]byte(certificate))
	for _, c := range []struct {
		variables, want string
		speculative     bool
	}{
		{variables: minimal, want: "vault.workload.identity map[apply:run plan:run] &{https://v  jwt  1m0s}"},
		{variables: minimal + "VAULT_APPLY_ROLE=write", want: "map[apply:write plan:run]"},
		{variables: minimal + "VAULT_SPECULATIVE_ROLE=pr", want: "map[apply:run plan:run speculative:pr]", speculative: true},
		{variables: minimal + "DEFAULT_VAULT_SPECULATIVE_ROLE=pr", want: "speculative:pr", speculative: true},
		{variables: minimal + "VAULT_SPECULATIVE_ROLE=pr VAULT_PROVIDER_AUTH=false", want: "[] <nil>"},
		{variables: minimal + "VAULT_NAMESPACE=admin/team/ VAULT_AUTH_PATH=/tfc/jwt VAULT_CLIENT_TIMEOUT=5 VAULT_WORKLOAD_IDENTITY_AUDIENCE=x",
			want: "x map[apply:run plan:run] &{https://v admin/team tfc/jwt  5s}"},
		{variables: minimal + "VAULT_ENCODED_CACERT=" + encoded[:20] + "\n" + encoded[20:], want: certificate},
		{variables: "VAULT_PROVIDER_AUTH_EU=true VAULT_RUN_ROLE_EU=eu DEFAULT_VAULT_ADDR=http://v:8200", want: "EU vault.workload.identity map[apply:eu plan:eu] &{http://v:8200"},

		{variables: enabled + "VAULT_RUN_ROLE=run", want: "invalid TFC_VAULT_ADDR"},
		{variables: minimal + "VAULT_ADDR=v:8200", want: "must be a URL"},
		{variables: minimal + "VAULT_ADDR=https://user:secret@v", want: "must be a URL"},
		{variables: enabled + "VAULT_ADDR=https://v VAULT_PLAN_ROLE=read", want: "invalid TFC_VAULT_APPLY_ROLE or TFC_VAULT_RUN_ROLE"},
		{variables: minimal + "VAULT_AUTH_PATH=../sys", want: "must be a path"},
		{variables: minimal + "VAULT_NAMESPACE=a\nb", want: "must be a path"},
		{variables: minimal + "VAULT_ENCODED_CACERT=secret", want: "PEM certificate in base64"},
		{variables: minimal + "VAULT_CLIENT_TIMEOUT=0", want: "1 to 3600"},
		{variables: minimal + "VAULT_BACKED_AWS_AUTH=true", want: "not supported"},
		{variables: "VAULT_ADDR=https://v", want: "requires TFC_VAULT_PROVIDER_AUTH"},
	} {
		vars := Variables{}
		for entry := range strings.SplitSeq(strings.TrimSpace(c.variables), " ") {
			name, value, _ := strings.Cut(entry, "=")
			vars["TFC_"+name] = value
		}
		sources, err := Sources("", nil, vars)
		var summaries []string
		for _, s := range sources {
			summaries = append(summaries, fmt.Sprintf("%s %s %v %v", s.Alias, s.audienceClaim(), s.Identities, s.Vault))
		}
		if got := fmt.Sprint(summaries, err); !strings.Contains(got, c.want) || strings.Contains(got, "secret") {
			t.Errorf("%s:\ngot  %s\nwant %s", c.variables, got, c.want)
		}
		if got := vars.GiveSpeculativeVaultRole(); got != c.speculative {
			t.Errorf("%s: a speculative plan gets a role: %v", c.variables, got)
		}
	}
}

func TestVaultLayout(t *testing.T) {
	credential := func(alias, namespace, token string) attempt.Credential {
		return attempt.Credential{Cloud: Vault, Alias: alias, Token: token, Vault: &attempt.VaultServer{Address: "https://v" + alias, Namespace: namespace}}
	}
	for name, c := range map[string]struct {
		credentials []attempt.Credential
		env, files  string
		input       string
	}{
		"default": {credentials: []attempt.Credential{credential("", "ns", "t")},
			env: "map[VAULT_ADDR:https://v VAULT_NAMESPACE:ns VAULT_TOKEN:t]", files: "map[/d/vault0:t]",
			input: `"default":{"address":"https://v","ca_cert_file":"","namespace":"ns","token_filename":"../d/vault0"}`},
		"no role": {credentials: []attempt.Credential{credential("", "", "")},
			env: "map[VAULT_ADDR:https://v VAULT_TOKEN:]", files: "map[]", input: `"token_filename":"../d/vault0"`},
		"only an alias": {credentials: []attempt.Credential{credential("EU", "ns", "t")},
			env: "map[]", files: "map[/d/vault0:t]", input: `"aliases":{"EU":{"address":"https://vEU"`},
		"an alias would inherit the namespace": {credentials: []attempt.Credential{credential("", "ns", "t"), credential("EU", "", "u")},
			env: "map[]", files: "map[/d/vault0:t /d/vault1:u]", input: `"namespace":"ns"`},
	} {
		const input = "TF_VAR_tfc_vault_dynamic_credentials"
		l := Arrange(c.credentials, "run", "/d", "../d")
		if got := strings.Join(strings.Fields(l.Env[input]), ""); !strings.Contains(got, c.input) {
			t.Errorf("%s: got the input %s, want %s", name, got, c.input)
		}
		delete(l.Env, input)
		if fmt.Sprint(l.Env) != c.env || fmt.Sprint(l.Files) != c.files {
			t.Errorf("%s: got %v and %v, want %s and %s", name, l.Env, l.Files, c.env, c.files)
		}
	}
}
