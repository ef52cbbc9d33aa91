//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/support/guidetest"
)

const (
	vaultProgram     = "../.bin/e2e/vault"
	vaultTokenPrefix = "hvs."
	vaultSecret      = "Zq81-kept-in-Vault-73xT"
)

// vaultStack copies a secret within Vault, once the token's first lease of 10 seconds has ended. Its provisioner prints
// the token and the secret in ways that the tool does not hide.
const vaultStack = `
terraform {
  backend "local" {}
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "tfc_vault_dynamic_credentials" { type = any }

provider "vault" {}

provider "vault" {
  alias            = "file"
  skip_child_token = true
  address          = var.tfc_vault_dynamic_credentials.default.address
  namespace        = var.tfc_vault_dynamic_credentials.default.namespace
  ca_cert_file     = var.tfc_vault_dynamic_credentials.default.ca_cert_file
  auth_login_token_file {
    filename = var.tfc_vault_dynamic_credentials.default.token_filename
  }
}

data "vault_kv_secret_v2" "database" {
  mount = "secret"
  name  = "app/database"
}

resource "terraform_data" "slow" {
  input = data.vault_kv_secret_v2.database.data.password
  provisioner "local-exec" {
    command = "echo token=$VAULT_TOKEN; cat $HOME/credentials/*; echo; sleep 15"
  }
}

resource "vault_kv_secret_v2" "copy" {
  mount     = "secret"
  name      = "app/copy"
  data_json = jsonencode({ password = terraform_data.slow.output })
}

resource "vault_kv_secret_v2" "by_file" {
  provider  = vault.file
  mount     = "secret"
  name      = "app/by-file"
  data_json = vault_kv_secret_v2.copy.data_json
}
`

// TestVault follows the guide with the real Vault, and takes a pull request that uses its provider through a plan and an apply.
func TestVault(t *testing.T) {
	s := &plantedServer{journey: newJourney(t)}
	address := s.startVault()
	fake := githubtest.Start(t)
	s.mirror = "../.bin/e2e/vault-provider"
	s.startServer(fake.Host + "," + address)
	s.repository = fake.Repository(repositoryName)
	s.repo = fakeRepository{s.repository}
	s.repository.SetRole("author", "write")
	s.repository.Commit("main", map[string]string{"assize.yaml": "tool: tofu\n"})
	s.id = fake.Connect(s.api, s.client, "https://"+s.host, "default", repositoryName, "").ID

	s.writeFile("ca.pem", s.readFile(s.ca))
	page := strings.NewReplacer("assize.example.com", s.host, "vault.example.com:8200", address, "acme/infra", repositoryName, `"20m"`, `"10s"`,
		" assize variable", " "+installedPath(t, *assize)+" variable").Replace(s.readFile("../docs/guides/vault.md"))
	setUp, forPullRequests, _ := strings.Cut(page, "## Plan pull requests")
	reader := guidetest.Reader{Dir: s.dir, Bash: func(args ...string) string { return s.run("/bin/bash", args...) }}
	s.check(reader.Follow(setUp))

	head := s.repository.Commit("change", map[string]string{"app/main.tf": vaultStack})
	s.number = s.repository.Open("author", "change")
	s.expectText(s.conversation, "TFC_VAULT_SPECULATIVE_ROLE=ROLE")
	s.expectCheck(head, "assize/plan", "failure")
	if roles := s.readVaultAudit().roles; len(roles) > 0 {
		t.Fatalf("without a role of its own, a pull request has logged in as %q", roles)
	}

	s.run(*assize, "variable", "set", "--repository", repositoryName, "--env", "TFC_VAULT_SPECULATIVE_ROLE=app-plan")
	s.repository.Comment(s.number, "author", "assize plan")
	s.expectText(s.conversation, "cannot log in to Vault", "speculative:organization:default")

	s.check(reader.Follow(forPullRequests))
	s.repository.Comment(s.number, "author", "assize plan")
	s.expectCheck(head, "assize/plan", "success")
	s.signInToPages()
	query := v1.ListRollouts{Repository: s.id, Commit: head, Kind: "pull_request"}
	s.collectForge("the review", head)
	s.collectRuns("plan", s.awaitRollout(query, "planned"), true)

	s.repository.Comment(s.number, "author", "assize apply")
	applied := s.awaitRollout(query, "applied")
	s.expectCheck(head, "assize/apply", "success")
	s.collectForge("the report of the apply", head)
	s.collectRuns("apply", applied, false)

	for _, name := range []string{"secret/app/copy", "secret/app/by-file"} {
		if got := s.run(vaultProgram, "kv", "get", "-field=password", name); got != vaultSecret {
			t.Errorf("%s is %q", name, got)
		}
	}
	s.checkVaultTokens(s.readVaultAudit())
}

