package check

import (
	"encoding/json"
	"errors"
	"slices"
)

type valuesModule struct {
	Address   string                       `json:"address,omitempty"`
	Resources []map[string]json.RawMessage `json:"resources,omitempty"`
	Children  []valuesModule               `json:"child_modules,omitempty"`
}

// PriorPlan turns the plan JSON raw into the JSON of a plan without changes, whose planned values are the values from
// before raw's changes. Like a targeted plan, it leaves out the resources that raw does not cover.
func PriorPlan(raw []byte) ([]byte, error) {
	var p struct {
		Format                   string `json:"format_version"`
		Version                  string `json:"terraform_version"`
		Variables, Configuration json.RawMessage
		Changes                  []struct{ Address string } `json:"resource_changes"`
		State                    struct {
			Values struct {
				Root valuesModule `json:"root_module"`
			}
		} `json:"prior_state"`
	}
	if json.Unmarshal(raw, &p) != nil { // drop the decoder's error, whose message could quote a secret
		return nil, errors.New("cannot read the prior state in the plan's JSON")
	}

	covered := map[string]bool{}
	for _, c := range p.Changes {
		covered[c.Address] = true
	}
	p.State.Values.Root.keepResources(covered)

	prior := map[string]any{"format_version": p.Format, "terraform_version": p.Version, "configuration": p.Configuration,
		"planned_values": p.State.Values, "resource_changes": []any{}}
	if p.Variables != nil {
		prior["variables"] = p.Variables
	}
	return json.Marshal(prior)
}

func (m *valuesModule) keepResources(addresses map[string]bool) {
	m.Resources = slices.DeleteFunc(m.Resources, func(r map[string]json.RawMessage) bool {
		var address string
		return json.Unmarshal(r["address"], &address) != nil || !addresses[address]
	})
	for i := range m.Children {
		m.Children[i].keepResources(addresses)
	}
}
