package simtest

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// The model's resources have the habits of real ones. Restorable is read-only and advances by itself. The Capacity
// of main is scaled outside, under ignore_changes. On creation, the provider chooses Zone, and the Policy of extra is unknown.
const configuration = `
locals { grants = %d }
resource "thing" "main" {
  Upstream = data.terraform_remote_state.up.outputs.value
  lifecycle { ignore_changes = [Capacity] }
}
resource "thing" "extra" {
  Policy = jsonencode([local.grants, thing.main.id])
  lifecycle { ignore_changes = [Policy] }
}`

type object = map[string]any

var documents sync.Map // decoded plans, by change, tick and stored limit

// document returns the plan in the tool's JSON format, with the supplement that a runner adds.
func (p *savedPlan) document() *plan.Plan {
	key := [3]any{p.change, p.tick, p.storedLimit}
	if known, ok := documents.Load(key); ok {
		return known.(*plan.Plan)
	}

	var resources, drifted []object
	add := func(name string, before, after objects, replaces bool) {
		describe := func(change object) object {
			return object{"address": "thing." + name, "mode": "managed", "type": "thing", "name": name, "change": change}
		}
		if before.main != 0 || after.main != 0 {
			resources = append(resources, describe(p.describeChange(name, before, after, replaces)))
		}
		if before.main != 0 {
			stored, refreshed := p.listAttributes(name, before), p.listAttributes(name, before)
			stored["Restorable"] = -1
			if name == "main" {
				stored["Limit"] = p.storedLimit
			}
			drifted = append(drifted, describe(object{"actions": []string{"update"}, "before": stored, "after": refreshed}))
		}
	}
	b, a := p.before, p.after
	add("main", objects{main: b.main, upstream: b.upstream, limit: b.limit}, objects{main: a.main, upstream: a.upstream, limit: a.limit}, p.replaces)
	add("extra", objects{main: b.extra}, objects{main: a.extra}, false)

	output := object{"actions": []string{"update"}, "before": fmt.Sprint(b.main), "after": fmt.Sprint(a.main)}
	if b.main == a.main {
		output["actions"] = []string{"no-op"}
	}
	outputs := object{"value": output}
	if id := p.describeID(); id != nil {
		outputs["id"] = id
	}
	text, err := json.Marshal(object{
		"format_version": "1.2", "planned_values": object{},
		"configuration": object{"root_module": object{"resources": []object{
			{"address": "thing.main", "expressions": object{"Input": object{}, "Upstream": object{}, "Limit": object{}}},
			{"address": "thing.extra", "expressions": object{"Input": object{}}},
		}}},
		"output_changes": outputs, "resource_changes": resources, "resource_drift": drifted,
	})
	must(err)
	decoded, err := plan.Decode(text)
	must(err)

	sources := tfconfig.Sources{"": {"main.tf": fmt.Appendf(nil, configuration, p.grants)}}
	decoded.Supplement = plan.Supplement{ReadOnly: map[string][]string{"thing": {"Restorable"}}, Blocks: supplement.TraceBlocks(decoded, sources), Hidden: hiddenCode}
	decoded.Supplement.Lookups = supplement.TraceLookups(decoded, sources)
	documents.Store(key, decoded)
	return decoded
}

// listAttributes returns those of a resource, given as the main of o, or nil if it does not exist.
func (p *savedPlan) listAttributes(name string, o objects) object {
	if o.main == 0 {
		return nil
	}
	attributes := object{"Input": o.main, "Upstream": o.upstream, "Restorable": p.tick, "Zone": "a"}
	if name == "main" {
		attributes["Capacity"] = p.tick
		attributes["Limit"] = o.limit
	}
	return attributes
}

func (p *savedPlan) describeChange(name string, before, after objects, replaces bool) object {
	actions := []string{"update"}
	switch {
	case before.main == 0:
		actions = []string{"create"}
	case after.main == 0:
		actions = []string{"delete"}
	case replaces:
		actions = []string{"delete", "create"}
	case before == after:
		actions = []string{"no-op"}
	}

	planned, unknown := p.listAttributes(name, after), object{}
	if planned != nil && (before.main == 0 || replaces) {
		unknown = object{"Restorable": true, "Zone": true, "Capacity": true, "Policy": name == "extra"}
	}
	for attribute := range unknown {
		delete(planned, attribute)
	}
	return object{"actions": actions, "before": p.listAttributes(name, before), "after": planned, "after_unknown": unknown}
}
