package approvalrule

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A proposal is a pull request by a bot to the stack at the root. Its code has N where it raises a number from 1 to 2.
type proposal struct {
	rule   string            // the rule's keys besides its ID and author
	files  map[string]string // of the repository
	module string            // the code of the remote module m
	nested string            // and of its module n
	inputs Inputs

	change  string // of t.a; no change by default
	outputs string // the plan's output_changes
	adjust  func(head, base *plan.Plan, c *Change)

	want string // a part of the decision
}

func (pr proposal) render(text, number string) []byte {
	return []byte(strings.ReplaceAll(text, "N", number))
}

func (pr proposal) plan(t *testing.T, number, change, outputs string) *plan.Plan {
	p := decodePlan(t, change, `"output_changes":{`+outputs+`},`)
	sources := tfconfig.Sources{"": {"used.tf": []byte("resource \"t\" \"used\" {}\ndata \"aws_region\" \"used\" {}")}}
	for name, text := range pr.files {
		if tfconfig.IsNative(name) {
			sources[""][name] = pr.render(text, number)
		}
	}
	if pr.module != "" {
		p.Modules = []plan.ModuleCall{{Address: "module.m", Source: "acme/m/t"}}
		sources["m"] = map[string][]byte{"main.tf": pr.render(pr.module, number)}
	}
	if pr.nested != "" {
		sources["m.n"] = map[string][]byte{"main.tf": []byte(pr.nested)}
	}
	p.Supplement.Hidden = supplement.TraceHidden(p, sources)
	p.Supplement.Installed = &plan.Installed{Providers: map[string]plan.InstalledProvider{"hashicorp/t": {Version: "1.1.0", Voucher: plan.BySignature}}}
	p.Flags.Causes = &plan.Causes{Compared: true}
	return p
}

func (pr proposal) check(t *testing.T, name string) {
	t.Helper()
	const noChange = `"actions":["no-op"],"before":{},"after":{}`
	var files []File
	for _, name := range slices.Sorted(maps.Keys(pr.files)) {
		if text := pr.files[name]; strings.Contains(text, "N") {
			files = append(files, File{Name: name, Before: pr.render(text, "1"), After: pr.render(text, "2")})
		}
	}
	c := Change{Author: "bot", Pushers: Pushers{Logins: []string{"bot"}, Complete: true}, Code: ReadCode(files), Stacks: []Stack{{Key: ".", Edited: true}}}
	head, base := pr.plan(t, "2", cmp.Or(pr.change, noChange), pr.outputs), pr.plan(t, "1", noChange, "")
	if pr.adjust != nil {
		pr.adjust(head, base, &c)
	}
	if c.WithoutBase || !head.Flags.Causes.Compared {
		base = nil
	}
	c.Stacks[0].Outline = new(DescribeWithBase(head, base, ".", pr.inputs, c.Code))

	d := Decide(parseRules(t, "approval_rules: [{id: r, authors: bot, "+pr.rule+"}]"), c)
	got := describeDecision(d)
	if len(d.AwaitsBase) > 0 {
		got = "awaits the base"
	}
	if !strings.Contains(got, cmp.Or(pr.want, "approved r")) {
		t.Errorf("%s: got %q, want %q", name, got, pr.want)
	}
}

func checkProposals(t *testing.T, all map[string]proposal) {
	t.Helper()
	for name, pr := range all {
		pr.check(t, name)
	}
}

func file(name, text string) map[string]string { return map[string]string{name: text} }

