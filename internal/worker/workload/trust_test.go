package workload

import (
	"os/exec"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestAWSIssuerWithPortWarns(t *testing.T) {
	p := Profile{CredentialSettings: v1.CredentialSettings{Cloud: AWS, Plan: role + "a", Apply: role + "b"}}
	for issuer, want := range map[string]bool{"https://a.example:8443": true, "https://a.example/x:1": false, "https://a.example": false} {
		if setup := p.Describe(issuer).Setup; strings.HasPrefix(setup, "# Warning") != want {
			t.Errorf("%s: %s", issuer, setup)
		}
	}
}

func TestAzureCommandFitsTheIdentity(t *testing.T) {
	p := Profile{CredentialSettings: v1.CredentialSettings{Name: "prod", Cloud: Azure, Plan: client, Apply: client}}
	command := p.Describe("https://a.example").Trust[0].Command
	for found, want := range map[string]string{
		"":   "ad app federated-credential create --id " + client + " --parameters {",
		"mi": "identity federated-credential create --identity-name mi --resource-group mi --name assize-prod-plan --issuer https://a.example --subject organization:",
	} {
		fake := `az() { if [ "$2" = list ]; then echo ` + found + `; else echo "$*"; fi; }` + "\n"
		if out, err := exec.Command("sh", "-ec", fake+command).CombinedOutput(); err != nil || !strings.HasPrefix(string(out), want) {
			t.Errorf("got %s (%v), want %s", out, err, want)
		}
	}
}

func TestAzureBackendHasAnIdentityBesideAliases(t *testing.T) {
	l := Arrange([]attempt.Credential{{Cloud: Azure, Identity: "main", Token: "one"}, {Cloud: Azure, Alias: "EU", Identity: "eu", Token: "two"}}, "run", "/c", "c")
	if l.Files[l.Env["ARM_CLIENT_ID_FILE_PATH"]] != "main" || l.Files[l.Env["ARM_OIDC_TOKEN_FILE_PATH"]] != "one" || l.Env["ARM_CLIENT_ID"] != "" {
		t.Errorf("%+v", l)
	}
}
