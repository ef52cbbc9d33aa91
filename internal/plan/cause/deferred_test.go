package cause_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

func supplemented(p *plan.Plan, code string) *plan.Plan {
	sources := tfconfig.Sources{"": {"main.tf": []byte(code)}, "lib": {"main.tf": []byte(libraryCode)}}
	return p.WithSupplement(plan.Supplement{Blocks: supplement.TraceBlocks(p, sources), Lookups: supplement.TraceLookups(p, sources)})
}

const policyCode = `
variable "note" {}
resource "x_topic" "jobs" { tags = { Cost = "1" } }
data "x_region" "this" {}
data "x_document" "publish" {
  statement { resources = [x_topic.jobs.arn] }
}
resource "x_policy" "publish" {
  policy = jsonencode([data.x_document.publish.json, data.x_region.this.name, var.note])
}
`

// policyPlans are the texts from which the plans of an edited tag and of its base are made.
type policyPlans struct {
	code, baseCode   string
	topic, policy    object
	source, inputs   string
	basePolicy       object
	read, region     string // by the base's plan
	note             string
	drift            []object
	withoutBase      bool
	baseDefersSource bool
}

func (f policyPlans) isAccepted(t *testing.T) bool {
	data := func(address, values string) object {
		return object{"address": address, "mode": "data", "values": json.RawMessage(values)}
	}
	more := func(note string, read ...object) object {
		return object{"resource_drift": f.drift, "variables": object{"note": object{"value": note}}, "prior_state": object{"values": object{"root_module": object{"resources": read}}}}
	}
	deferred := newChange(f.source, "null", f.inputs, "read")
	head := newPlan(t, f.code, []object{f.topic, deferred, f.policy}, more("a", data("data.x_region.this", `{"name": "north"}`)))
	baseChanges := []object{f.basePolicy}
	if f.baseDefersSource {
		baseChanges = append(baseChanges, deferred)
	}
	base := newPlan(t, f.baseCode, baseChanges, more(f.note, data("data.x_region.this", f.region), data(f.source, f.read)))

	e := cause.Evidence{Base: supplemented(base, f.baseCode)}
	if f.withoutBase {
		e.Base = nil
	}
	return len(cause.Find(supplemented(head, f.code), e).Deferred["x_policy.publish"]) == 1
}

func TestDeferredDataSource(t *testing.T) {
	t.Parallel()
	inBoth := func(old, new string) func(*policyPlans) {
		return func(f *policyPlans) {
			f.code = strings.ReplaceAll(f.code, old, new)
			f.baseCode = f.code
			f.source = strings.ReplaceAll(f.source, old, new)
		}
	}
	tests := []struct {
		name     string
		edit     func(*policyPlans)
		accepted bool
	}{
		{name: "a tag", edit: func(*policyPlans) {}, accepted: true},
		{name: "before the base's plan", edit: func(f *policyPlans) { f.withoutBase = true }, accepted: true},
		{name: "a whole resource as an input", edit: inBoth("x_topic.jobs.arn", "for t in [x_topic.jobs] : t.arn"), accepted: true},
		{name: "an input from another deferred source", edit: func(f *policyPlans) { f.inputs = `{"json": "?", "statement": "?"}` }, accepted: true},
		{name: "edited code", edit: func(f *policyPlans) { f.code = strings.Replace(f.code, "var.note]", `"*"]`, 1) }},
		{name: "an edited source", edit: func(f *policyPlans) { f.code = strings.Replace(f.code, "statement {", "id = 1\nstatement {", 1) }},
		{name: "another variable", edit: func(f *policyPlans) { f.note = "b" }},
		{name: "another input", edit: func(f *policyPlans) { f.inputs = `{"json": "?", "statement": [{"resources": ["*"]}]}` }},
		{name: "an input less", edit: func(f *policyPlans) { f.inputs = `{"json": "?", "statement": [{"resources": []}]}` }},
		{name: "the edited tag as an input", edit: inBoth("x_topic.jobs.arn", "x_topic.jobs.tags.Cost")},
		{name: "the edited tag beside the source", edit: inBoth("var.note]", "x_topic.jobs.tags]")},
		{name: "a whole resource beside the source", edit: inBoth("var.note]", "x_topic.jobs]")},
		{name: "an unknown ARN", edit: func(f *policyPlans) { f.topic = update("x_topic.jobs", `{"arn": "t"}`, `{"arn": "?"}`) }},
		{name: "a replaced resource", edit: func(f *policyPlans) { f.topic = replace("x_topic.jobs", `{"arn": "t"}`, `{"arn": "t"}`, "") }},
		{name: "a lookup of the edited type", edit: inBoth("x_document", "x_topic")},
		{name: "a search for the edited type", edit: inBoth("x_document", "x_topics")},
		{name: "another source with a new result", edit: func(f *policyPlans) { f.region = `{"name": "south"}` }},
		{name: "a base that defers the source", edit: func(f *policyPlans) { f.baseDefersSource = true }},
		{name: "a base that edits the attribute", edit: func(f *policyPlans) { f.basePolicy = update("x_policy.publish", `{"policy": "p"}`, `{"policy": "q"}`) }},
		{name: "a base that replaces the resource", edit: func(f *policyPlans) {
			f.basePolicy = replace("x_policy.publish", `{"policy": "p"}`, `{"policy": "p"}`, "")
		}},
		{name: "a base without the resource", edit: func(f *policyPlans) { f.basePolicy = create("x_policy.other", `{}`) }},
		{name: "drift between the plans", edit: func(f *policyPlans) { f.policy = update("x_policy.publish", `{"policy": "q"}`, `{"policy": "?"}`) }},
		{name: "drift before the base's plan", edit: func(f *policyPlans) {
			f.drift = []object{update("x_policy.publish", `{"policy": "o"}`, `{"policy": "p"}`)}
			f.withoutBase = true
		}},
		{name: "a replacement", edit: func(f *policyPlans) {
			f.policy = replace("x_policy.publish", `{"policy": "p"}`, `{"policy": "?"}`, "", "policy")
		}},
		{name: "a known value", edit: func(f *policyPlans) { f.policy = update("x_policy.publish", `{"policy": "p"}`, `{"policy": "q"}`) }},
		{name: "an unrelated deferred source", edit: func(f *policyPlans) { f.source, f.withoutBase = "data.x_document.other", true }},
	}
	for _, tc := range tests {
		f := policyPlans{
			code: policyCode, baseCode: policyCode, note: "a", region: `{"name": "north"}`, source: "data.x_document.publish",
			topic:      update("x_topic.jobs", `{"arn": "t", "tags": {"Cost": "1"}}`, `{"arn": "t", "tags": {"Cost": "2"}}`),
			inputs:     `{"json": "?", "statement": [{"resources": ["t"], "effect": null}]}`,
			read:       `{"json": "{}", "statement": [{"resources": ["t"], "effect": "Allow"}]}`,
			policy:     update("x_policy.publish", `{"policy": "p"}`, `{"policy": "?"}`),
			basePolicy: newChange("x_policy.publish", `{"policy": "p"}`, `{"policy": "p"}`, "no-op"),
		}
		tc.edit(&f)
		if got := f.isAccepted(t); got != tc.accepted {
			t.Errorf("%s: accepted is %t", tc.name, got)
		}
	}
}