func TestProviderUpdates(t *testing.T) {
	const rule = `providers: "hashicorp/*", max_step: minor, accept: no_changes`
	requirement := func(entry string) map[string]string {
		return file("main.tf", "terraform {\n required_providers {\n t = "+entry+"\n}\n}")
	}
	lock := func(address, body string) map[string]string {
		return file(tfconfig.LockFileName, fmt.Sprintf("provider \"registry.opentofu.org/%s\" {\n%s\n}\n", address, body))
	}
	locked := lock("hashicorp/t", "version = \"1.N.0\"\nhashes = [\"h1:N\", \"zh:N\"]")
	constraint := requirement(`{ source = "hashicorp/t", version = "~> 1.N" }`)
	vouch := func(v plan.Voucher) func(head, _ *plan.Plan, _ *Change) {
		return func(head, _ *plan.Plan, _ *Change) {
			head.Supplement.Installed.Providers["hashicorp/t"] = plan.InstalledProvider{Voucher: v}
		}
	}
	forget := func(head, _ *plan.Plan, _ *Change) { head.Supplement.Installed = nil }
	const hidden, unverified = "which no plan shows", "was not verified"

	checkProposals(t, map[string]proposal{
		"constraint":       {rule: rule, files: constraint},
		"short constraint": {rule: rule, files: requirement(`"1.N.0"`)},
		"lock file":        {rule: rule, files: locked},
		"unit's lock file": {rule: rule, files: locked, inputs: Inputs{Generated: true, Changed: []string{"root.hcl"}}},
		"from a mirror":    {rule: rule, files: locked, adjust: vouch(plan.ByMirror)},
		"locked already":   {rule: rule, files: constraint, adjust: vouch(plan.ByLockFile)},
		"unused":           {rule: rule, files: lock("hashicorp/other", `version = "1.N.0"`)},
		"no limit":         {rule: `providers: registry.terraform.io/hashicorp/t, accept: no_changes`, files: requirement(`"N.0.0"`)},
		"forecast":         {rule: rule, files: locked, inputs: Inputs{Local: true}, adjust: forget},

		"not named":       {rule: `providers: acme/t, accept: no_changes`, files: locked, want: "not one of the rule's providers"},
		"released rule":   {rule: `allow: [{type: "*"}]`, files: constraint, want: "not one of the rule's providers"},
		"empty plan":      {rule: `providers: "*", allow: [{type: t}]`, files: constraint, want: "does not accept no_changes"},
		"changes":         {rule: rule, files: locked, change: updatesSize, want: "t.a is updated"},
		"major":           {rule: rule, files: requirement(`"~> N.0"`), want: "is a major step"},
		"major in lock":   {rule: rule, files: lock("hashicorp/t", `version = "N.0.0"`), want: "is a major step"},
		"other source":    {rule: rule, files: requirement(`{ source = "hashicorp/tN", version = "1.N.0" }`), want: hidden},
		"other aliases":   {rule: rule, files: requirement(`{ version = "1.N.0", configuration_aliases = [t.aN] }`), want: hidden},
		"computed":        {rule: rule, files: requirement(`{ version = "1.${N}" }`), want: hidden},
		"with a backend":  {rule: rule, files: file("main.tf", "terraform {\nrequired_providers { t = \"1.N\" }\nbackend \"s3\" { key = N }\n}"), want: hidden},
		"other address":   {rule: rule, files: lock("hashicorp/tN", `version = "1.0.0"`), want: "adds a provider"},
		"odd lock file":   {rule: rule, files: lock("hashicorp/t", "version = \"1.N.0\"\nother = 1"), want: "never write"},
		"lock's comment":  {rule: rule, files: file(tfconfig.LockFileName, "# N"), want: "updates no provider"},
		"foreign lock":    {rule: rule, files: file("other/"+tfconfig.LockFileName, locked[tfconfig.LockFileName]), want: "not part of a planned stack"},
		"unsigned":        {rule: rule, files: constraint, adjust: vouch(""), want: unverified},
		"from the store":  {rule: rule, files: locked, adjust: vouch(plan.ByLockFile), want: unverified},
		"only a checksum": {rule: rule, files: lock("hashicorp/t", "version = \"1.0.0\"\nhashes = [\"h1:N\"]"), adjust: vouch(plan.ByLockFile), want: unverified},
		"not recorded":    {rule: rule, files: locked, adjust: forget, want: "does not record"},
	})
}

func TestNewLockFileNeedsAPerson(t *testing.T) {
	text := []byte(`provider "registry.opentofu.org/hashicorp/t" {}`)
	for _, f := range []File{{Name: tfconfig.LockFileName, Before: text}, {Name: tfconfig.LockFileName, After: text}} {
		if got := ReadCode([]File{f}).Obstacle; !strings.Contains(got, "adds or removes") {
			t.Errorf("got %q", got)
		}
	}
}

