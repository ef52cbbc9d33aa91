package cause_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/tfconfig"
)

type object = map[string]any

// update returns a change of a plan's JSON. The values are JSON objects, in which "?" stands for an unknown attribute.
func update(address, before, after string) object { return newChange(address, before, after, "update") }

func create(address, after string) object { return newChange(address, "null", after, "create") }

func destroy(address, before string) object { return newChange(address, before, "null", "delete") }

func replace(address, before, after, reason string, forcedBy ...string) object {
	c := newChange(address, before, after, "delete", "create")
	c["action_reason"] = reason
	for _, name := range forcedBy {
		c["change"].(object)["replace_paths"] = [][]string{{name}}
	}
	return c
}

func newChange(address, before, after string, actions ...string) object {
	var known object
	if err := json.Unmarshal([]byte(after), &known); err != nil {
		panic(err)
	}
	unknown := object{}
	for name, value := range known {
		if value == "?" {
			unknown[name] = true
			delete(known, name)
		}
	}
	return object{"address": address, "change": object{"actions": actions, "before": json.RawMessage(before), "after": known, "after_unknown": unknown}}
}

// newPlan returns a plan whose configuration sets the arguments that the root module of code has. more has further keys of its JSON.
func newPlan(t *testing.T, code string, changes []object, more object) *plan.Plan {
	t.Helper()
	graph := tfconfig.New(tfconfig.Sources{"": {"main.tf": []byte(code)}})
	resources := []object{}
	for _, block := range graph.Blocks("") {
		arguments, _ := graph.Arguments(block)
		expressions := object{}
		for _, name := range arguments {
			expressions[name] = object{}
		}
		resources = append(resources, object{"address": block, "expressions": expressions})
	}
	document := object{"format_version": "1.2", "planned_values": object{}, "resource_changes": changes, "configuration": object{"root_module": object{"resources": resources}}}
	for key, value := range more {
		document[key] = value
	}
	text, err := json.Marshal(document)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Decode(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// describe returns the cause of each change, as in "own -tags.B:outside", with the inherited edits of a change that has others.
func describe(p *plan.Plan, e cause.Evidence) string {
	p = p.WithCauses(cause.Find(p, e))
	var texts []string
	for i := range p.Changes {
		c := p.CauseOf(&p.Changes[i])
		if c == nil {
			continue
		}
		text := strings.TrimSuffix(fmt.Sprintf("%s:%s", c.Kind, c.Source), ":")
		for _, e := range c.Edits {
			if !c.IsInherited() {
				text += strings.TrimSuffix(fmt.Sprintf(" -%s:%s", e.Path, e.Source), ":")
			}
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}

const (
	rootCode = `
variable "size" { default = 1 }
variable "vpc" {}
locals {
  services = {
    api    = { image = "a1" }
    worker = { image = "w1" }
  }
}
provider "x" {
  region = "north"
  default_tags { tags = { Team = "a" } }
}
resource "x_role" "api" {
  limit = 10
  name  = "api"
  tags  = { Owner = "ann", Tier = "web" }
}
resource "x_role" "worker" {
  limit  = 50
  size   = var.size
  peer   = x_role.api.name
  peerID = x_role.api.id
  vpc    = var.vpc
  subnet = data.terraform_remote_state.net.outputs.subnet
  script = file("run.sh")
  disk   = module.lib.size
}
resource "x_alarm" "a" { of = x_alarm.b.id }
resource "x_alarm" "b" { of = x_role.worker.peerID }
resource "x_task" "all" {
  for_each = local.services
  image    = each.value.image
}
resource "x_service" "all" {
  for_each = toset(["api", "worker"])
  task     = x_task.all[each.key].arn
}
resource "x_queue" "old" { name = "old" }
module "lib" {
  source  = "acme/lib/x"
  version = "1.0.0"
  size    = 3
}
`
	libraryCode = `
variable "size" {}
resource "x_disk" "this" { size = var.size }
resource "x_fixed" "this" { count = 1 }
output "size" { value = 1 }
`
	values = "size = 2\n"
)

// traceEdit returns the edited root module, and the reach of replacing a text in it or in its variable file.
func traceEdit(old, new string, files ...string) (string, *cause.Reach) {
	code := strings.Replace(rootCode, old, new, 1)
	s := codeedit.Stack{
		Sources:   tfconfig.Sources{"": {"main.tf": []byte(code)}, "lib": {"main.tf": []byte(libraryCode)}},
		Dirs:      map[string]string{"": "app"},
		Read:      func(string) []byte { return []byte(strings.Replace(values, old, new, 1)) },
		IsVarFile: func(name string) bool { return name == "app/terraform.tfvars" },
	}
	former := codeedit.Former{"app/main.tf": []byte(rootCode), "app/terraform.tfvars": []byte(values)}
	e := cause.Edits{Versions: codeedit.Compare(s, former), Files: append(files, "app/main.tf", "app/terraform.tfvars", "README.md"), Upstream: []string{"vpc"}}
	return code, cause.Decode(cause.Evidence{Reach: cause.Trace(e)}.Encode()).Reach
}

var (
	applied    = cause.History{Known: true}
	behind     = cause.History{Known: true, BaseUnapplied: true}
	apiLimit   = update("x_role.api", `{"limit": 10}`, `{"limit": 20}`)
	otherLimit = update("x_role.worker", `{"limit": 0}`, `{"limit": 50}`)
)

func leftBy(own bool, addresses ...string) cause.History {
	return cause.History{Known: true, Leftovers: []cause.Leftover{{PullRequest: 12, Own: own, Addresses: addresses}}}
}

func TestInferredCauses(t *testing.T) {
	t.Parallel()
	worker := func(attribute, value string) object {
		return update("x_role.worker", fmt.Sprintf(`{%q: "a"}`, attribute), fmt.Sprintf(`{%q: %q}`, attribute, value))
	}
	images := []object{
		replace(`x_task.all["api"]`, `{"image": "a1"}`, `{"image": "a2"}`, "", "image"),
		replace(`x_task.all["worker"]`, `{"image": "w0"}`, `{"image": "w1"}`, "", "image"),
		update(`x_service.all["api"]`, `{"task": "1"}`, `{"task": "?"}`),
		update(`x_service.all["worker"]`, `{"task": "1"}`, `{"task": "?"}`),
	}
	moved := newChange("x_queue.new", `{}`, `{}`, "no-op")
	moved["previous_address"] = "x_queue.old"
	imported := newChange("x_queue.old", `{}`, `{}`, "no-op")
	imported["change"].(object)["importing"] = object{"id": "1"}

	tests := []struct {
		name, old, new string
		files          []string
		history        cause.History
		changes, drift []object
		want           string
	}{
		{name: "drift of another resource", old: "limit = 10", new: "limit = 20", history: applied, changes: []object{apiLimit, otherLimit},
			drift: []object{update("x_role.worker", `{"limit": 50}`, `{"limit": 0}`)}, want: "own, inherited:outside"},
		{name: "drift of another tag", old: `"ann"`, new: `"bob"`, history: applied,
			changes: []object{update("x_role.api", `{"tags": {"Owner": "ann", "Tier": "x"}}`, `{"tags": {"Owner": "bob", "Tier": "web"}}`)},
			drift:   []object{update("x_role.api", `{"tags": {"Owner": "ann", "Tier": "web"}}`, `{"tags": {"Owner": "ann", "Tier": "x"}}`)}, want: "own -tags.Tier:outside"},
		{name: "a normalised attribute beside drift", old: `name  = "api"`, new: `name = "b"`, history: applied,
			changes: []object{update("x_role.api", `{"limit": 0, "name": ""}`, `{"limit": 10, "name": "b"}`)},
			drift:   []object{update("x_role.api", `{"limit": 10, "name": null}`, `{"limit": 0, "name": ""}`)}, want: "own -limit:outside"},
		{name: "a new value for a drifted one", old: "limit = 10", new: "limit = 20", changes: []object{update("x_role.api", `{"limit": 0}`, `{"limit": 20}`)},
			drift: []object{update("x_role.api", `{"limit": 10}`, `{"limit": 0}`)}, want: "own -limit:outside"},
		{name: "an edit without effect on a drifted value", old: "limit = 10", new: "limit = 5 + 5", changes: []object{update("x_role.api", `{"limit": 0}`, `{"limit": 10}`)},
			drift: []object{update("x_role.api", `{"limit": 10}`, `{"limit": 0}`)}, want: "inherited:outside"},
		{name: "a deleted object", history: applied, changes: []object{create("x_queue.old", `{}`), create("local_file.zip", `{}`)},
			drift: []object{destroy("x_queue.old", `{}`), destroy("local_file.zip", `{}`)}, want: "inherited:outside, inherited:outside"},
		{name: "a helper that runs in every plan", history: behind, changes: []object{replace("null_resource.a", `{"triggers": "1"}`, `{"triggers": "?"}`, "", "triggers")}, want: "inherited"},
		{name: "a hotfix", old: "limit = 10", new: "limit = 20", history: behind, changes: []object{apiLimit, otherLimit}, want: "own, inherited:base"},
		{name: "no history", old: "limit = 10", new: "limit = 20", changes: []object{apiLimit, otherLimit}, want: "own, inherited"},
		{name: "a hotfix of another attribute", old: "limit = 10", new: "limit = 20", history: behind,
			changes: []object{update("x_role.api", `{"limit": 10, "name": "a"}`, `{"limit": 20, "name": "api"}`)}, want: "own -name:base"},
		{name: "a hotfix of another tag", old: `"ann"`, new: `"bob"`, history: behind,
			changes: []object{update("x_role.api", `{"tags": {"Owner": "ann"}, "tags_all": {"Owner": "ann"}}`, `{"tags": {"Owner": "bob", "Tier": "web"}, "tags_all": {"Owner": "bob"}}`)},
			want:    "own -tags.Tier:base"},
		{name: "a hotfix of another instance", old: `"a1"`, new: `"a2"`, history: behind, changes: images, want: "own, inherited:base, own, inherited:base"},
		{name: "another instance of an applied stack", old: `"a1"`, new: `"a2"`, history: applied, changes: images, want: "own, own, own, own"},
		{name: "another instance without history", old: `"a1"`, new: `"a2"`, changes: images, want: "own, unknown, own, unknown"},
		{name: "a new key", old: `"api", "worker"]`, new: `"api", "worker", "mail"]`, history: behind,
			changes: []object{create(`x_service.all["mail"]`, `{}`), destroy(`x_service.all["cron"]`, `{}`)}, want: "own, inherited:base"},
		{name: "leftovers", old: `resource "x_queue" "old" { name = "old" }`, history: leftBy(false, "x_queue.tried"),
			changes: []object{destroy("x_queue.old", `{}`), destroy("x_queue.tried", `{}`), destroy("module.gone.x_queue.a", `{}`)}, want: "own, inherited:pull_request, inherited"},
		{name: "its own earlier apply", history: leftBy(true, "x_queue.tried"), changes: []object{destroy("x_queue.tried", `{}`), otherLimit}, want: "own, inherited"},
		{name: "an edit of an unapplied resource", old: `name = "old"`, new: `name = "new"`, history: behind, changes: []object{create("x_queue.old", `{}`)}, want: "own -:base"},
		{name: "a variable file", old: "size = 2", new: "size = 4", history: behind, changes: []object{worker("size", "4")}, want: "own"},
		{name: "a default", old: "default = 1", new: "default = 4", history: behind, changes: []object{worker("size", "4")}, want: "own"},
		{name: "a referenced argument", old: `name  = "api"`, new: `name = "b"`, history: behind, changes: []object{worker("peer", "b")}, want: "own"},
		{name: "another argument of a referenced resource", old: "limit = 10", new: "limit = 20", history: behind, changes: []object{worker("peer", "api")}, want: "inherited:base"},
		{name: "a known value of a referenced resource", old: "limit = 10", new: "limit = 20", changes: []object{worker("peerID", "b")}, want: "inherited"},
		{name: "the ID of a replaced resource", old: "limit = 10", new: "limit = 20", history: behind, changes: []object{worker("peerID", "?")}, want: "own"},
		{name: "a derived attribute", old: "limit  = 50", new: "limit = 5", history: behind, changes: []object{worker("derived", "b")}, want: "unknown:base"},
		{name: "a module's version", old: "1.0.0", new: "1.1.0", history: behind, changes: []object{destroy("module.lib.x_gone.this", `{}`), otherLimit}, want: "own, inherited:base"},
		{name: "a module's input", old: "size    = 3", new: "size = 4", history: behind,
			changes: []object{update("module.lib.x_disk.this", `{"size": 3}`, `{"size": 4}`), create("module.lib.x_fixed.this[0]", `{}`)}, want: "own, inherited:base"},
		{name: "a module's count", old: "size    = 3", new: "size = 3\ncount = 1", history: behind, changes: []object{create("module.lib[0].x_disk.this", `{}`)}, want: "own"},
		{name: "default tags", old: `Team = "a"`, new: `Team = "b"`, history: behind, changes: []object{worker("tags_all", "b"), apiLimit}, want: "own, inherited:base"},
		{name: "a provider's setting", old: "north", new: "south", history: behind, changes: []object{apiLimit}, want: "unknown:base"},
		{name: "a lock file", files: []string{"app/.terraform.lock.hcl"}, changes: []object{apiLimit}, want: "unknown"},
		{name: "a lock file of an applied stack", files: []string{"app/.terraform.lock.hcl"}, history: applied, changes: []object{apiLimit}, want: "own"},
		{name: "a script", files: []string{"app/run.sh"}, history: behind, changes: []object{worker("script", "b")}, want: "own"},
		{name: "an upstream that changes", history: cause.History{UpstreamChanged: true}, changes: []object{worker("subnet", "b"), apiLimit}, want: "own, inherited"},
		{name: "an input that changes", history: cause.History{UpstreamChanged: true}, changes: []object{worker("vpc", "b")}, want: "own"},
		{name: "an upstream that has moved on", history: applied, changes: []object{worker("subnet", "b")}, want: "inherited"},
		{name: "an upstream without history", changes: []object{worker("subnet", "b")}, want: "unknown"},
		{name: "a first apply", old: "limit = 10", new: "limit = 20", changes: []object{create("x_queue.old", `{}`)}, want: "unknown"},
		{name: "a tainted object", old: "limit = 10", new: "limit = 20", history: applied, changes: []object{replace("x_role.api", `{}`, `{}`, "replace_because_tainted")}, want: "inherited"},
		{name: "a requested replacement", history: behind, changes: []object{replace("x_role.api", `{}`, `{}`, "replace_by_request")}, want: "own"},
		{name: "a moved block", old: `resource "x_queue" "old"`, new: "moved {\nfrom = x_queue.old\nto = x_queue.new\n}\nresource \"x_queue\" \"new\"", changes: []object{moved}, want: "own"},
		{name: "a moved block beside a setting", old: "provider \"x\" {\n  region = \"north\"", changes: []object{moved}, want: "own",
			new: "moved {\nfrom = x_queue.old\nto = x_queue.new\n}\nprovider \"x\" {\n  region = \"south\""},
		{name: "a move of the base", history: behind, changes: []object{moved}, want: "unknown:base"},
		{name: "an import block", old: `variable "vpc" {}`, new: "import {\nto = x_queue.old\nid = 1\n}", history: behind, changes: []object{imported}, want: "own"},
		{name: "another stack's variable file", files: []string{"db/a.tfvars.json"}, history: behind, changes: []object{otherLimit}, want: "inherited:base"},
		{name: "a module's output", old: "1.0.0", new: "1.1.0", history: behind, changes: []object{worker("disk", "b")}, want: "own"},
		{name: "a chain of references", old: "limit = 10", new: "limit = 20", history: behind, changes: []object{update("x_alarm.a", `{"of": "a"}`, `{"of": "?"}`)}, want: "own"},
		{name: "default tags beside a member", old: "\"w1\" }\n  }\n}\nprovider \"x\" {\n  region = \"north\"\n  default_tags { tags = { Team = \"a\"",
			new: "\"w2\" }\n  }\n}\nprovider \"x\" {\n  region = \"north\"\n  default_tags { tags = { Team = \"b\"", history: behind, changes: images[2:], want: "own, own"},
		{name: "invalid code", old: "limit = 10", new: "limit = {", history: behind, changes: []object{otherLimit}, want: "unknown:base"},
	}
	for _, tc := range tests {
		code, reach := traceEdit(tc.old, tc.new, tc.files...)
		p := newPlan(t, code, tc.changes, object{"resource_drift": tc.drift})
		if got := describe(p, cause.Evidence{Reach: reach, History: tc.history}); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestOnlyDriftIsKnownWithoutEvidence(t *testing.T) {
	t.Parallel()
	p := newPlan(t, rootCode, []object{apiLimit, otherLimit}, object{"resource_drift": []object{update("x_role.worker", `{"limit": 50}`, `{"limit": 0}`)}})
	if got, want := describe(p, cause.Decode(nil)), "unknown, inherited:outside"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if cause.Find(p, cause.Evidence{}).Compared {
		t.Error("a plan without a base counts as compared")
	}
	p.Flags.Destroy = true
	if got, want := describe(p, cause.Evidence{}), "unknown, unknown"; got != want {
		t.Errorf("a destroy plan: got %s, want %s", got, want)
	}
}

func TestComparedCauses(t *testing.T) {
	t.Parallel()
	containers := func(image, cpu string) string {
		return fmt.Sprintf(`{"json": "[{\"image\":\"%s\",\"cpu\":%s}]"}`, image, cpu)
	}
	subnet := update("x_role.worker", `{"subnet": "a"}`, `{"subnet": "b"}`)
	vpc := update("x_role.worker", `{"vpc": "a"}`, `{"vpc": "b"}`)
	tainted := replace("x_role.api", `{}`, `{}`, "replace_because_tainted")
	tests := []struct {
		name       string
		history    cause.History
		head, base []object
		want       string
	}{
		{name: "an empty base", head: []object{apiLimit, destroy("x_queue.old", `{}`)}, base: []object{newChange("x_role.api", `{}`, `{}`, "no-op")}, want: "own, own"},
		{name: "stored drift", head: []object{apiLimit, otherLimit}, base: []object{otherLimit}, want: "own, inherited"},
		{name: "a new value over stored drift", head: []object{update("x_role.worker", `{"limit": 0}`, `{"limit": 60}`)}, base: []object{otherLimit}, want: "inherited"},
		{name: "its own earlier value", history: leftBy(true, "x_role.worker"), head: []object{update("x_role.worker", `{"limit": 0}`, `{"limit": 60}`)}, base: []object{otherLimit}, want: "own"},
		{name: "stored drift beside its own earlier value", history: leftBy(true), head: []object{update("x_role.api", containers("v2", "9"), containers("v3", "1"))},
			base: []object{update("x_role.api", containers("v2", "9"), containers("v1", "1"))}, want: "own -json[0].cpu"},
		{name: "another's earlier value", history: leftBy(false), head: []object{update("x_role.worker", `{"limit": 0}`, `{"limit": 60}`)}, base: []object{otherLimit}, want: "inherited:pull_request"},
		{name: "the same actions", history: behind, head: []object{create("x_queue.a", `{}`), destroy("x_queue.b", `{}`), tainted},
			base: []object{create("x_queue.a", `{}`), destroy("x_queue.b", `{}`), tainted}, want: "inherited:base, inherited:base, inherited:base"},
		{name: "a destroy of what the base updates", head: []object{destroy("x_role.worker", `{}`)}, base: []object{otherLimit}, want: "own"},
		{name: "an update of what the base destroys", head: []object{otherLimit}, base: []object{destroy("x_role.worker", `{}`)}, want: "inherited"},
		{name: "an upstream that has moved on", head: []object{subnet}, base: []object{subnet}, want: "inherited"},
		{name: "its own applied upstream", history: cause.History{UpstreamApplied: true}, head: []object{subnet, apiLimit}, base: []object{subnet, apiLimit}, want: "own, inherited"},
		{name: "its own applied input", history: cause.History{UpstreamApplied: true, UpstreamVariables: []string{"vpc"}}, head: []object{vpc}, base: []object{vpc}, want: "own"},
		{name: "another variable", history: cause.History{UpstreamApplied: true}, head: []object{vpc}, base: []object{vpc}, want: "inherited"},
	}
	for _, tc := range tests {
		head := supplemented(newPlan(t, rootCode, tc.head, nil), rootCode)
		if got := describe(head, cause.Evidence{History: tc.history, Base: newPlan(t, rootCode, tc.base, nil)}); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestEditDoesNotExplainWhatTheBaseChanges(t *testing.T) {
	t.Parallel()
	code, reach := traceEdit("limit = 10", "limit = 5 + 5")
	changes := []object{update("x_role.api", `{"limit": 0}`, `{"limit": 10}`)}
	e := cause.Evidence{Reach: reach, History: behind, Base: newPlan(t, rootCode, changes, nil)}
	if got, want := describe(supplemented(newPlan(t, code, changes, nil), code), e), "inherited:base"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRecurringHelpers(t *testing.T) {
	t.Parallel()
	helper := func(triggers string) object {
		return replace("null_resource.a", `{"triggers": "0"}`, fmt.Sprintf(`{"triggers": %q}`, triggers), "", "triggers")
	}
	file := create("local_file.a", `{"content": "a"}`)
	tests := []struct {
		name       string
		head, base object
		want       bool
	}{
		{name: "unknown triggers", head: helper("?"), base: helper("?"), want: true},
		{name: "the time of the plan", head: helper("1"), base: helper("2"), want: true},
		{name: "a file", head: file, base: file, want: true},
		{name: "a hotfix", head: helper("1"), base: helper("1")},
		{name: "only the pull request", head: helper("?"), base: newChange("null_resource.a", `{}`, `{}`, "no-op")},
		{name: "a destroy", head: destroy("local_file.a", `{}`), base: file},
		{name: "no helper", head: create("x_queue.a", `{"id": "?"}`), base: create("x_queue.a", `{"id": "?"}`)},
	}
	for _, tc := range tests {
		causes := cause.Find(newPlan(t, "", []object{tc.head}, nil), cause.Evidence{Base: newPlan(t, "", []object{tc.base}, nil)})
		if got := causes.Recurring[tc.head["address"].(string)]; got != tc.want {
			t.Errorf("%s: recurring is %t", tc.name, got)
		}
	}
}

func TestInheritedOutputs(t *testing.T) {
	t.Parallel()
	set := func(value any) object { return object{"actions": []string{"update"}, "before": "a", "after": value} }
	unknown := object{"actions": []string{"update"}, "before": "a", "after_unknown": true}
	kept := object{"actions": []string{"no-op"}, "before": "a", "after": "a"}
	head := newPlan(t, "", nil, object{"output_changes": object{"same": set("b"), "other": set("b"), "own": set("b"), "unknown": unknown, "kept": kept, "null": unknown}})
	base := newPlan(t, "", nil, object{"output_changes": object{"same": set("b"), "other": set("c"), "own": kept, "unknown": unknown, "kept": kept, "null": set(nil)}})
	if got := cause.Find(head, cause.Evidence{Base: base}); !got.Compared || !slices.Equal(got.Outputs, []string{"same"}) {
		t.Errorf("got %+v", got)
	}
	if got := cause.Find(head, cause.Evidence{Base: base, History: cause.History{UpstreamApplied: true}}).Outputs; got != nil {
		t.Errorf("after the pull request has applied an upstream: %v", got)
	}
}

func TestLimitDropsAHugeReach(t *testing.T) {
	t.Parallel()
	if got := (&cause.Reach{Keys: make([][]string, 1001)}).Limit(); !got.Opaque || got.Keys != nil {
		t.Errorf("got %+v, want only an opaque reach", got)
	}
}

func TestEvidenceHoldsNoLiteral(t *testing.T) {
	t.Parallel()
	_, reach := traceEdit(`"api", "worker"]`, `"api", "worker", "hunter2"]`)
	if text := (cause.Evidence{Reach: reach}).Encode(); len(reach.Keys) != 1 || strings.Contains(string(text), "hunter2") {
		t.Errorf("got %s", text)
	}
}

func TestEmptyBase(t *testing.T) {
	t.Parallel()
	output := object{"output_changes": object{"a": object{"actions": []string{"update"}, "before": "a", "after": "b"}}}
	unchanged := []object{newChange("x_role.api", `{}`, `{}`, "no-op")}
	for base, want := range map[*plan.Plan]bool{
		newPlan(t, "", unchanged, nil):            true,
		newPlan(t, "", unchanged, output):         false,
		newPlan(t, "", []object{otherLimit}, nil): false,
	} {
		if got := cause.Find(newPlan(t, "", []object{apiLimit}, nil), cause.Evidence{Base: base}).BaseIsEmpty; got != want {
			t.Errorf("%s: empty is %t", base.Raw, got)
		}
	}
}
