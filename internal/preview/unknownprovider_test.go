package preview

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

func TestProviderWithUnknownValue(t *testing.T) {
	t.Parallel()
	const configuration = `
locals {
  cluster = data.terraform_remote_state.cluster.outputs
  both    = { host = local.cluster.host, token = local.cluster.token }
  cycle   = local.cycle.next
}
data "vault_secret" "by_token" { path = local.cluster.token }
data "vault_secret" "by_host" { path = local.cluster.host }
resource "cloud_cluster" "own" { label = local.cluster.token }
module "copy" {
  source = "./copy"
  in     = local.cluster
}
provider "helm" {
  kubernetes { token = %s }
}`
	state, login := stack.State{Type: "local", ID: "cluster"}, map[string]any{"password": true}
	for expression, wantDeferred := range map[string]bool{
		`data.terraform_remote_state.cluster.outputs.token`:    true,
		`data.terraform_remote_state.cluster.outputs.host`:     false,
		`data.terraform_remote_state.cluster[0].outputs.token`: true,
		`data.terraform_remote_state.cluster[0].outputs.host`:  false,
		`data.terraform_remote_state.other.outputs.token`:      false,

		`base64decode(local.cluster["token"])`: true,
		`"https://${local.cluster.host}"`:      false,
		`local.cluster[var.name]`:              true,
		`local.cluster.login.password`:         true,
		`local.cluster.login.user`:             false,
		`local.both.token`:                     true,
		`local.both.host`:                      false,
		`local.cycle`:                          false,
		`data.vault_secret.by_token.value`:     true,
		`data.vault_secret.by_host.value`:      false,
		`cloud_cluster.own.label`:              true,
		`cloud_cluster.own.endpoint`:           false,
		`module.copy.out.token`:                true,
		`module.copy.out.host`:                 false,
		`var.login.password`:                   true,
		`var.login.user`:                       false,
	} {
		root := t.TempDir()
		err := os.CopyFS(root, fstest.MapFS{
			"main.tf":      {Data: fmt.Appendf(nil, configuration, expression)},
			"copy/main.tf": {Data: []byte(`output "out" { value = var.in }`)},
		})
		if err != nil {
			t.Fatal(err)
		}
		read := scan.Read{Block: "data", Kind: "terraform_remote_state", Name: "cluster", States: map[string]stack.State{"": state}}
		m := Mirroring{
			Root: root, Path: ".", Tool: "tofu", DataDir: filepath.Join(root, ".terraform"),
			Reading:   scan.Reading{Reads: []scan.Read{read}},
			Upstreams: Upstreams{state: {"host": {After: "h"}, "token": {AfterUnknown: true}, "login": {AfterUnknown: login}}},
			Inputs:    map[string]UnknownInput{"login": {Unknown: login}},
		}
		if err := m.checkProviders(); (err != nil) != wantDeferred {
			t.Errorf("%s: got %v, want deferred: %t", expression, err, wantDeferred)
		}
	}
}