func TestOddLockFileOnEitherSideNeedsAPerson(t *testing.T) {
	usual := []byte(`provider "registry.opentofu.org/hashicorp/t" { version = "1.0.0" }`)
	odd := []byte(`provider "registry.opentofu.org/hashicorp/t" { other = 1 }`)
	for _, f := range []File{{Name: tfconfig.LockFileName, Before: usual, After: odd}, {Name: tfconfig.LockFileName, Before: odd, After: usual}} {
		if got := ReadCode([]File{f}).Obstacle; !strings.Contains(got, "never write") {
			t.Errorf("%s: got %q", f.After, got)
		}
	}
}

func TestUnitReadsOnlyItsOwnLockFile(t *testing.T) {
	own, other := "app/"+tfconfig.LockFileName, "db/"+tfconfig.LockFileName
	if got := listUnitFiles("app", Inputs{Changed: []string{"."}}, []string{own, other}); !slices.Equal(got, []string{own}) {
		t.Errorf("got %v", got)
	}
}

func TestUpdateWithoutBothVersionsIsNoStep(t *testing.T) {
	for _, versions := range [][2]string{{"", ""}, {"", "1.0.0"}, {"1.0.0", ""}} {
		edit := tfconfig.Edit{Kind: "module", Argument: "version", Before: versions[0], After: versions[1]}
		if got := describeUpdate(edit).Step; got != OtherStep {
			t.Errorf("%q: got %q", versions, got)
		}
	}
}

func TestOnlyManagedResourcesExplainAnOutput(t *testing.T) {
	for mode, want := range map[string]int{"managed": 0, "data": 1} {
		p := decodePlan(t, updatesSize, `"output_changes":{"o":{"actions":["update"],"before":1,"after":2}},`)
		if mode == "data" {
			p.Changes[0].Mode = "data"
		}
		if got := listOutputChanges(p, Inputs{}, nil); len(got) != want {
			t.Errorf("%s: got %+v", mode, got)
		}
	}
}

