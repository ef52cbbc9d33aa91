package migrate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

const providerStateMax = 256 << 20 // bytes

// A ProviderState is the state of a configuration that manages an organisation with the tfe provider.
type ProviderState struct {
	doc       map[string]any
	serial    int64
	resources []map[string]any // the resources in doc that belong to the tfe provider
}

// ReadProviderState reads a state file. Its errors never quote the file, which holds secrets.
func ReadProviderState(name string, r io.Reader) (*ProviderState, error) {
	text, err := io.ReadAll(io.LimitReader(r, providerStateMax+1))
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read %s: %w", name, err)
	}
	if len(text) > providerStateMax {
		return nil, problem.New(api.TooLarge, "%s exceeds %d MiB", name, providerStateMax>>20)
	}
	invalid := problem.New(api.Invalid, "%s is not an unencrypted state file of version 4", name).WithHint("terraform state pull > old.tfstate")
	if text, err = textfile.ToUTF8(text); err != nil || !json.Valid(text) {
		return nil, invalid
	}
	s := &ProviderState{}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&s.doc) != nil || s.doc["version"] != json.Number("4") {
		return nil, invalid
	}
	serial, _ := s.doc["serial"].(json.Number)
	if s.serial, err = serial.Int64(); err != nil {
		return nil, invalid
	}
	for _, resource := range objectsIn(s.doc["resources"]) {
		if kind, _ := resource["type"].(string); strings.HasPrefix(kind, "tfe_") {
			s.resources = append(s.resources, resource)
		}
	}
	if len(s.resources) == 0 {
		return nil, problem.New(api.Invalid, "%s has no resources of the tfe provider", name).WithHint("pull the state of the configuration that manages the organisation")
	}
	return s, nil
}

func objectsIn(list any) (objects []map[string]any) {
	items, _ := list.([]any)
	for _, item := range items {
		if object, ok := item.(map[string]any); ok {
			objects = append(objects, object)
		}
	}
	return objects
}

// A Translation is a provider state that refers to the destination.
type Translation struct {
	State      []byte   `json:"-"`
	Translated int      `json:"translated"`
	Unmatched  []string `json:"unmatched"`      // addresses of the resources that have no copy
	Missing    int      `json:"missing_values"` // sensitive variables that have not been loaded
}

// Translate replaces the source's IDs in the state with the IDs of their copies, as found by the migration's dry run
// plan. Unlike an import, this keeps the values that no API returns, and works for every resource type.
func (s *ProviderState) Translate(plan *Report) (Translation, error) {
	source, _ := strings.CutPrefix(plan.Source, "tfe://")
	_, organisation, _ := strings.Cut(source, "/")
	var pairs []string
	for _, id := range slices.SortedFunc(maps.Keys(plan.ids), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		pairs = append(pairs, id, plan.ids[id])
	}
	translator := idTranslator{ids: strings.NewReplacer(pairs...), from: organisation, to: plan.Organisation}
	t := Translation{Unmatched: []string{}}
	for _, secret := range plan.Secrets {
		if secret.Variable != "" || secret.Env != "" {
			t.Missing++
		}
	}
	for _, resource := range s.resources {
		for _, instance := range objectsIn(resource["instances"]) {
			attributes, _ := instance["attributes"].(map[string]any)
			before, _ := attributes["id"].(string)
			translator.translateValue("", attributes)
			// Drop the resource identity, which names the old host. The tfe provider stores a new identity when it next
			// reads the resource.
			delete(instance, "identity")
			switch {
			case resource["mode"] != "managed":
			case attributes["id"] != before && before != "" || before == plan.Organisation:
				if resource["type"] == "tfe_organization" {
					attributes["name"] = plan.Organisation
				}
				t.Translated++
			default:
				t.Unmatched = append(t.Unmatched, instanceAddress(resource, instance))
			}
		}
	}
	if t.Translated == 0 {
		return t, problem.New(api.NotFound, "no resource in the state has been copied from %s", plan.Source).WithHint("run assize migrate first, and pass a state with the source's IDs")
	}
	s.doc["serial"] = s.serial + 1
	var err error
	t.State, err = json.MarshalIndent(s.doc, "", "  ")
	return t, err
}

type idTranslator struct {
	ids      *strings.Replacer // replaces within a string, because some IDs are made of the IDs of two objects
	from, to string            // the organisation's names at the source and at the destination
}

// translateValue returns the value of an attribute with the destination's IDs. It changes objects and lists in place.
func (t idTranslator) translateValue(name string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		for key, member := range value {
			value[key] = t.translateValue(key, member)
		}
	case []any:
		for i, item := range value {
			value[i] = t.translateValue(name, item)
		}
	case string:
		if (name == "id" || name == "organization" || name == "namespace") && strings.EqualFold(value, t.from) {
			return t.to
		}
		if name == "id" || strings.HasSuffix(name, "_id") || strings.HasSuffix(name, "_ids") {
			return t.ids.Replace(value)
		}
	}
	return value
}

func instanceAddress(resource, instance map[string]any) string {
	address := fmt.Sprintf("%v.%v", resource["type"], resource["name"])
	if module, ok := resource["module"].(string); ok {
		address = module + "." + address
	}
	switch key := instance["index_key"].(type) {
	case string:
		address += fmt.Sprintf("[%q]", key)
	case json.Number:
		address += "[" + key.String() + "]"
	}
	return address
}
