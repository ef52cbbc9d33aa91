package approvalrule

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// decodePlan returns a plan that changes t.a, with further members of that change and of the plan.
func decodePlan(t *testing.T, change, rest string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode(fmt.Appendf(nil, `{"format_version":"1.2","planned_values":{},%s"resource_changes":[{"address":"t.a","mode":"managed","type":"t","name":"a","change":{%s}}]}`, rest, change))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

const updatesSize = `"actions":["update"],"before":{"size":1},"after":{"size":2}`

func TestDescribeListsValues(t *testing.T) {
	for change, want := range map[string]string{
		updatesSize: "[{t.a t update [{size false false }]}]",
		`"actions":["no-op"],"before":{"a":1},"after":{"a":1}`:                                            "[]",
		`"actions":["delete"],"before":{"a":1},"after":null`:                                              "[{t.a t delete []}]",
		`"actions":["update"],"before":{"a":1},"after":{},"after_unknown":{"a":true}`:                     "[{t.a t update [{a true false }]}]",
		`"actions":["update"],"before":{"a":"first"},"after":{"a":"second"},"after_sensitive":{"a":true}`: "[{t.a t update [{a false true }]}]",
		`"actions":["update"],"before":{"a":"[{\"b\":1,\"c\":1}]"},"after":{"a":"[{\"c\":1, \"b\":2}]"}`:  "[{t.a t update [{a[0].b false false }]}]",
		`"actions":["update"],"before":{"a":"{\"b\":1}"},"after":{"a":"text"}`:                            "[{t.a t update [{a false false }]}]",
	} {
		if o := Describe(decodePlan(t, change, ""), "app", Inputs{}, Code{}); fmt.Sprint(o.Changes) != want {
			t.Errorf("%s: got %+v, want %s", change, o, want)
		}
	}
}

func TestDescribeFindsObstacles(t *testing.T) {
	output := func(action plan.Action) func(*plan.Plan) {
		return func(p *plan.Plan) { p.Outputs = append(p.Outputs, plan.Output{Name: "o", Action: action}) }
	}
	repeat := func(n int) func(*plan.Plan) { return func(p *plan.Plan) { p.Changes = slices.Repeat(p.Changes, n) } }
	for i, tt := range []struct {
		change string
		edit   func(*plan.Plan)
		want   string
	}{
		{edit: func(p *plan.Plan) { p.Complete = new(true) }},
		{edit: func(p *plan.Plan) { p.Complete = new(false) }, want: "leaves out"},
		{edit: func(p *plan.Plan) { p.Flags.Targets = []string{"t.a"} }, want: "leaves out"},
		{edit: func(p *plan.Plan) { p.Flags.Exclude = []string{"t.b"} }, want: "leaves out"},
		{edit: func(p *plan.Plan) { p.Deferred = slices.Grow(p.Deferred, 1)[:1] }, want: "leaves out"},
		{edit: func(p *plan.Plan) { p.Flags.RefreshOnly = true }, want: "leaves out"},
		{edit: func(p *plan.Plan) { p.Flags.Destroy = true }, want: "with an option"},
		{edit: func(p *plan.Plan) { p.Flags.Replace = []string{"t.a"} }, want: "with an option"},
		{edit: func(p *plan.Plan) { p.Flags.Moves = []api.StateMove{{}} }, want: "move between stacks"},
		{edit: func(p *plan.Plan) { p.Invocations = slices.Grow(p.Invocations, 1)[:1] }, want: "invokes"},
		{edit: output(plan.Update)},
		{edit: output(plan.Create), want: "the output o"},
		{edit: output(plan.Delete), want: "the output o"},
		{edit: func(p *plan.Plan) { p.Changes[0].PreviousAddress = "t.a" }},
		{edit: func(p *plan.Plan) { p.Changes[0].PreviousAddress = "t.b" }, want: "t.a is moved"},
		{edit: func(p *plan.Plan) { p.Changes[0].Deposed = "0001" }, want: "deposed"},
		{change: updatesSize + `,"importing":{"id":"i"}`, want: "t.a is imported"},
		{change: `"actions":["forget"],"before":{},"after":null`, want: "removed from the state"},
		{edit: repeat(settings.RuleChangesMax)},
		{edit: repeat(settings.RuleChangesMax + 1), want: "too many"},
	} {
		p := decodePlan(t, cmp.Or(tt.change, updatesSize), "")
		if tt.edit != nil {
			tt.edit(p)
		}
		if got := Describe(p, "app", Inputs{}, Code{}).Obstacle; !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("case %d: got %q, want %q", i, got, tt.want)
		}
	}
}

func TestProvisionerNeedsAPinnedModule(t *testing.T) {
	for call, refused := range map[string]bool{
		`"source":"./m"`:                                   false,
		`"source":"git::https://host/m?ref=v1"`:            false,
		`"source":"a/b/c","version_constraint":"1.2.3"`:    false,
		`"source":"a/b/c","version_constraint":"~> 1.2.3"`: true,
		`"source":"git::https://host/m"`:                   true,
	} {
		for _, action := range []string{"create", "delete", "update"} {
			p := decodePlan(t, `"actions":["`+action+`"],"before":{},"after":{}`, `"configuration":{"root_module":{"module_calls":{"m":{`+call+
				`,"module":{"resources":[{"address":"t.a","mode":"managed","type":"t","name":"a","provisioners":[{"type":"local-exec"}]}]}}}}},`)
			p.Changes[0].Address, p.Changes[0].Module = "module.m.t.a", "module.m"
			if got := Describe(p, "app", Inputs{}, Code{}).Obstacle; (got != "") != (refused && action != "update") {
				t.Errorf("%s of %s: got %q", action, call, got)
			}
		}
	}
}