func TestModuleUpdates(t *testing.T) {
	const released, named = `allow: [{type: t, path: size}]`, `modules: "acme/*", max_step: minor, allow: [{type: t, path: size}], accept: no_changes`
	const runs = "resource \"t\" \"r\" {\n provisioner \"local-exec\" { command = %s }\n}\n"
	const hidden = "which no plan shows"
	call := file("main.tf", "module \"m\" {\n source = \"acme/m/t\"\n version = \"1.N.0\"\n}\n")
	update := func(rule, module, want string) proposal {
		return proposal{rule: rule, files: call, module: module, change: updatesSize, want: want}
	}
	adjusted := func(want string, adjust func(head, base *plan.Plan, c *Change)) proposal {
		return proposal{rule: named, files: call, module: "locals { a = N }", adjust: adjust, want: want}
	}
	block := func(header, body string) string { return header + " {\n" + body + "\n}\n" }
	// The nested module's provisioner is compared by itself, and is the same in both versions.
	nested := func(body string) proposal {
		pr := update(named, block(`module "n"`, body), "")
		pr.nested = fmt.Sprintf(runs, `"id"`)
		return pr
	}
	exported := func(module, want string) proposal {
		pr := update(named, module, want)
		pr.files = file("main.tf", call["main.tf"]+block(`resource "t" "a"`, "")+block(`output "o"`, "value = [t.a.id, module.m.id]"))
		pr.outputs = `"o":{"actions":["update"],"before":"x","after":"y"}`
		return pr
	}

	addWorkflow := func(head, _ *plan.Plan, _ *Change) {
		head.Supplement.Installed.Files = map[string]map[string]string{"m": {".github/ci.yml": "1"}}
	}

	all := map[string]proposal{
		"same provisioner":    update(named, fmt.Sprintf(runs, `"id"`)+"locals { a = N }", ""),
		"module is not named": update(released, fmt.Sprintf(runs, `"id"`), "not one of the rule's modules"),
		"provisioner's input": update(named, fmt.Sprintf(runs, "local.a")+"locals { a = N }", "may change the provisioner"),
		"guard's input":       update(named, block(`resource "t" "b"`, "lifecycle { prevent_destroy = local.a }")+"locals { a = N }", "may change the lifecycle"),
		"empty plan":          adjusted("", nil),
		"empty, not named":    {rule: released + ", accept: no_changes", files: call, module: "locals { a = N }", want: "no plan shows what that does"},
		"major":               {rule: named, files: file("main.tf", block(`module "m"`, `source = "acme/m/t?ref=vN.0.0"`)), module: "locals {}", want: "is a major step"},
		"commit":              {rule: named, files: file("main.tf", block(`module "m"`, `source = "acme/m/t?ref=abcN"`)), module: "locals {}", want: "not a step up"},

		"unedited output": exported("output \"id\" { value = 1 }\nlocals { a = N }", ""),
		"edited output":   exported(`output "id" { value = N }`, "the output o changes by itself"),

		"nested version": nested(`source = "acme/n/t"` + "\n" + `version = "1.N.0"`),
		"nested ref":     nested(`source = "acme/n/t?ref=v1.N.0"`),

		"linked file": {rule: named, files: file("other/main.tf", call["main.tf"]), module: fmt.Sprintf(runs, "N"), want: hidden},

		"base is awaited": adjusted("awaits the base", func(head, _ *plan.Plan, _ *Change) { head.Flags.Causes.Compared = false }),
		"base is skipped": adjusted("were not compared", func(head, _ *plan.Plan, c *Change) {
			head.Flags.Causes.Compared = false
			c.Stacks[0].Base = BaseNeedless
		}),
		"replay":         adjusted("approved r: provided that", func(_, _ *plan.Plan, c *Change) { c.WithoutBase = true }),
		"untraced base":  adjusted("could not be compared", func(_, base *plan.Plan, _ *Change) { base.Supplement.Hidden = nil }),
		"base's record":  adjusted("could not be compared", func(_, base *plan.Plan, _ *Change) { base.Supplement.Installed = nil }),
		"head's record":  adjusted("could not be compared", func(head, _ *plan.Plan, _ *Change) { head.Supplement.Installed = nil }),
		"added provider": adjusted("adds the provider", func(_, base *plan.Plan, _ *Change) { clear(base.Supplement.Installed.Providers) }),
		"moved provider": adjusted("not one of the rule's providers", func(_, base *plan.Plan, _ *Change) {
			base.Supplement.Installed.Providers["hashicorp/t"] = plan.InstalledProvider{Version: "1.0.0"}
		}),
		"script": adjusted("the file run.sh in module.m", func(head, _ *plan.Plan, _ *Change) {
			head.Supplement.Installed.Files = map[string]map[string]string{"m": {"run.sh": "1"}}
		}),
		"housekeeping":  adjusted("", addWorkflow),
		"hidden script": {rule: named, files: call, module: fmt.Sprintf(runs, `"id"`), adjust: addWorkflow, want: "the file .github/ci.yml"},
		"nested module": adjusted("t.b.lifecycle in module.m.module.n", func(_, base *plan.Plan, _ *Change) {
			base.Supplement.Hidden.Modules["m.n"] = map[string]map[string]string{"t.b": {"lifecycle": "1"}}
		}),
		"other module": adjusted("", func(_, base *plan.Plan, _ *Change) {
			base.Supplement.Hidden.Modules["mm"] = map[string]map[string]string{"t.b": {"lifecycle": "1"}}
		}),
	}
	// Whether a difference needs a person does not depend on the rule's modules.
	for code, want := range map[string]string{
		block(`resource "t" "b"`, "size = N"):                            "",
		block(`resource "t" "bN"`, "count = 0"):                          "",
		block(`variable "v"`, "description = \"N\"\ntype = tuple([N])"):  "",
		block(`variable "vN"`, "sensitive = true"):                       "",
		block(`data "aws_region" "r"`, "name = N"):                       "",
		block("terraform", `required_version = ">= 1.N"`):                "",
		block("moved", "from = t.aN"):                                    "",
		block(`resource "t" "b"`, "lifecycle { ignore_changes = [aN] }"): hidden,
		block(`resource "t" "b"`, "provider = t.aN"):                     hidden,
		block(`variable "v"`, "validation { condition = N }"):            hidden,
		block(`output "o"`, "sensitive = N"):                             hidden,
		block(`module "n"`, "providers = N"):                             hidden,
		block(`data "external" "eN"`, ""):                                hidden,
		block("removed", "from = t.aN"):                                  hidden,
		fmt.Sprintf(runs, "N"):                                           hidden,
	} {
		all["released: "+code] = update(released, code, want)
		all["named: "+code] = update(named, code, want)
	}
	checkProposals(t, all)
}

