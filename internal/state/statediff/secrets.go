package statediff

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/redact"
)

// Secrets holds what masking needs of a state.
type Secrets struct {
	Marked   secret.Collector
	Readings []secret.Reading // the results of the data sources that may be secret
	Outputs  []secret.Reading // the state's own outputs
	Names    []string         // the resources' types and names, which stay readable

	Provenance secret.Provenance

	isSecretName map[string]bool
}

// A rawResource is a resource whose instances are not decoded yet.
type rawResource struct {
	Module    string           `json:"module"`
	Mode      string           `json:"mode"`
	Type      string           `json:"type"`
	Name      string           `json:"name"`
	Instances []jsontext.Value `json:"instances"`
}

func (r rawResource) header() resource {
	return resource{Module: r.Module, Mode: r.Mode, Type: r.Type, Name: r.Name}
}

// ReadSecrets is much faster than [Read], because it skips the instances that can have no secret. Empty data is a state
// without contents.
func ReadSecrets(data []byte) (Secrets, error) {
	found := Secrets{Marked: secret.Collector{}, isSecretName: map[string]bool{}}
	found.Provenance = secret.Provenance{Reads: map[string][]string{}, Outputs: map[string][]string{}}
	if len(data) == 0 {
		return found, nil
	}
	var doc struct {
		Version   int            `json:"version"`
		Outputs   jsontext.Value `json:"outputs"`
		Resources []rawResource  `json:"resources"`
	}
	err := json.Unmarshal(data, &doc, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if err != nil || doc.Version != 4 {
		return found, errFormat()
	}
	var outputs map[string]output
	if len(doc.Outputs) > 0 && unmarshalExact(doc.Outputs, &outputs) != nil {
		return found, errFormat()
	}

	for name, o := range outputs {
		found.Marked.MarkedAs(name, o.Value, o.Sensitive)
		found.Outputs = append(found.Outputs, secret.Reading{Name: name, Value: o.Value, Output: true, Sensitive: o.Sensitive})
	}
	for _, r := range doc.Resources {
		found.Names = append(found.Names, r.Type+"."+r.Name)
		owner := r.header()
		if r.Mode != "data" {
			found.Provenance.Blocks = append(found.Provenance.Blocks, owner.blockAddress())
		}
		for _, raw := range r.Instances {
			if err := cmp.Or(found.addInstance(owner, raw), found.addReads(owner, raw)); err != nil {
				return found, err
			}
		}
	}
	return found, nil
}

// hasSecretName reports whether the JSON of an instance has a text under a name that older tools leave unmarked.
// Decoding every instance of a large state would be slow.
func (s *Secrets) hasSecretName(raw []byte) bool {
	for {
		end := bytes.Index(raw, []byte(`":`))
		if end < 0 {
			return false
		}
		name := raw[bytes.LastIndexByte(raw[:end], '"')+1 : end]
		isSecret, known := s.isSecretName[string(name)]
		if !known {
			isSecret = redact.StateAttribute.IsSecret(string(name))
			s.isSecretName[string(name)] = isSecret
		}
		if isSecret {
			return true
		}
		raw = raw[end+1:]
	}
}

func (s *Secrets) addInstance(r resource, raw []byte) error {
	isRead := r.Mode == "data" && r.Type == "terraform_remote_state"
	isMarked := bytes.Contains(raw, []byte(`"get_attr"`)) || r.Type == "random_password"
	if !isRead && !isMarked && !s.hasSecretName(raw) {
		return nil
	}
	var i instance
	if unmarshalExact(raw, &i) != nil {
		return errFormat()
	}

	attributes, _ := i.Attributes.(map[string]any)
	if isRead {
		outputs, _ := unwrapDynamic(attributes["outputs"]).(map[string]any)
		for name, value := range outputs {
			s.Readings = append(s.Readings, secret.Reading{Name: name, Value: value, Output: true})
		}
		block := r.blockAddress()
		s.Provenance.Outputs[block] = slices.AppendSeq(s.Provenance.Outputs[block], maps.Keys(outputs))
		return nil
	}
	_, isPlain := secret.PlainParameter(r.Type, i.Attributes)
	for _, value := range r.flattenInstance(i, s.Marked) {
		if marked, isMarked := value.(sensitive); isMarked && r.Mode == "data" && !isPlain {
			s.Readings = append(s.Readings, secret.Reading{Name: marked.name, Value: marked.Value, Sensitive: true})
		}
	}
	return nil
}

// addReads notes the terraform_remote_state blocks that an instance depends on.
func (s *Secrets) addReads(r resource, raw []byte) error {
	const readPrefix = "data.terraform_remote_state."
	if r.Mode == "data" || !bytes.Contains(raw, []byte(readPrefix)) {
		return nil
	}
	var i struct {
		Dependencies []string `json:"dependencies"`
	}
	if json.Unmarshal(raw, &i, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) != nil {
		return errFormat()
	}
	block := r.blockAddress()
	for _, dependency := range i.Dependencies {
		if strings.Contains("."+dependency, "."+readPrefix) && !slices.Contains(s.Provenance.Reads[block], dependency) {
			s.Provenance.Reads[block] = append(s.Provenance.Reads[block], dependency)
		}
	}
	return nil
}

// blockAddress returns the resource's address without instance keys, as the state's lists of dependencies have it.
func (r resource) blockAddress() string {
	address := r.Type + "." + r.Name
	if r.Mode == "data" {
		address = "data." + address
	}
	if r.Module == "" {
		return address
	}
	return planjson.WithoutKeys(r.Module) + "." + address
}