// startVault starts Vault with TLS, an audit log and one secret, and returns its address.
func (d *deployment) startVault() string {
	address := d.freeAddress()
	d.freeAddress() // Vault takes the next port too
	bin := d.t.TempDir()
	d.check(os.Symlink(installedPath(d.t, vaultProgram), filepath.Join(bin, "vault")))
	d.setenv("PATH="+bin+":"+installedPath(d.t, "../.bin")+":"+os.Getenv("PATH"),
		"VAULT_ADDR=https://"+address, "VAULT_CACERT="+filepath.Join(d.dir, "vault-ca.pem"), "VAULT_TOKEN=root")
	d.start(vaultProgram, "server", "-dev-tls", "-dev-tls-cert-dir="+d.dir, "-dev-listen-address="+address, "-dev-root-token-id=root", "-dev-no-store-token")
	d.await("Vault's KV engine", func() bool {
		return d.newCommand(d.t.Context(), vaultProgram, "kv", "put", "secret/app/database", "password="+vaultSecret).Run() == nil
	})
	d.run(vaultProgram, "audit", "enable", "file", "file_path="+filepath.Join(d.dir, "audit.log"), "log_raw=true")
	return address
}

// A vaultAudit is Vault's record of the successful logins.
type vaultAudit struct {
	roles, accessors, jwts []string
	calls                  map[string]map[string]int // by accessor and path
}

func (d *deployment) readVaultAudit() vaultAudit {
	audit := vaultAudit{calls: map[string]map[string]int{}}
	for line := range strings.Lines(d.readFile(filepath.Join(d.dir, "audit.log"))) {
		var entry struct {
			Type, Error string
			Auth        struct{ Accessor string }
			Request     struct {
				Path string
				Data map[string]any
			}
			Response struct {
				Auth struct{ Accessor string }
			}
		}
		d.check(json.Unmarshal([]byte(line), &entry))
		created := entry.Response.Auth.Accessor
		switch {
		case entry.Type != "response" || entry.Error != "":
		case entry.Request.Path == "auth/jwt/login" && created != "":
			audit.roles = append(audit.roles, fmt.Sprint(entry.Request.Data["role"]))
			audit.jwts = append(audit.jwts, fmt.Sprint(entry.Request.Data["jwt"]))
			audit.accessors = append(audit.accessors, created)
			audit.calls[created] = map[string]int{}
		case audit.calls[entry.Auth.Accessor] != nil:
			audit.calls[entry.Auth.Accessor][entry.Request.Path]++
		}
	}
	return audit
}

func (s *plantedServer) checkVaultTokens(audit vaultAudit) {
	t := s.t
	// Until the grant, the apply has the role with which its plan was made.
	if got, want := strings.Join(audit.roles, " "), "app-pull-requests app-pull-requests app-apply"; got != want {
		t.Fatalf("got logins as %s, want %s", got, want)
	}
	for i, token := range audit.accessors {
		if audit.calls[token]["auth/token/revoke-self"] != 1 {
			t.Errorf("the token of %s was not revoked: %v", audit.roles[i], audit.calls[token])
		}
	}
	if calls := audit.calls[audit.accessors[2]]; calls["auth/token/renew-self"] < 2 || calls["secret/data/app/copy"] == 0 {
		t.Errorf("the apply's token made these calls: %v", calls)
	}

	var all strings.Builder
	for _, output := range s.outputs {
		all.WriteString(output.text)
		for _, secret := range append([]string{vaultSecret, vaultTokenPrefix}, audit.jwts...) {
			if strings.Contains(output.text, secret) {
				t.Errorf("%s shows %.12s…:\n%s", output.name, secret, output.text)
			}
		}
	}
	if !strings.Contains(all.String(), "token=(sensitive)") {
		t.Errorf("no output has the masked token:\n%s", &all)
	}
}
