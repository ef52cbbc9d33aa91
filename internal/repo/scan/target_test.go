package scan_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/testkit"
)

type texts = map[string]string

// A pair is a repository with the stacks a and b.
type pair struct {
	backend  string
	a, b     string // the backend's attributes, in JSON without braces
	process  texts
	envOfB   texts
	files    texts
	onServer bool
}

func (p pair) scanGraph(t *testing.T) stack.Graph {
	t.Helper()
	root, files := t.TempDir(), fstest.MapFS{}
	for dir, attributes := range (texts{"a": p.a, "b": p.b}) {
		block := fmt.Sprintf(`"backend": {%q: {%s}}`, p.backend, attributes)
		if p.backend == "cloud" {
			block = `"cloud": {` + attributes + `}`
		}
		files[dir+"/main.tf.json"] = &fstest.MapFile{Data: []byte(`{"terraform": {` + block + `}}`)}
	}
	for name, text := range p.files {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	testkit.Must(t, os.CopyFS(root, files))

	o := scan.Options{Rules: scan.Rules{Terragrunt: true}, Instances: func(dir string) ([]settings.Effective, []string, error) {
		e := settings.Effective{Path: dir, Env: map[string]settings.PerMode{}}
		for name, value := range p.envOfB {
			if dir == "b" {
				e.Env[name] = settings.PerMode{Plan: &value}
			}
		}
		return []settings.Effective{e}, nil, nil
	}}
	if !p.onServer {
		o.Machine = &scan.Machine{Root: root, Getenv: func(name string) string { return strings.ReplaceAll(p.process[name], "ROOT", root) }}
	}
	r, err := scan.Scan(files, o)
	testkit.Must(t, err)
	if len(r.Problems) > 0 {
		t.Fatal(r.Problems)
	}
	g, err := stack.Build(r.Scanned)
	testkit.Must(t, err)
	return g
}

const object = `"bucket": "b", "key": "k"`

func initialised(backend, attributes string) string {
	return fmt.Sprintf(`{"backend": {"type": %q, "config": {%s}}}`, backend, attributes)
}

func unitWith(variable string) string {
	return "terraform {\nextra_arguments \"x\" {\ncommands = [\"init\", \"plan\"]\nenv_vars = { " + variable + " }\n}\n}"
}

func TestSameState(t *testing.T) {
	t.Parallel()
	for name, p := range map[string]pair{
		"http":          {backend: "http", process: texts{"TF_HTTP_ADDRESS": "https://u:hunter2@h/s?token=hunter2"}},
		"invalid URL":   {backend: "http", process: texts{"TF_HTTP_ADDRESS": "https://u:hunter2?x@h/s"}},
		"token in path": {backend: "http", process: texts{"TF_HTTP_ADDRESS": "https://h/p/hunter2/n/n/b/b/o/s"}},
		"env on server": {backend: "http", a: `"address": "https://h/s"`, envOfB: texts{"TF_HTTP_ADDRESS": "https://h/s"}, onServer: true},
		"pg forms":      {backend: "pg", a: `"conn_str": "postgres://u:hunter2@h/d"`, process: texts{"PG_CONN_STR": "host = h password='x dbname=hunter2'", "PGDATABASE": "d"}},
		"cloud":         {backend: "cloud", b: `"organization": "O", "hostname": "h"`, process: texts{"TF_CLOUD_HOSTNAME": "h", "TF_CLOUD_ORGANIZATION": "o", "TF_WORKSPACE": "w"}},
		"kubernetes":    {backend: "kubernetes", a: `"secret_suffix": "s"`, b: `"secret_suffix": "s", "namespace": "n"`, process: texts{"KUBE_NAMESPACE": "n", "KUBE_HOST": "https://u:hunter2@h"}},
		"endpoint":      {backend: "s3", a: object + `, "endpoints": {"s3": "https://minio/"}`, b: object, envOfB: texts{"AWS_ENDPOINT_URL_S3": "https://minio"}},
		"AWS itself":    {backend: "s3", a: object + `, "region": "eu-west-1"`, b: object + `, "endpoint": "https://s3-fips.us-east-1.amazonaws.com"`},
		"absolute file": {backend: "s3", process: texts{"TF_CLI_ARGS_init": "-backend-config=ROOT/b.hcl -backend-config key=k"}, files: texts{"b.hcl": `bucket = "b"`}},
		"by hand":       {backend: "s3", a: object, files: texts{"b/.terraform/terraform.tfstate": initialised("s3", object)}},
		"initialised":   {backend: "s3", a: object, b: object, files: texts{"b/.terraform/terraform.tfstate": initialised("s3", object+`, "endpoints": null`)}},
		"unit":          {backend: "http", a: `"address": "https://h/s"`, files: texts{"b/terragrunt.hcl": unitWith(`TF_HTTP_ADDRESS = "https://h/s"`)}},
	} {
		g := p.scanGraph(t)
		a, _ := g.Stack(stack.Key{Path: "a"})
		b, _ := g.Stack(stack.Key{Path: "b"})
		if got := fmt.Sprint(g.StateSharers(a.Key)); got != "[b]" {
			t.Errorf("%s: a shares with %s: %v, %v", name, got, a.State, b.State)
		}
		if shown, _ := json.Marshal([]any{g.Shape(), a.State, b.State}); strings.Contains(string(shown), "hunter2") {
			t.Errorf("%s: a credential is shown: %s", name, shown)
		}

		if p.process["TF_CLI_ARGS_init"] != "" {
			continue
		}
		var config map[string]any
		testkit.Must(t, json.Unmarshal([]byte("{"+p.a+"}"), &config))
		if got := scan.StateOf(p.backend, config, p.process["TF_WORKSPACE"], "a", func(name string) string { return p.process[name] }); got != a.State {
			t.Errorf("%s: the plan uses %v, and the graph has %v", name, got, a.State)
		}
	}
}

func TestDifferentStates(t *testing.T) {
	t.Parallel()
	const record = "b/.terraform/terraform.tfstate"
	for name, p := range map[string]pair{
		"env over process":   {backend: "http", process: texts{"TF_HTTP_ADDRESS": "https://h/a"}, envOfB: texts{"TF_HTTP_ADDRESS": "https://h/b"}},
		"block over process": {backend: "http", b: `"address": "https://h/b"`, process: texts{"TF_HTTP_ADDRESS": "https://h/a"}},
		"endpoints":          {backend: "s3", a: object, b: object + `, "endpoints": {"s3": "https://minio"}`},
		"endpoints option":   {backend: "s3", a: object, b: object, envOfB: texts{"TF_CLI_ARGS_init": `'-backend-config=endpoints={s3="https://minio"}'`}},
		"partition":          {backend: "s3", a: object, b: object, envOfB: texts{"AWS_REGION": "cn-north-1"}},
		"schema":             {backend: "pg", envOfB: texts{"PG_SCHEMA_NAME": "b"}},
		"socket":             {backend: "pg", a: `"conn_str": "postgres:///d?host=/a"`, b: `"conn_str": "postgres:///d?host=/b"`},
		"user's database":    {backend: "pg", a: `"conn_str": "postgres://a@h"`, b: `"conn_str": "postgres://b@h"`},
		"server variables":   {backend: "pg", onServer: true},
		"consul":             {backend: "consul", a: `"path": "p"`, b: `"path": "p"`, envOfB: texts{"CONSUL_HTTP_ADDR": "h:8500"}},
		"kubeconfig":         {backend: "kubernetes", a: `"secret_suffix": "s", "config_paths": ["c"]`, b: `"secret_suffix": "s", "config_paths": ["c"]`},
		"completed by hand":  {backend: "gcs", a: `"bucket": "b"`, b: `"bucket": "b"`, files: texts{record: initialised("gcs", `"bucket": "b", "prefix": "p"`)}},
		"overridden by hand": {backend: "s3", a: object, b: object, files: texts{record: initialised("s3", `"bucket": "b", "key": "other"`)}},
		"edited since init":  {backend: "s3", a: object, b: `"bucket": "b", "key": "new"`, files: texts{record: initialised("s3", object)}},
		"generated file":     {backend: "s3", a: object, b: object, process: texts{"TF_CLI_ARGS_init": "-backend-config=generated.hcl"}},
		"data directory":     {backend: "s3", a: object, b: object, envOfB: texts{"TF_DATA_DIR": "data"}, files: texts{"b/data/environment": "prod"}},
		"hook selects":       {backend: "s3", a: object, b: object, files: texts{".assize/hooks/pre-plan.sh": `tofu workspace select "$ASSIZE_STACK"`}},
		"unit":               {backend: "pg", files: texts{"b/terragrunt.hcl": unitWith(`PG_SCHEMA_NAME = "b"`)}},
	} {
		g := p.scanGraph(t)
		a, _ := g.Stack(stack.Key{Path: "a"})
		b, _ := g.Stack(stack.Key{Path: "b"})
		if a.State.ID == "" || b.State.ID == "" || a.State == b.State || g.StateSharers(a.Key) != nil {
			t.Errorf("%s: got %v and %v", name, a.State, b.State)
		}
	}
}

// The environment completes the address of a read too, and leaves a listed ID as it is.
func TestReadFromEnvironment(t *testing.T) {
	t.Parallel()
	database := texts{"PG_CONN_STR": "postgres://h/d"}
	for _, p := range []pair{{process: database}, {envOfB: database, onServer: true}} {
		p.backend, p.a = "pg", `"schema_name": "a"`
		p.files = texts{"a/read.tf": `data "terraform_remote_state" "b" { backend = "pg" }`}
		g := p.scanGraph(t).Shape()

		const id = ":5432//terraform_remote_state.states/default"
		if len(g.Edges) != 1 || g.Edges[0].To != "b" || g.Edges[0].State.ID != id || g.Stacks[1].State.ID != id {
			t.Errorf("on a server %t: got %+v and %v", p.onServer, g.Edges, g.Stacks[1].State)
		}
	}
}

// A plan reveals the values that the scan could not settle.
func TestUsersOfPlannedState(t *testing.T) {
	t.Parallel()
	const real, unknown, placeholder = object + `, "endpoint": "minio"`, object + `, "endpoint": "${var.x}"`, `"bucket": "b", "key": "unset"`
	planned := scan.StateOf("s3", map[string]any{"bucket": "b", "key": "k", "endpoint": "minio"}, "", "a", nil)
	for _, p := range []pair{
		{backend: "s3", a: unknown, b: unknown},
		{backend: "s3", a: placeholder, b: placeholder, files: texts{"b/.terraform/terraform.tfstate": initialised("s3", real)}},
	} {
		if got := fmt.Sprint(p.scanGraph(t).StateUsers(planned, stack.Key{Path: "a"})); got != "[b]" {
			t.Errorf("%s: got %s", p.a, got)
		}
	}
}