func TestDescribeListsOwnFiles(t *testing.T) {
	p := decodePlan(t, updatesSize, "")
	p.Modules = []plan.ModuleCall{{Address: "module.a", Source: "../modules/a"}, {Address: "module.a.module.b", Source: "./b"},
		{Address: "module.r", Source: "remote"}, {Address: "module.r.module.c", Source: "./c"}}
	own := []string{"app/main.tf", "app/x.auto.tfvars", "vars/blue.tfvars", "modules/a/main.tf", "modules/a/b/main.tf"}
	others := []string{"app/green.tfvars", "modules/a/x.auto.tfvars", "app/remote/main.tf", "app/c/main.tf", "c/main.tf"}
	in := InputsOf(settings.Effective{Path: "app", VarFiles: []string{"../vars/blue.tfvars"}, BackendConfig: []string{"key=a", "app/./b.tfvars"}, Inputs: []stack.Input{{Variable: "v"}}})
	if got := Describe(p, "app:blue", in, Code{Files: slices.Concat(others, own)}).Files; !slices.Equal(got, own) {
		t.Errorf("got %q", got)
	}
	if want := (Inputs{VarFiles: []string{"vars/blue.tfvars"}, BackendFiles: []string{"app/b.tfvars"}, Variables: []string{"v"}}); !reflect.DeepEqual(in, want) {
		t.Errorf("got %+v", in)
	}
}

func TestDescribeFindsHiddenEffects(t *testing.T) {
	const runs = "resource \"t\" \"r\" {\n provisioner \"local-exec\" { command = %s }\n}\n"
	const local = "locals { a = %d }\n"
	const call = "module \"m\" {\n source = \"a/b/c\"\n version = \"1.0.%d\"\n}\n"
	const input = "module \"m\" {\n source = \"./m\"\n x = %d\n}\n"
	const variables = "variable \"x\" {}\nvariable \"y\" {}\n"
	for name, tt := range map[string]struct {
		edited, root, module string // edited has a number that the pull request raises
		in                   Inputs
		edit, read           string
	}{
		"harmless local":       {edited: local, root: fmt.Sprintf(runs, `"id"`)},
		"provisioner":          {edited: local, root: "locals { b = local.a }\n" + fmt.Sprintf(runs, "local.b"), edit: "provisioner"},
		"through a resource":   {edited: local, root: `resource "t" "a" { size = local.a }` + "\n" + fmt.Sprintf(runs, "t.a.size"), edit: "provisioner"},
		"provider":             {edited: local, root: `provider "t" { endpoint = local.a }`, edit: "provider.t"},
		"program":              {edited: local, root: `data "external" "e" { program = [local.a] }`, edit: "data.external.e"},
		"harmless version":     {edited: call, module: `resource "t" "b" {}`},
		"version with a shell": {edited: call, module: fmt.Sprintf(runs, `"id"`), edit: "provisioner"},
		"version, provider":    {edited: call, module: `resource "other_thing" "b" {}`, edit: "may add the provider"},
		"argument, provider":   {edited: input, module: variables + `resource "other_thing" "b" {}`},
		"resource, provider":   {edited: "resource \"other_thing\" \"b%d\" {}\n", edit: "may add the provider"},
		"harmless argument":    {edited: input, module: variables + fmt.Sprintf(runs, "var.y")},
		"argument to a shell":  {edited: input, module: variables + fmt.Sprintf(runs, "var.x"), edit: "provisioner"},
		"state to a shell":     {edited: local, root: "data \"terraform_remote_state\" \"s\" {}\n" + fmt.Sprintf(runs, "data.terraform_remote_state.s.outputs.a"), read: "provisioner"},
		"input to a shell":     {edited: local, root: variables + fmt.Sprintf(runs, "var.x"), in: Inputs{Variables: []string{"x", "y"}}, read: "provisioner"},
		"backend file":         {edited: local, in: Inputs{BackendFiles: []string{"main.tf"}}, edit: "configures the backend"},
		"Terragrunt":           {edited: local, in: Inputs{Generated: true}, edit: "Terragrunt", read: "Terragrunt"},
		"invalid module":       {edited: call, module: "locals {", edit: Untraced, read: Untraced},
	} {
		f := File{Name: "main.tf", Before: fmt.Appendf(nil, tt.edited, 1), After: fmt.Appendf(nil, tt.edited, 2)}
		sources := tfconfig.Sources{"": {"main.tf": f.After, "other.tf": []byte(tt.root), "used.tf": []byte(`resource "t" "used" {}`)}}
		if tt.module != "" {
			sources["m"] = map[string][]byte{"main.tf": []byte(tt.module)}
		}
		p := decodePlan(t, updatesSize, "")
		p.Supplement.Hidden = supplement.TraceHidden(p, sources)

		o := Describe(p, ".", tt.in, ReadCode([]File{f}))
		o.HiddenEdit += o.Modules.Hidden["a/b/c"]
		matches := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		if !matches(o.HiddenEdit, tt.edit) || !matches(o.HiddenRead, tt.read) {
			t.Errorf("%s: got %q and %q", name, o.HiddenEdit, o.HiddenRead)
		}
	}
}
