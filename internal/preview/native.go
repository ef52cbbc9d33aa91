package preview

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An object is a JSON object in a plan. Missing members and members of unexpected types read as
// empty.
type object map[string]any

func asObject(v any) object {
	o, _ := v.(map[string]any)
	return o
}

func (o object) objectAt(key string) object { return asObject(o[key]) }

func (o object) listAt(key string) []any {
	list, _ := o[key].([]any)
	return list
}

func (o object) textAt(key string) string {
	text, _ := o[key].(string)
	return text
}

// local is the provider's local name in the override files.
const local = "assizepreview"

// Native rewrites the JSON of a plan made in a mirror as if the stack had done its own reads: a
// policy that lists providers, or counts reads, must not see the preview provider
// (docs/concepts/preview.md#implementation). Nothing else is changed; numbers keep their digits.
// The only possible difference from a real plan is whether a provider without configuration is
// noted once for the root or once for a module.
func Native(planJSON []byte) ([]byte, error) {
	decoder := json.NewDecoder(bytes.NewReader(bytes.ReplaceAll(planJSON, []byte("local."+inputPrefix), []byte("var."))))
	decoder.UseNumber()
	var doc map[string]any
	err := decoder.Decode(&doc)
	if _, more := decoder.Token(); err != nil || doc == nil || more != io.EOF {
		return nil, problem.New(api.Invalid, "the tool's preview output is not a JSON object")
	}
	plan := object(doc)
	restoreInputs(plan)
	if changes := plan.listAt("resource_changes"); changes != nil {
		for _, change := range changes {
			if usesPreviewProvider(change) {
				recordRead(plan, asObject(change))
			}
		}
		plan["resource_changes"] = slices.DeleteFunc(changes, usesPreviewProvider)
	}
	removeUnread(plan.objectAt("planned_values").objectAt("root_module"))
	renameProviders(plan.objectAt("prior_state").objectAt("values").objectAt("root_module"))
	configuration := plan.objectAt("configuration")
	restoreConfiguration(configuration.objectAt("root_module"), configuration.objectAt("provider_config"))

	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err = encoder.Encode(doc)
	return out.Bytes(), err
}

// usesPreviewProvider reports whether a resource or resource change belongs to the preview provider.
func usesPreviewProvider(v any) bool { return isPreviewProvider(asObject(v).textAt("provider_name")) }

func isPreviewProvider(provider string) bool {
	return provider == providerAddress("tofu") || provider == providerAddress("terraform")
}

// recordRead adds a deferred data source to the plan's prior state, where a real plan has it, with those of its outputs
// that are fully known. The masking of secrets and the comparison with the real plan look for the outputs in the prior
// state.
func recordRead(plan, read object) {
	change := read.objectAt("change")
	values := change.objectAt("after")
	for _, name := range []string{"outputs", "values", "nonsensitive_values"} {
		unknown := change.objectAt("after_unknown").objectAt(name)
		maps.DeleteFunc(values.objectAt(name), func(output string, _ any) bool { return anyMarked(unknown[output]) })
	}
	resource := map[string]any{"values": change["after"], "sensitive_values": change["after_sensitive"]}
	for _, key := range []string{"address", "mode", "type", "name", "index", "provider_name"} {
		if v, found := read[key]; found {
			resource[key] = v
		}
	}
	module := plan.ensureObject("prior_state").ensureObject("values").ensureObject("root_module")
	module = module.ensureModule(read.textAt("module_address"))
	others := slices.DeleteFunc(module.listAt("resources"), func(r any) bool { return asObject(r).textAt("address") == read.textAt("address") })
	module["resources"] = append(others, resource)
}

func (o object) ensureObject(key string) object {
	if o.objectAt(key) == nil {
		o[key] = map[string]any{}
	}
	return o.objectAt(key)
}

// ensureModule returns the module at address, which is o or below it.
func (o object) ensureModule(address string) object {
	if address == o.textAt("address") {
		return o
	}
	for _, v := range o.listAt("child_modules") {
		if child := asObject(v); strings.HasPrefix(address+".", child.textAt("address")+".") {
			return child.ensureModule(address)
		}
	}
	child := map[string]any{"address": address}
	o["child_modules"] = append(o.listAt("child_modules"), child)
	return child
}

// removeUnread removes the data sources that the preview deferred from a module and its children. Once the upstream
// stack is applied, a real plan reads them at plan time, so it does not list them.
func removeUnread(module object) {
	if resources := module.listAt("resources"); resources != nil {
		if resources = slices.DeleteFunc(resources, usesPreviewProvider); len(resources) > 0 {
			module["resources"] = resources
		} else {
			delete(module, "resources")
		}
	}
	for _, child := range module.listAt("child_modules") {
		removeUnread(asObject(child))
	}
}

// renameProviders restores the original provider of the reads in a module and its children.
func renameProviders(module object) {
	for _, v := range module.listAt("resources") {
		if usesPreviewProvider(v) {
			r := asObject(v)
			_, r["provider_name"] = defaultProvider(r.textAt("type"), r.textAt("provider_name"))
		}
	}
	for _, child := range module.listAt("child_modules") {
		renameProviders(asObject(child))
	}
}

// defaultProvider returns a data source's original provider: its usual local name, and its full name in the
// same registry as ours.
func defaultProvider(kind, ours string) (name, whole string) {
	if kind == "tfe_outputs" {
		registry, _, _ := strings.Cut(ours, "/")
		return "tfe", registry + "/hashicorp/tfe"
	}
	return "terraform", "terraform.io/builtin/terraform"
}

// restoreConfiguration takes the override out of the configuration of the root module and of
// those that it calls.
func restoreConfiguration(root, providers object) {
	address := ""
	for key, p := range providers {
		if name := asObject(p).textAt("full_name"); isPreviewProvider(name) {
			address = name
			delete(providers, key)
		}
	}
	for modules := []object{root}; address != "" && len(modules) > 0; modules = modules[1:] {
		for _, v := range modules[0].listAt("resources") {
			r := asObject(v)
			prefix, found := strings.CutSuffix(r.textAt("provider_config_key"), local)
			if !found {
				continue
			}
			name, whole := defaultProvider(r.textAt("type"), address)
			r["provider_config_key"] = prefix + name
			if providers[name] == nil {
				providers[name] = map[string]any{"name": name, "full_name": whole}
			}
			for _, argument := range []string{"outputs", "values", "nonsensitive_values"} {
				delete(r.objectAt("expressions"), argument)
			}
		}
		for _, call := range modules[0].objectAt("module_calls") {
			modules = append(modules, asObject(call).objectAt("module"))
		}
	}
}