func TestOutputs(t *testing.T) {
	const rule = `allow: [{type: t, path: size}]`
	const resource = "resource \"t\" \"a\" { size = N }\n"
	const byItself = "the output o changes by itself"
	output := func(code, change, want string) proposal {
		return proposal{rule: rule, files: file("main.tf", resource+code), change: updatesSize, outputs: `"o":{"actions":["update"],` + change + `}`, want: want}
	}
	value := func(expression string) string { return "output \"o\" { value = " + expression + " }\n" }
	const other, unknown = `"before":"x","after":"y"`, `"before":"x","after_unknown":true`
	const sensitive = `,"before_sensitive":true,"after_sensitive":true`
	with := func(pr proposal, edit func(*proposal)) proposal { edit(&pr); return pr }
	names := func(pr *proposal) { pr.rule += ", outputs: o" }
	upstream := output("data \"terraform_remote_state\" \"s\" {}\n"+value("data.terraform_remote_state.s.outputs.a"), other, byItself)

	checkProposals(t, map[string]proposal{
		"follows":            output(value("t.a.arn"), unknown, ""),
		"through a local":    output("locals { a = t.a.id }\n"+value("local.a"), other, ""),
		"sensitive follows":  output(value("t.a.key"), other+sensitive, ""),
		"repeats":            output("locals { a = N }\n"+value("local.a"), `"before":{"k":[1,7]},"after":{"k":[7,2]}`, ""),
		"edited":             output(value(`"N"`), other, byItself),
		"edited and follows": output(value(`"${t.a.id}N"`), other, byItself),
		"edited local":       output("locals { a = N }\n"+value("[t.a.id, local.a]"), other, byItself),
		"unchanged resource": output(value("t.used.id"), other, byItself),
		"other old value":    output(value(`"N"`), `"before":5,"after":2`, byItself),
		"other new value":    output(value(`"N"`), `"before":1,"after":5`, byItself),
		"reordered":          output(value(`"N"`), `"before":[5,6],"after":[6,5]`, byItself),
		"partly unknown":     output(value(`"N"`), `"before":[1],"after":[2,null],"after_unknown":[false,true]`, byItself),
		"named":              with(output(value(`"N"`), other, ""), names),
		"named, sensitive":   with(output(value(`"N"`), `"before":1,"after":2`+sensitive, "is sensitive"), names),
		"named, alone":       {rule: "outputs: o", files: file("main.tf", value(`"N"`)), outputs: `"o":{"actions":["update"],` + other + `}`},
		"upstream unchanged": upstream,
		"upstream changed": with(upstream, func(pr *proposal) {
			pr.want = ""
			pr.adjust = func(_, _ *plan.Plan, c *Change) { c.Stacks[0].ReadsChangedOutputs = true }
		}),
	})
}

