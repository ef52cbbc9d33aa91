package plan

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A StateRead is an instance of terraform_remote_state or tfe_outputs in a plan. Its
// values may be sensitive.
type StateRead struct {
	Address    string
	Module     string // the module's key, such as a.b; "" for the root module
	Type, Name string
	Key        any // the instance key from count or for_each

	Backend, Workspace string
	Config             map[string]any
	Defaults           any
	Outputs            map[string]any // the fully known outputs; nil if the state is read during the apply
}

type stateResource struct {
	Address, Mode, Type, Name string
	Index                     any
	Values                    json.RawMessage
	Change                    struct {
		After   json.RawMessage
		Unknown json.RawMessage `json:"after_unknown"`
	}
}

type stateModule struct {
	Resources []stateResource
	Children  []stateModule `json:"child_modules"`
}

// decodeResources returns the resources of a plan's prior state, and its changes.
func decodeResources(raw []byte) (prior, changes []stateResource, _ error) {
	var doc struct {
		Prior struct {
			Values struct {
				Root stateModule `json:"root_module"`
			}
		} `json:"prior_state"`
		Changes []stateResource `json:"resource_changes"`
	}
	if json.Unmarshal(raw, &doc) != nil {
		return nil, nil, problem.New(api.Invalid, "invalid prior_state in the plan")
	}
	for queue := []stateModule{doc.Prior.Values.Root}; len(queue) > 0; queue = append(queue[1:], queue[0].Children...) {
		prior = append(prior, queue[0].Resources...)
	}
	return prior, doc.Changes, nil
}

// StateReads returns the state-reading data sources in a plan's JSON, by address.
func StateReads(raw []byte) ([]StateRead, error) {
	if !bytes.Contains(raw, []byte(`"terraform_remote_state"`)) && !bytes.Contains(raw, []byte(`"tfe_outputs"`)) {
		return nil, nil
	}
	resources, changes, err := decodeResources(raw)
	if err != nil {
		return nil, err
	}
	reads := map[string]StateRead{}
	// A data source that is read during the apply replaces its entry from the prior state.
	for _, r := range append(resources, changes...) {
		if r.Mode == "data" && (r.Type == "terraform_remote_state" || r.Type == "tfe_outputs") {
			if read, ok := r.stateRead(); ok {
				reads[r.Address] = read
			}
		}
	}
	return slices.SortedFunc(maps.Values(reads), func(a, b StateRead) int { return strings.Compare(a.Address, b.Address) }), nil
}

// StoredReads returns the instances of terraform_remote_state in a state file, with only their location and outputs.
// Anything but a state file has none.
func StoredReads(state []byte) (reads []StateRead) {
	var doc struct {
		Resources []struct {
			Mode, Type string
			Instances  []struct{ Attributes json.RawMessage }
		}
	}
	if !bytes.Contains(state, []byte(`"terraform_remote_state"`)) || json.Unmarshal(state, &doc) != nil {
		return nil
	}
	for _, r := range doc.Resources {
		if r.Mode != "data" || r.Type != "terraform_remote_state" {
			continue
		}
		for _, instance := range r.Instances {
			if read, ok := (stateResource{Values: instance.Attributes}).stateRead(); ok {
				config, _ := read.Config["value"].(map[string]any) // a state file stores each as a value and a type
				outputs, _ := read.Outputs["value"].(map[string]any)
				reads = append(reads, StateRead{Backend: read.Backend, Workspace: read.Workspace, Config: config, Outputs: outputs})
			}
		}
	}
	return reads
}

// moduleStep matches one module call at the start of an address.
var moduleStep = lazy.Regexp(`^module\.([^.\[]+)(?:\[(?:\d+|"(?:[^"\\]|\\.)*")\])?\.`)

func (r stateResource) stateRead() (StateRead, bool) {
	values := decodeObject(r.Values)
	if values == nil {
		values = decodeObject(r.Change.After)
	}
	var calls []string
	for rest := r.Address; moduleStep().MatchString(rest); {
		m := moduleStep().FindStringSubmatch(rest)
		calls, rest = append(calls, m[1]), rest[len(m[0]):]
	}
	read := StateRead{Address: r.Address, Module: strings.Join(calls, "."), Type: r.Type, Name: r.Name, Key: r.Index, Defaults: values["defaults"]}
	read.Backend, _ = values["backend"].(string)
	read.Config, _ = values["config"].(map[string]any)
	workspace, _ := values["workspace"].(string)
	read.Workspace = cmp.Or(workspace, "default")
	attribute := "outputs"
	if r.Type == "tfe_outputs" {
		attribute = "values"
	}
	read.Outputs, _ = values[attribute].(map[string]any)
	unknown, _ := decodeObject(r.Change.Unknown)[attribute].(map[string]any)
	maps.DeleteFunc(read.Outputs, func(name string, _ any) bool { return mark.Any(unknown[name]) })
	return read, values != nil
}

// decodeObject returns a JSON object with exact numbers, or nil for anything else.
func decodeObject(raw []byte) (object map[string]any) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if d.Decode(&object) != nil || d.More() {
		return nil
	}
	return object
}
