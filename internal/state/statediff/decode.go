package statediff

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
)

// An object holds the leaf values of an instance or output by path.
type object map[string]any

// A sensitive value is one leaf, so that its keys and length stay hidden too.
type sensitive struct {
	Value any
	name  string // the attribute that holds the value
}

// A step's value is an attribute name, or an index as {"value": ..., "type": ...}.
type step struct{ Value any }

type document struct {
	Version   int
	Outputs   map[string]output
	Resources []resource
}

type output struct {
	Value     any
	Sensitive bool
}

type resource struct {
	Module, Mode, Type, Name string
	Instances                []instance
}

type instance struct {
	Key             any `json:"index_key"`
	Deposed, Status string
	Attributes      any
	Flat            any      `json:"attributes_flat"`
	Sensitive       [][]step `json:"sensitive_attributes"`
}

// pathMax bounds the memory that paths take in a deeply nested state.
const pathMax = 500

var identifier = lazy.Regexp(`^[\pL_][\pL\pN_-]*$`)

func unmarshalExact(data []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode(into)
}

func decodeDocument(data []byte) (doc document, err error) {
	if unmarshalExact(data, &doc) != nil || doc.Version != 4 {
		return doc, errFormat()
	}
	return doc, nil
}

func errFormat() error {
	return problem.New(api.Invalid, "cannot compare state that is not in format version 4").WithHint("download both versions")
}

// decodeObjects returns a state's objects by address, and adds its secrets to found.
func decodeObjects(data []byte, found secret.Collector) (map[string]object, error) {
	doc, err := decodeDocument(data)
	if err != nil {
		return nil, err
	}
	all := map[string]object{}
	for name, o := range doc.Outputs {
		if o.Sensitive {
			o.Value = markSensitive(name, o.Value, nil, found)
		}
		all["output."+name] = object{}
		all["output."+name].addLeaves("value", o.Value, found)
	}
	for _, r := range doc.Resources {
		for _, i := range r.Instances {
			all[r.instanceAddress(i)] = r.flattenInstance(i, found)
		}
	}
	return all, nil
}

func (r resource) instanceAddress(i instance) string {
	address := Address(state.Resource{Module: r.Module, Mode: r.Mode, Type: r.Type, Name: r.Name})
	if i.Key != nil {
		address += "[" + encodeValue(i.Key) + "]"
	}
	if i.Deposed != "" {
		address += " (deposed " + i.Deposed + ")"
	}
	return address
}

// flattenInstance returns the leaves of an instance, and wraps its marked attributes in place.
func (r resource) flattenInstance(i instance, found secret.Collector) object {
	if r.Type == "random_password" {
		i.Sensitive = append(i.Sensitive, []step{{"result"}}, []step{{"bcrypt_hash"}})
	}
	if i.Attributes == nil {
		i.Attributes = i.Flat
	}
	marked := found
	// The provider marks even a plain SSM parameter as sensitive, but copies of its value need no masking.
	if _, isPlain := secret.PlainParameter(r.Type, i.Attributes); isPlain {
		marked = secret.Collector{}
	}
	for _, path := range i.Sensitive {
		i.Attributes = markSensitive("", i.Attributes, path, marked)
	}
	o := object{}
	o.addLeaves("", i.Attributes, found)
	if i.Status != "" {
		o["(status)"] = i.Status
	}
	return o
}

// markSensitive wraps the value at path in v as sensitive. If the path cannot be followed, as into a set, it wraps the
// whole value that it has reached. name is the attribute name of v.
func markSensitive(name string, v any, path []step, found secret.Collector) any {
	v = unwrapDynamic(v)
	if _, done := v.(sensitive); done || v == nil {
		return v
	}
	if len(path) > 0 {
		key := unwrapDynamic(path[0].Value)
		switch v := v.(type) {
		case map[string]any:
			if field, ok := key.(string); ok {
				v[field] = markSensitive(field, v[field], path[1:], found)
				return v
			}
		case []any:
			if i, err := strconv.Atoi(encodeValue(key)); err == nil && i >= 0 && i < len(v) {
				v[i] = markSensitive(name, v[i], path[1:], found)
				return v
			}
		}
	}
	found.MarkedAs(name, v, true)
	return sensitive{Value: v, name: name}
}

// unwrapDynamic unwraps {"value": ..., "type": ...}, the encoding of a dynamically typed value.
func unwrapDynamic(v any) any {
	if m, ok := v.(map[string]any); ok && len(m) == 2 && m["value"] != nil {
		if _, compound := m["type"].([]any); compound || m["type"] == "string" || m["type"] == "number" || m["type"] == "bool" {
			return m["value"]
		}
	}
	return v
}

func (o object) addLeaves(path string, v any, found secret.Collector) {
	if len(path) > pathMax {
		v = markSensitive("", v, nil, found)
	}
	switch v := unwrapDynamic(v).(type) {
	case map[string]any:
		for key, e := range v {
			if _, text := unwrapDynamic(e).(string); text && redact.StateAttribute.IsSecret(key) {
				e = markSensitive(key, e, nil, found)
			}
			if identifier().MatchString(key) {
				o.addLeaves(strings.TrimPrefix(path+"."+key, "."), e, found)
			} else {
				o.addLeaves(path+"["+encodeValue(key)+"]", e, found)
			}
		}
	case []any:
		for i, e := range v {
			o.addLeaves(path+"["+strconv.Itoa(i)+"]", e, found)
		}
	default:
		o[path] = v
	}
}

// Address returns a resource's address without an instance key.
func Address(r state.Resource) string {
	address := r.Type + "." + r.Name
	if r.Mode == "data" {
		address = "data." + address
	}
	return strings.TrimPrefix(r.Module+"."+address, ".")
}
