package terragrunt_test

import (
	"strings"
	"testing"

	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

const declaredValues = `values {
  value "name" {
    type    = string
    default = "api"
    validation {
      condition     = length(values.name) > 0
      error_message = "empty"
    }
  }
  value "size" {
    type    = object({ min = optional(number, 1), max = number })
    default = { max = 2 }
  }
}
inputs = { name = values.name, size = values.size }`

func TestInputsOfTerragrunt13(t *testing.T) {
	const included = "include \"root\" { path = \"../root.hcl\" }\n"
	for _, tc := range []struct {
		config string
		others []string
		want   string
	}{
		{"inputs = { a = 1 }\nvariables { inputs = { b = 2 } }\nvariables {\nkind = \"json\"\nvalidate = true\ninputs = { c = 3 }\n}", nil, `{"a":1,"b":2,"c":3}`},
		{included + "inputs = { a = 1 }", []string{"a/root.hcl", "variables { inputs = { a = 0, b = 2 } }"}, `{"a":1,"b":2}`},
		{declaredValues, nil, `{"name":"api","size":{"max":2,"min":1}}`},
		{declaredValues, []string{"a/b/terragrunt.values.hcl", "name = null\nsize = { max = \"5\" }"}, `{"name":"api","size":{"max":5,"min":1}}`},
		{included, []string{"a/root.hcl", `inputs = { key = to_slash(trimprefix(path.unit, "${dirname(path.include)}/")) }`}, `{"key":"b"}`},
		{`inputs = read_terragrunt_config("../env.hcl").locals`, []string{"a/env.hcl", `locals { name = basename(path.read) }`}, `{"name":"env.hcl"}`},
		{"terraform { no_dot_terragrunt_cache = false }\ninputs = { a = commands.accept_parallelism }", nil, `{"a":["apply","plan","destroy"]}`},
	} {
		u, err := terragrunt.Load(withUnit(tc.config, tc.others...), "a/b", terragrunt.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got, _ := ctyjson.SimpleJSONValue{Value: u.Evaluated.Inputs}.MarshalJSON()
		if string(got) != tc.want || len(u.Globs) > 0 || u.Evaluated.NeedsValues {
			t.Errorf("%s: got the inputs %s in\n%s", tc.config, got, describeUnit(u))
		}
	}
}

func TestRequiredValueMakesATemplate(t *testing.T) {
	u, err := terragrunt.Load(withUnit("values {\nvalue \"name\" { type = string }\n}\ninputs = { a = values.name }"), "a/b", terragrunt.Options{})
	if err != nil || !u.Evaluated.NeedsValues {
		t.Errorf("the unit is no template: %v", err)
	}
}

func TestVariablesBlockRefersToOutputs(t *testing.T) {
	for kind, inFile := range map[string]bool{"": false, `kind = "env"`: false, `kind = "tfvar"`: true, "kind = local.kind": true} {
		config := "dependency \"d\" { config_path = \"../c\" }\nvariables {\n" + kind + "\ninputs = { a = dependency.d.outputs.k }\n}"
		u, err := terragrunt.Load(withUnit(config), "a/b", terragrunt.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := describeUnit(u); !strings.Contains(got, "input a: [{d k}]") || strings.Contains(got, "block variables") != inFile {
			t.Errorf("%s:\n%s", kind, got)
		}
	}
}
