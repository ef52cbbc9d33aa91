//go:build integration && unix

package modeltest

import (
	"encoding/json"
	"maps"
)

// This file writes states and plans in the tools' JSON formats.

const toolVersion = "1.12.6"

type document = map[string]any

func encode(d document) string {
	text, err := json.Marshal(d)
	must(err)
	return string(text)
}

func stateJSON(name string, s state) string {
	if s.serial == 0 {
		return ""
	}

	resources := []document{}
	for _, resource := range sortedKeys(s.objects) {
		attributes, _ := s.objects[resource].attributes()
		resources = append(resources, document{
			"mode": "managed", "type": resourceType, "name": resource, "provider": `provider["` + provider + `"]`,
			"instances": []document{{"schema_version": 0, "attributes": attributes, "sensitive_attributes": []any{}}},
		})
	}
	return encode(document{
		"version": 4, "terraform_version": toolVersion, "lineage": "lineage-" + label(name), "serial": s.serial,
		"outputs": outputsJSON(s.outputs), "resources": resources,
	})
}

func shownStateJSON(s state) string {
	resources := []document{}
	for _, name := range sortedKeys(s.objects) {
		attributes, _ := s.objects[name].attributes()
		resources = append(resources, resourceJSON(name, "values", attributes))
	}
	return encode(document{"format_version": "1.0", "terraform_version": toolVersion, "values": valuesJSON(resources, s.outputs)})
}

func planJSON(p *plan) string {
	prior, planned, changes, drifted := []document{}, []document{}, []document{}, []document{}
	for _, state := range sortedKeys(p.read) {
		if !p.config.inputs {
			prior = append(prior, readJSON(label(state), statePath(state), p.read[state]))
		}
	}
	for _, ch := range p.changes {
		changes = append(changes, resourceJSON(ch.name, "change", changeJSON(p, ch)))
		if before, _ := ch.before.attributes(); before != nil {
			prior = append(prior, resourceJSON(ch.name, "values", before))
			refreshed := maps.Clone(before)
			refreshed["checked_at"] = p.number
			drifted = append(drifted, resourceJSON(ch.name, "change", document{"actions": []string{"update"}, "before": before, "after": refreshed}))
		}
		if after, _ := ch.after.attributes(); after != nil {
			planned = append(planned, resourceJSON(ch.name, "values", after))
		}
	}

	return encode(document{
		"format_version": "1.2", "terraform_version": toolVersion, "errored": false,
		"prior_state":        document{"format_version": "1.0", "values": valuesJSON(prior, p.prior.outputs)},
		"planned_values":     valuesJSON(planned, p.outputs),
		"resource_changes":   changes,
		"action_invocations": invocationsJSON(p),
		"resource_drift":     drifted,
		"output_changes":     outputChangesJSON(p.prior.outputs, p.outputs),
		"configuration":      configJSON(p.config),
	})
}

// splitUnknown returns the known values, and marks for the others.
func splitUnknown(values map[string]string) (known, marks document) {
	known, marks = document{}, document{}
	for name, value := range values {
		if value == unknown {
			marks[name] = true
		} else {
			known[name] = value
		}
	}
	return known, marks
}

func (o object) attributes() (known, marks document) {
	if o.id == "" {
		return nil, document{}
	}
	known, marks = splitUnknown(map[string]string{"id": o.id, "value": o.value})
	known["generation"] = o.generation
	return known, marks
}

func resourceJSON(name, field string, content document) document {
	return document{"address": resourceType + "." + name, "mode": "managed", "type": resourceType, "name": name, "provider_name": provider, field: content}
}

func readJSON(name, path string, values outputs) document {
	known, _ := splitUnknown(values)
	return document{
		"address": "data.terraform_remote_state." + name, "mode": "data", "type": "terraform_remote_state", "name": name,
		"provider_name": "terraform.io/builtin/terraform",
		"values":        document{"backend": "local", "config": document{"path": path}, "outputs": known},
	}
}

// schemaJSON describes the habits of real resources that the model's have: checked_at advances by itself,
// capacity is scaled outside under ignore_changes, and the provider chooses the zone on creation.
func schemaJSON() string {
	optional := document{"optional": true, "computed": true}
	attributes := document{
		"id": optional, "capacity": optional, "zone": optional, "checked_at": document{"computed": true},
		"value": document{"required": true}, "generation": document{"required": true},
	}
	resources := document{resourceType: document{"block": document{"attributes": attributes}}}
	return encode(document{"provider_schemas": document{provider: document{"resource_schemas": resources}}})
}

func changeJSON(p *plan, ch change) document {
	before, _ := ch.before.attributes()
	after, marks := ch.after.attributes()
	_, isDeclared := p.config.resources[ch.name]
	for _, attributes := range []document{before, after} {
		if attributes == nil {
			continue
		}
		attributes["checked_at"] = p.number
		if isDeclared { // without its block, nothing says that the changes are ignored
			attributes["capacity"] = p.number
		}
	}
	if ch.after.id == unknown {
		for _, name := range []string{"checked_at", "capacity", "zone"} {
			delete(after, name)
			marks[name] = true
		}
	}
	d := document{
		"actions": []string{ch.action}, "before": before, "after": after, "after_unknown": marks,
		"before_sensitive": document{}, "after_sensitive": document{},
	}
	if ch.action == "replace" {
		d["actions"], d["replace_paths"] = []string{"delete", "create"}, [][]string{{"generation"}}
	}
	if ch.importing {
		d["importing"] = document{"id": ch.before.id}
	}
	return d
}

func valuesJSON(resources []document, values outputs) document {
	return document{"outputs": outputsJSON(values), "root_module": document{"resources": resources}}
}

func outputsJSON(values outputs) document {
	all := document{}
	for name, value := range values {
		all[name] = document{"sensitive": false, "type": "string", "value": value}
		if value == unknown {
			all[name] = document{"sensitive": false}
		}
	}
	return all
}

func outputChangesJSON(before, after outputs) document {
	old, _ := splitUnknown(before)
	known, _ := splitUnknown(after)
	names := outputs{}
	maps.Copy(names, before)
	maps.Copy(names, after)

	all := document{}
	for name := range names {
		action := "update"
		switch {
		case before[name] == after[name]:
			action = "no-op"
		case before[name] == "":
			action = "create"
		case after[name] == "":
			action = "delete"
		}
		all[name] = document{
			"actions": []string{action}, "before": old[name], "after": known[name], "after_unknown": after[name] == unknown,
			"before_sensitive": false, "after_sensitive": false,
		}
	}
	return all
}

func configJSON(c *config) document {
	resources, values := []document{}, document{}
	for _, name := range sortedKeys(c.resources) {
		r := resourceJSON(name, "expressions", document{"value": expressionJSON(c.resources[name].value)})
		delete(r, "provider_name")
		r["provider_config_key"] = "cloud"
		resources = append(resources, r)
	}
	for name, e := range c.outputs {
		values[name] = document{"expression": expressionJSON(e)}
	}

	return document{
		"provider_config": document{"cloud": document{"name": "cloud", "full_name": provider}},
		"root_module":     document{"resources": resources, "outputs": values},
	}
}

func expressionJSON(e expression) document {
	if e.literal != "" {
		return document{"constant_value": e.literal}
	}
	return document{"references": []string{e.String()}}
}
