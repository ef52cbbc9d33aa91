package stack_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/stack"
)

func TestResolveTarget(t *testing.T) {
	t.Parallel()
	type facts = stack.TargetFacts
	type env = map[string]string
	shell, own := env{"TF_WORKSPACE": "shell"}, env{"TF_WORKSPACE": "own"}
	for name, c := range map[string]struct {
		facts     facts
		process   env
		workspace string
		by        stack.Chooser
		dataDir   string
	}{
		"selection":              {facts{}, nil, "in .terraform", stack.BySelection, ".terraform"},
		"data directory in env":  {facts{Env: env{"TF_DATA_DIR": "a"}}, env{"TF_DATA_DIR": "b"}, "in a", stack.BySelection, "a"},
		"instance":               {facts{Instance: "prod"}, nil, "default", stack.ByDefault, ""},
		"instance, user's data":  {facts{Instance: "prod", InstanceDir: "x"}, env{"TF_DATA_DIR": "b"}, "in b/prod", stack.BySelection, "b/prod"},
		"process":                {facts{}, shell, "shell", stack.ByProcess, ".terraform"},
		"env clears the process": {facts{Env: env{"TF_WORKSPACE": ""}, EnvHasWorkspace: true}, shell, "in .terraform", stack.BySelection, ".terraform"},
		"env of another mode":    {facts{EnvHasWorkspace: true, HasBackendConfig: true}, shell, "shell", stack.ByProcess, ".terraform"},
		"backend_config":         {facts{HasBackendConfig: true}, shell, "default", stack.ByBackendConfig, ".terraform"},
		"env":                    {facts{Env: own, EnvHasWorkspace: true, HasBackendConfig: true}, shell, "own", stack.ByEnv, ".terraform"},
		"setting":                {facts{Workspace: "set", HasBackendConfig: true}, shell, "set", stack.BySetting, ".terraform"},
		"unit":                   {facts{UnitWorkspace: "unit", Env: own}, shell, "unit", stack.ByUnit, ".terraform"},
	} {
		c.facts.Process = func(name string) string { return c.process[name] }
		c.facts.Selection = func(dir string) string { return "in " + dir }
		want := stack.Target{Workspace: c.workspace, ChosenBy: c.by, DataDir: c.dataDir}
		if got := stack.ResolveTarget(c.facts); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
