package tofu

import (
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEnvironmentOptions(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Options{
		``:                                   nil,
		`-var 'a=x y' --var-file=b.tfvars`:   {"-var=a=x y", "-var-file=b.tfvars"},
		`-target='a.b["k"]' -target c.d`:     {`-target=a.b["k"]`, "-target=c.d"},
		`-lock -refresh=0 -no-color=true`:    {"-lock=true", "-refresh=false", "-no-color"},
		"-lock-timeout 5m\n\t-parallelism=3": {"-lock-timeout=5m", "-parallelism=3"},
	} {
		got, err := Tool{Env: []string{"TF_CLI_ARGS_plan=" + text}}.EnvironmentOptions("plan")
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%q: %v %s", text, err, diff)
		}
	}
}

func TestInvalidEnvironmentOptions(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`-state=canary`:        "has the option -state,",
		`-unheard-of=canary`:   "has the option -unheard-of,",
		`-var a=b canary`:      "has a word that is not an option",
		`-var 'a=canary`:       "is not closed",
		`-var`:                 "needs a value",
		`-lock=canary`:         "must be true or false",
		`-lock-timeout=canary`: "must be a duration",
		`-parallelism=0`:       "must be an integer of 1 or greater",
	} {
		_, err := Tool{Env: []string{"TF_CLI_ARGS=" + text}}.EnvironmentOptions("apply")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary") {
			t.Errorf("%q: got %v, want %q without the value", text, err, want)
		}
	}
}

func TestOptionPrecedence(t *testing.T) {
	t.Parallel()
	s := NewSession(Config{
		Tool:     Tool{Name: "tofu", Env: []string{"TF_CLI_ARGS=-parallelism=3", "TF_CLI_ARGS_plan=-parallelism=2 -lock=false -target=a.b", "TF_CLI_ARGS_show=-unheard-of"}},
		Defaults: Options{"-parallelism=1", "-lock=true", "-lock-timeout=1s", "-upgrade"},
		Options:  Options{"-lock-timeout=9s"},
	})
	for command, want := range map[string]string{
		"plan":     "plan -lock=false -parallelism=3 -lock-timeout=9s",
		"apply":    "apply -lock=true -parallelism=3 -lock-timeout=9s",
		"init":     "init -lock=true -lock-timeout=9s",
		"state rm": "state rm -lock=true -lock-timeout=9s",
		"show":     "show",
	} {
		if got, err := s.commandArguments(context.Background(), command); err != nil || strings.Join(got, " ") != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	if env := s.tool.commandEnviron(); len(env) > 0 {
		t.Errorf("the tool would add %q again", env)
	}
}

func TestCommandsThatGetVariables(t *testing.T) {
	t.Parallel()
	for tool, want := range map[string]string{
		"tofu 1.7.3":             "plan",
		"tofu 1.10.0":            "init,plan,show,state pull,workspace select",
		"tofu 1.11.0-rc1":        "init,plan,show,apply,state pull,workspace select",
		"terraform 1.9.8":        "plan",
		"terraform 1.10.0":       "plan,apply",
		"terraform 1.15.5":       "init,plan,show,apply,state pull",
		"terraform 2.0.0-alpha1": "init,plan,show,apply,state pull",
	} {
		name, version, _ := strings.Cut(tool, " ")
		s := NewSession(Config{Tool: Tool{Name: name, Env: []string{}}, Version: NewVersionCache(version), Variables: Options{"-var=a=b"}})
		var got []string
		for _, command := range []string{"init", "plan", "show", "apply", "state pull", "workspace select", "metadata functions"} {
			if args, err := s.commandArguments(context.Background(), command); err != nil {
				t.Fatal(err)
			} else if args[len(args)-1] == "-var=a=b" {
				got = append(got, command)
			}
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%s: got %q, want %s", tool, got, want)
		}
	}
}
