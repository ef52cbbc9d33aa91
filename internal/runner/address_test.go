package runner_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
)

const kubeconfigFormat = `
current-context: %[1]s
contexts: [{name: %[1]s, context: {cluster: %[1]s-cluster}}]
clusters: [{name: %[1]s-cluster, cluster: {server: "%[2]s"}}]
`

func TestAddressesAndLogins(t *testing.T) {
	t.Parallel()
	type job struct{ config, env string }
	for name, tc := range map[string]struct {
		backend, provider string
		plan, apply       job
		refusal           string
	}{
		"variables of other backends": {backend: "local", plan: job{env: "KUBE_CONFIG_PATH=reader"}, apply: job{env: "KUBE_CONFIG_PATH=other PGHOST=b AWS_REGION=c"}},

		"azurerm login":   {backend: "azurerm", plan: job{config: `"sas_token":"a"`}, apply: job{config: `"client_id":"b","use_oidc":true`, env: "ARM_TENANT_ID=c ARM_ENVIRONMENT=public"}},
		"azurerm account": {backend: "azurerm", plan: job{config: `"storage_account_name":"a"`}, apply: job{config: `"storage_account_name":"b"`}, refusal: "storage_account_name changed"},
		"azurerm cloud":   {backend: "azurerm", apply: job{env: "ARM_ENVIRONMENT=china"}, refusal: "environment changed"},

		"gcs login":      {backend: "gcs", plan: job{config: `"credentials":"a.json"`}, apply: job{config: `"impersonate_service_account":"b"`}},
		"gcs bucket":     {backend: "gcs", plan: job{config: `"bucket":"a"`}, apply: job{config: `"bucket":"b"`}, refusal: "bucket changed"},
		"gcs encryption": {backend: "gcs", plan: job{config: `"kms_encryption_key":"a"`}, refusal: "kms_encryption_key removed"},

		"pg login":           {backend: "pg", plan: job{env: "PG_CONN_STR=postgres://a:hunter2@h/d?sslmode=require"}, apply: job{config: `"conn_str":"host=h port=5432 user=b"`, env: "PGDATABASE=d"}},
		"pg database":        {backend: "pg", plan: job{env: "PG_CONN_STR=postgres://h/a"}, apply: job{env: "PG_CONN_STR=postgres://h/b"}, refusal: "database changed"},
		"pg user's database": {backend: "pg", plan: job{env: "PG_CONN_STR=postgres://a@h"}, apply: job{env: "PG_CONN_STR=postgres://b@h"}, refusal: "database changed"},
		"pg host":            {backend: "pg", plan: job{env: "PGHOST=a"}, apply: job{env: "PGHOST=b"}, refusal: "host changed"},
		"pg unparsed":        {backend: "pg", plan: job{env: "PG_CONN_STR=postgres://u:1/x@a/d"}, apply: job{env: "PG_CONN_STR=postgres://u:1/x@b/d"}, refusal: "conn_str changed"},

		"consul login":  {backend: "consul", plan: job{config: `"address":"h:8500","access_token":"a"`}, apply: job{config: `"key_file":"b"`, env: "CONSUL_HTTP_ADDR=http://h:8500"}},
		"consul server": {backend: "consul", apply: job{env: "CONSUL_HTTP_ADDR=h:8500"}, refusal: "address changed"},

		"http SAS token": {backend: "http", plan: job{env: "TF_HTTP_ADDRESS=https://h/s?sv=1&sig=a"}, apply: job{env: "TF_HTTP_ADDRESS=https://h/s?sv=1&sig=b"}},
		"http query":     {backend: "http", plan: job{env: "TF_HTTP_ADDRESS=https://h/s?id=a"}, apply: job{env: "TF_HTTP_ADDRESS=https://h/s?id=b"}, refusal: "address changed"},
		"s3 role":        {backend: "s3", plan: job{config: `"assume_role":{"role_arn":"a"}`}, apply: job{env: "AWS_PROFILE=b"}},
		"s3 endpoint":    {backend: "s3", apply: job{env: "AWS_ENDPOINT_URL_S3=https://h"}, refusal: "endpoint added"},
		"unlisted type":  {backend: "oci", plan: job{config: `"bucket":"a"`}, apply: job{config: `"bucket":"b"`}, refusal: "bucket changed"},

		"kubeconfig":         {backend: "kubernetes", plan: job{env: "KUBE_CONFIG_PATH=reader"}, apply: job{config: `"config_path":"writer"`}},
		"merged kubeconfigs": {backend: "kubernetes", plan: job{env: "KUBE_HOST=https://one.test"}, apply: job{config: `"config_paths":["other","writer"]`, env: "KUBE_CTX=writer"}},
		"first context":      {backend: "kubernetes", plan: job{env: "KUBE_CONFIG_PATH=reader"}, apply: job{config: `"config_paths":["other","reader"]`}, refusal: "cluster changed"},
		"missing kubeconfig": {backend: "kubernetes", plan: job{env: "KUBE_CONFIG_PATH=reader"}, apply: job{env: "KUBE_CONFIG_PATH=gone"}, refusal: "cluster removed"},
		"namespace":          {backend: "kubernetes", apply: job{env: "KUBE_NAMESPACE=b"}, refusal: "namespace changed"},

		"provider's login":        {backend: "local", provider: "helm", plan: job{env: "KUBE_CONFIG_PATH=reader"}, apply: job{env: "KUBE_CONFIG_PATH=writer"}},
		"provider's cluster":      {backend: "local", provider: "helm", plan: job{env: "KUBE_CONFIG_PATH=reader"}, apply: job{env: "KUBE_CONFIG_PATH=other"}, refusal: "another cluster"},
		"provider's project":      {backend: "local", provider: "google", plan: job{env: "GOOGLE_PROJECT=a"}, apply: job{env: "GCLOUD_PROJECT=b"}, refusal: "another project"},
		"login's project":         {backend: "local", provider: "google", plan: job{env: "GOOGLE_PROJECT=a"}, apply: job{env: "GOOGLE_PROJECT=a GCLOUD_PROJECT=b"}},
		"provider's region":       {backend: "local", provider: "aws", apply: job{env: "AWS_REGION=b"}, refusal: "$AWS_REGION added"},
		"provider's subscription": {backend: "local", provider: "azurerm", apply: job{env: "ARM_SUBSCRIPTION_ID=b"}, refusal: "provider has changed since the plan was made: $ARM_SUBSCRIPTION_ID added"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			st.writeFile("reader", fmt.Sprintf(kubeconfigFormat, "reader", "https://one.test"))
			st.writeFile("writer", fmt.Sprintf(kubeconfigFormat, "writer", "https://one.test:443/"))
			st.writeFile("other", fmt.Sprintf(kubeconfigFormat, "other", "https://two.test"))
			st.writeFile(".terraform.lock.hcl", fmt.Sprintf("provider \"example.test/a/%s\" {\n}\n", cmp.Or(tc.provider, "random")))
			resetEnv := st.Env.BeginScope()
			bind := func(j job) api.Binding {
				st.writeFile(".terraform/terraform.tfstate", fmt.Sprintf(`{"backend":{"type":%q,"config":{%s}}}`, tc.backend, j.config))
				resetEnv()
				st.Env.Export(strings.Fields(j.env)...)
				b, err := st.Binder.HashInputs(api.Binding{Salt: "s", Address: map[string]string{}})
				if err != nil {
					t.Fatal(err)
				}
				b.Plan, b.Tool.Version = "plan", "1.12.6"
				return b
			}

			was, now := bind(tc.plan), bind(tc.apply)
			got := ""
			for _, refusal := range append(gate.Compare(was, now), gate.CompareTargets(was.Targets, now.Targets)...) {
				got += refusal.Message
			}
			if !strings.Contains(got, tc.refusal) || (tc.refusal == "" && got != "") {
				t.Errorf("refusal %q, want %q", got, tc.refusal)
			}
		})
	}
}