func TestExtras(t *testing.T) {
	const allow = `allow: [{type: t, path: size}]`
	documented := func(name string) map[string]string {
		return map[string]string{"main.tf": "locals { a = N }", name: "N"}
	}
	scanned := Inputs{Changed: []string{"main.tf"}}
	unit := func(name, text, want string) proposal {
		files := map[string]string{name: text, "main.tf": "variable \"region\" {}\nprovider \"t\" { region = var.region }"}
		return proposal{rule: allow + ", accept: terragrunt_inputs", files: files, change: updatesSize, want: want,
			inputs: Inputs{Generated: true, Changed: []string{name}, ValueFiles: []string{"terragrunt.hcl", "a.tfvars"}}}
	}
	const notLiteral = "more than the literal values"
	versioned := func(before, after, want string) proposal {
		change := fmt.Sprintf(`"actions":["update"],"before":{"size":%q},"after":{"size":%q}`, before, after)
		return proposal{rule: allow + ", max_step: patch", files: file("main.tf", "locals { a = N }"), change: change, want: want}
	}

	checkProposals(t, map[string]proposal{
		"markdown":          {rule: allow + ", accept: markdown", files: documented("README.md"), inputs: scanned, change: updatesSize},
		"no markdown":       {rule: allow, files: documented("README.md"), inputs: scanned, change: updatesSize, want: "does not accept markdown"},
		"read markdown":     {rule: allow + ", accept: markdown", files: documented("a.md"), inputs: Inputs{Changed: []string{"a.md"}}, change: updatesSize, want: "may be read"},
		"unknown readers":   {rule: allow + ", accept: markdown", files: documented("a.md"), change: updatesSize, want: "may be read"},
		"workflow markdown": {rule: allow + ", accept: markdown", files: documented(".github/workflows/a.md"), inputs: scanned, change: updatesSize, want: "such a file"},

		"respelled argument": {rule: allow + ", accept: no_changes", files: file("main.tf", `resource "t" "a" { size = N }`)},
		"respelled local":    {rule: allow + ", accept: no_changes", files: file("main.tf", "locals { a = N }"), want: "no plan shows what that does"},
		"anything":           {rule: `allow: [{type: "*"}], accept: no_changes`, files: file("main.tf", "locals { a = N }")},
		"any tags":           {rule: `allow: [{type: "*", path: tags}], accept: no_changes`, files: file("main.tf", "locals { a = N }"), want: "no plan shows what"},

		"input":        unit("terragrunt.hcl", "inputs = {\n ami = \"N\"\n id = local.id\n}", ""),
		"merged input": unit("terragrunt.hcl", "inputs = merge(local.a, { tags = { a = N } })", ""),
		"var file":     unit("a.tfvars", "ami = N", ""),
		"another unit's input": {rule: allow + ", accept: terragrunt_inputs", files: map[string]string{"a.tfvars": "a = N", "b/terragrunt.hcl": "inputs = { a = N }"},
			inputs: unit("a.tfvars", "", "").inputs, change: updatesSize, want: "b/terragrunt.hcl, which is not part of a planned stack"},
		"provider's input": unit("terragrunt.hcl", "inputs = { region = N }", "provider.t"),
		"computed input":   unit("terragrunt.hcl", `inputs = { ami = run_cmd("N") }`, notLiteral),
		"referring input":  unit("terragrunt.hcl", `inputs = { ami = local.aN }`, notLiteral),
		"repeated input":   unit("terragrunt.hcl", `inputs = { ami = N, ami = 0 }`, notLiteral),
		"source":           unit("terragrunt.hcl", "terraform { source = \"mN\" }\ninputs = { ami = N }", notLiteral),
		"file of a hook":   unit("b.tfvars", "ami = N", "may affect a hook"),
		"unit's module":    unit("code.tf", "locals { a = N }", "may affect a hook"),
		"no units":         {rule: allow, files: file("a.tfvars", "ami = N"), inputs: unit("a.tfvars", "", "").inputs, change: updatesSize, want: "does not accept terragrunt_inputs"},

		"patch":     versioned("1.0.23", "1.0.24", ""),
		"minor":     versioned("1.0.23", "1.1.0", "is a minor step, and max_step is patch"),
		"to latest": versioned("app:1.2", "app:latest", "not a step up"),
		"from main": versioned("main", "v2", "not a step up"),
		"caret":     versioned("^1.2", "^2.0", "is a major step"),
		"named version": {rule: `allow: [{type: t}], max_step: minor`, files: file("main.tf", "locals { a = N }"), want: "not a step up",
			change: `"actions":["update"],"before":{"engine_version":"19.0.0.0.ru"},"after":{"engine_version":"21.0.0.0.ru"}`},
		"no version": versioned("task:3", "task:9", ""),
	})
}

