package inventory

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A State holds the managed objects of a state, with their secrets. The zero value is empty.
type State struct {
	objects map[string]object // by address
	secrets secret.Collector  // the state's secrets, including those of data sources and outputs
}

func newState() State { return State{objects: map[string]object{}, secrets: secret.Collector{}} }

func (s State) addObject(o object, managed bool) {
	s.secrets.Merge(o.secrets)
	if managed {
		s.objects[o.address] = o
	}
}

// ReadState decodes a state file.
func ReadState(data []byte) (State, error) {
	instances, outputs, err := statediff.Instances(data)
	if err != nil {
		return State{}, problem.New(api.Invalid, "the state is not in format version 4")
	}
	s := newState()
	s.secrets.Merge(outputs)
	for _, i := range instances {
		s.addObject(object{i.Address, i.Type, i.Attributes, i.Secrets}, i.Managed)
	}
	return s, nil
}

// A shownState is a state as `show -json` prints it, which is also a plan's prior_state.
type shownState struct {
	Values struct {
		Root shownModule `json:"root_module"`
	}
}

type shownModule struct {
	Resources []struct {
		Address, Mode, Type string
		Deposed             string `json:"deposed_key"`
		Values              map[string]any
		Sensitive           any `json:"sensitive_values"`
	}
	Children []shownModule `json:"child_modules"`
}

func decodeJSON(data []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if d.Decode(into) != nil {
		return problem.New(api.Invalid, "the JSON form of the state is invalid")
	}
	return nil
}

func (s State) addModule(m shownModule) {
	for _, r := range m.Resources {
		s.addObject(newObject(deposedAddress(r.Address, r.Deposed), r.Type, r.Values, r.Sensitive), r.Mode == "managed")
	}
	for _, child := range m.Children {
		s.addModule(child)
	}
}

// newObject returns an object of a plan or a shown state, whose marks have the shape of its values.
func newObject(address, kind string, values, marks any) object {
	o := object{address: address, kind: kind, secrets: secret.Collector{}}
	o.attributes, _ = values.(map[string]any)
	o.secrets.Marked(values, marks)
	o.secrets.Named(values)
	return o
}

func deposedAddress(address, deposed string) string {
	if deposed == "" {
		return address
	}
	return address + " (deposed " + deposed + ")"
}

// ReadShownSecrets returns the secrets in the output of `show -json`,
// which marks the attributes that providers declare sensitive.
func ReadShownSecrets(data []byte) (secret.Catalog, error) {
	var shown shownState
	if err := decodeJSON(data, &shown); err != nil {
		return secret.Catalog{}, err
	}
	s := newState()
	s.addModule(shown.Values.Root)
	return s.secrets.Catalog(), nil
}

// Resources returns the managed resources by address.
func (s State) Resources(f Filter) []Resource {
	f = f.With(s.secrets.Catalog())
	var all []Resource
	for _, address := range slices.SortedFunc(maps.Keys(s.objects), compareAddresses) {
		all = append(all, f.describeResource(s.objects[address]))
	}
	return all
}

// compareAddresses puts [2] before [10].
func compareAddresses(a, b string) int {
	i, j := strings.LastIndexByte(a, '['), strings.LastIndexByte(b, '[')
	if i > 0 && i == j && a[:i] == b[:j] && len(a) != len(b) && isCountIndex(a[i:]) && isCountIndex(b[j:]) {
		return len(a) - len(b)
	}
	return strings.Compare(a, b)
}

func isCountIndex(key string) bool { return strings.Trim(key, "[]0123456789") == "" }

// CompareStates returns the changes that lead from one state to the next.
func CompareStates(before, after State, f Filter) []Change {
	f = f.With(before.secrets.With(after.secrets).Catalog())
	addresses := slices.AppendSeq(slices.Collect(maps.Keys(before.objects)), maps.Keys(after.objects))
	slices.SortFunc(addresses, compareAddresses)
	var changes []Change
	for _, address := range slices.Compact(addresses) {
		old, existed := before.objects[address]
		current, exists := after.objects[address]
		c := Change{Result: Done}
		switch {
		case !existed:
			c.Action = "create"
		case !exists:
			c.Action, current = "destroy", old
		case reflect.DeepEqual(old.attributes, current.attributes):
			continue
		case !reflect.DeepEqual(old.attributes["id"], current.attributes["id"]):
			c.Action, c.Replaced = "replace", f.describeResource(old)
		default:
			c.Action = "update"
		}
		c.Resource = f.describeResource(current)
		changes = append(changes, c)
	}
	return changes
}

// MarkStateOnly renames the actions of [CompareStates] for a state that was imported or rolled
// back: the state gained or lost those objects, but none was created, changed or destroyed.
func MarkStateOnly(changes []Change) {
	for i, c := range changes {
		changes[i].Action = "import"
		if c.Action == "destroy" {
			changes[i].Action = "forget"
		}
	}
}