// TestSwitchedContext selects another context in a kubeconfig between the plan and the apply.
func TestSwitchedContext(t *testing.T) {
	t.Parallel()
	const contexts = `
contexts: [{name: dev, context: {cluster: dev}}, {name: prod, context: {cluster: prod}}]
clusters: [{name: dev, cluster: {server: "https://dev.test"}}, {name: prod, cluster: {server: "https://prod.test"}}]`
	const declarations = `
module "app" {
  source = "./app"
  given  = local.file
}
variable "file" { default = "config" }
locals {
  file  = "${path.module}/${var.file}"
  cycle = local.cycle
}`
	for name, tc := range map[string]struct{ arguments, inModule, env, refused string }{
		"path":             {arguments: `config_path = "config"`, refused: "helm"},
		"variable":         {env: "KUBE_CONFIG_PATH=config", arguments: "host = null", refused: "helm"},
		"local value":      {arguments: "alias = \"west\"\nconfig_paths = [pathexpand(local.file)]", refused: "helm.west"},
		"nested block":     {arguments: `kubernetes { config_path = var.file }`, refused: "helm"},
		"nested object":    {arguments: `kubernetes = { config_path = "config", token = data.a.b.token }`, refused: "helm"},
		"module":           {inModule: `config_path = var.given`, refused: "module.app.helm"},
		"another file":     {env: "TF_VAR_file=other", arguments: `config_path = var.file`},
		"named context":    {env: "KUBE_CONFIG_PATH=config", arguments: `config_context = "dev"`},
		"host in the plan": {env: "KUBE_CONFIG_PATH=config", arguments: `host = data.a.b.host`},
		"cycle":            {arguments: `config_path = local.cycle`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			st.writeFile("app/main.tf", "provider \"helm\" {\n"+tc.inModule+"\n}")
			st.writeFile("provider.tf", "provider \"helm\" {\n"+tc.arguments+"\n}"+declarations)
			st.writeFile(".terraform.lock.hcl", "provider \"example.test/a/helm\" {\n}\n")
			st.Env.Export(strings.Fields(tc.env)...)
			bind := func(context string) map[string]string {
				st.writeFile("config", "current-context: "+context+contexts)
				b, err := st.Binder.HashInputs(api.Binding{Salt: "s"})
				if err != nil {
					t.Fatal(err)
				}
				return b.Targets
			}

			refused := ""
			for _, refusal := range gate.CompareTargets(bind("dev"), bind("prod")) {
				refused, _, _ = strings.Cut(strings.TrimPrefix(refusal.Message, "the provider "), " ")
			}
			if refused != tc.refused {
				t.Errorf("refused for %q, want %q", refused, tc.refused)
			}
		})
	}
}