func TestMeasureStep(t *testing.T) {
	for versions, want := range map[string]Step{
		"1.2.3 | 1.2.3":  "",
		"1.2.3 | 1.2.10": PatchStep,
		"0.4.1 | 0.4.2":  PatchStep,
		"v1.18.1-eksbuild.1 | v1.18.1-eksbuild.3":   PatchStep,
		"a:1.2@sha256:1 | a:1.2@sha256:2":           PatchStep,
		"1.9.9 | 1.10.0":                            MinorStep,
		"~> 5.1 | ~>5.2":                            MinorStep,
		">= 5.1, < 6.0 | >= 5.2, < 6.0":             MinorStep,
		"< 5.1.0 | < 5.1.1":                         MinorStep,
		"< 5.1 | < 5.2":                             MinorStep,
		"h:5000/a:1.2-alpine | h:5000/a:1.3-alpine": MinorStep,
		"vpc-v1.2.0 | vpc-v1.3.0":                   MinorStep,
		"1.0.23 | 2.0.0":                            MajorStep,
		"0.4.1 | 0.5.0":                             MajorStep,
		"v1 | v2":                                   MajorStep,
		">= 5.1, < 6.0 | >= 5.1, < 6.1":             MajorStep,
		"1.2.3 | 1.2.2":                             OtherStep,
		"1.2.3-b.2 | 1.2.3-b.1":                     OtherStep,
		"1.2.3 | 1.3.0-rc1":                         OtherStep,
		"~> 5.1 | >= 5.2":                           OtherStep,
		"~> 5.1.0 | ~> 5.1":                         OtherStep,
		">= 5.1, < 6.0 | >= 5.2":                    OtherStep,
		"a:1.2 | b:1.3":                             OtherStep,
		" | 1.0.0":                                  OtherStep,
		"1.0.0 | main":                              OtherStep,
	} {
		before, after, _ := strings.Cut(versions, " | ")
		if got := measureStep(before, after); got != want {
			t.Errorf("%s: got %q, want %q", versions, got, want)
		}
	}
}

func TestNearestRule(t *testing.T) {
	rules := map[string]string{
		"tags":      `authors: "*", allow: [{type: "*", path: tags}, {type: [null_resource, local_file], actions: replace}]`,
		"images":    `authors: bot, allow: [{type: other}]`,
		"charts":    `authors: "*", allow: [{type: helm_release, path: version}]`,
		"providers": `authors: bot, providers: "*", accept: no_changes`,
		"dev":       `authors: bot, stack: {key: dev}, allow: [{type: other}]`,
		"anyone":    `authors: "*", stack: {key: dev}, allow: [{type: other}]`,
	}
	updates := func(paths ...string) (values []Value) {
		for _, path := range paths {
			values = append(values, Value{Path: path})
		}
		return values
	}
	for _, tt := range []struct {
		rules     string
		values    []Value
		provider  bool
		outsider  bool
		want      string
		unrelated bool
	}{
		{rules: "tags", values: updates("values"), want: "needs_review tags", unrelated: true},
		{rules: "tags", values: updates("values", "tags.a"), want: "needs_review tags"},
		{rules: "images", values: updates("values"), want: "needs_review images"},
		{rules: "tags images charts", values: updates("values"), want: "needs_review charts"},
		{rules: "tags images providers", values: updates("values"), provider: true, want: "needs_review providers"},
		{rules: "anyone dev", want: "not_covered dev: the rule's stacks do not include prod"},
		{rules: "anyone", want: "not_covered: no rule for bot includes prod"},
		{rules: "tags", outsider: true, want: "not_covered: no rule names bot, who has no write access"},
	} {
		text := "approval_rules:\n"
		for id := range strings.FieldsSeq(tt.rules) {
			text += fmt.Sprintf("- {id: %s, %s}\n", id, rules[id])
		}
		changes := []ResourceChange{{Address: "helm_release.a", Type: "helm_release", Action: plan.Update, Values: tt.values},
			{Type: "null_resource", Action: plan.Replace}, {Type: "local_file", Action: plan.Replace}}
		c := Change{Author: "bot", AuthorIsWriter: !tt.outsider, Stacks: []Stack{{Key: "prod", Edited: true, Outline: &Outline{Changes: changes}}}}
		if tt.provider {
			c.Code.Providers = []ProviderUpdate{{Source: "hashicorp/helm"}}
		}
		if d := Decide(parseRules(t, text), c); !strings.HasPrefix(describeDecision(d), tt.want) || d.Unrelated != tt.unrelated {
			t.Errorf("%s: got %q, unrelated: %t", tt.rules, describeDecision(d), d.Unrelated)
		}
	}
}

func TestFitByGlobNeedsTheAction(t *testing.T) {
	rule := parseRules(t, `approval_rules: [{id: r, authors: bot, allow: [{type: "*", path: tags}]}]`)[0]
	for action, want := range map[plan.Action]int{plan.Update: fitsPartly, plan.Replace: fitsByGlob} {
		change := ResourceChange{Address: "t.a", Type: "t", Action: action, Values: []Value{{Path: "tags.a"}, {Path: "size"}}}
		if got := fitChange(rule, change); got != want {
			t.Errorf("%s: got %d, want %d", action, got, want)
		}
	}
}
