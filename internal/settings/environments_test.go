package settings

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/stack"
)

func resolveIn(t *testing.T, root, directory, key string) Effective {
	t.Helper()
	r, err := ParseRoot("assize.yaml", []byte(root))
	if err != nil {
		t.Fatal(err)
	}
	d, err := ParseDirectory(".assize.yaml", []byte(directory))
	if err != nil {
		t.Fatal(err)
	}
	dir, instance, _ := strings.Cut(key, ":")
	e, err := Resolve(r, dir, d, instance, "")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestListedEnvironmentOfStack(t *testing.T) {
	const root = `environments:
  - {name: shared, stacks: [., global], shared: true}
  - {name: dev, stacks: [envs/non-prod/dev, "apps/*-dev", ":dev-*"]}
  - staging
  - {name: production, stacks: [envs/prod/, "apps/*-prod"]}
`
	for _, c := range []struct {
		key, directory string
		environment    string
		want           stack.Stage
	}{
		{key: ".", environment: "shared", want: stack.Stage{Position: 1, Shared: true, Component: "."}},
		{key: "global/dns:staging", environment: "shared", want: stack.Stage{Position: 1, Shared: true, Component: "global/dns:staging"}},
		{key: "envs/non-prod/dev/db", environment: "dev", want: stack.Stage{Position: 2, Component: "envs/db"}},
		{key: "envs/prod/prod-db", environment: "production", want: stack.Stage{Position: 4, Component: "envs/db"}},
		{key: "envs/prod/products", environment: "production", want: stack.Stage{Position: 4, Component: "envs/products"}},
		{key: "apps/web-dev", environment: "dev", want: stack.Stage{Position: 2, Component: "apps/web"}},
		{key: "db:dev-eu", environment: "dev", want: stack.Stage{Position: 2, Component: "db:eu"}},
		{key: "db:staging", environment: "staging", want: stack.Stage{Position: 3, Component: "db"}},
		{key: "envs/prod/canary", directory: "environment: staging", environment: "staging", want: stack.Stage{Position: 3, Component: "envs/prod/canary"}},
		{key: "envs/production/db", environment: "default", want: stack.Stage{Fault: "no entry of environments matches it"}},
		{key: "envs/prod/db:dev-eu", environment: "dev-eu", want: stack.Stage{Fault: "the patterns of both dev and production match it"}},
		{key: "db", directory: "environment: sandbox", environment: "sandbox", want: stack.Stage{Fault: `assize.yaml does not list "sandbox"`}},
	} {
		e := resolveIn(t, root, c.directory, c.key)
		if diff := cmp.Diff(c.want, e.Stage); diff != "" || e.Environment != c.environment {
			t.Errorf("%s is in %s, want %s\n%s", c.key, e.Environment, c.environment, diff)
		}
	}
}

func TestEnvironmentSettingsLieBetweenRootAndDirectory(t *testing.T) {
	const root = `env: {A: root, B: root, C: root}
var_files: [root.tfvars]
environments:
  - dev
  - {name: prod, env: {B: prod, C: prod}, var_files: [prod.tfvars], watch: [charts], apply: {require_approvals: 2, allowed_teams: [sre]}}
`
	e := resolveIn(t, root, "env: {C: own}\nvar_files: [own.tfvars]", "app:prod")
	got := []any{e.EnvFor(Plan), e.VarFiles, e.Watch, e.Requirements.Approvals.Value, e.AllowedTeams}
	want := []any{map[string]string{"A": "root", "B": "prod", "C": "own"}, []string{"root.tfvars", "prod.tfvars", "own.tfvars"}, []string{"charts"}, 2, []string{"sre"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if dev := resolveIn(t, root, "", "app:dev"); dev.Requirements.Approvals.Value != 0 || dev.EnvFor(Plan)["B"] != "root" {
		t.Errorf("dev has the settings of prod: %+v", dev)
	}
}

func TestInvalidEnvironmentList(t *testing.T) {
	for list, want := range map[string]string{
		`[dev, Dev]`:                         `duplicate name "Dev"`,
		`[{stacks: [dev]}]`:                  "name is empty",
		`[default]`:                          "is reserved",
		`[{name: dev, stacks: ["!dev"]}]`:    "negation is not supported",
		`[{name: dev, stacks: ["../dev"]}]`:  "clean relative path",
		`[{name: dev, stacks: ["app:"]}]`:    "PATH:INSTANCE",
		`[{name: dev, stacks: dev}]`:         "want a list",
		`[{name: dev, depends_on: [dns]}]`:   "depends_on",
		`{dev: {stacks: [dev]}}`:             "write a list",
		"[" + strings.Repeat("a,", 51) + "]": "the limit is 50",
	} {
		if _, err := ParseRoot("assize.yaml", []byte("environments: "+list)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", list, err, want)
		}
	}
}
