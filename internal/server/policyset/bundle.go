// Package policyset builds and evaluates the policy sets that a server stores
// (docs/guides/policy-sets.md). Policy code runs only in the engines that it is given.
package policyset

import (
	"encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
)

const bundleFormat = "assize.policy.set/v1"

// A bundle is the stored form of a published version: its policies without fixtures.
type bundle struct {
	Format     string   `json:"format"`
	Policies   []member `json:"policies"`
	Exceptions []file   `json:"exceptions,omitempty"`
}

type file struct {
	Name string `json:"name"`
	Data []byte `json:"data"`
}

// A member is one policy of a stored bundle. It repeats the fields of [policy.Source], because that type is not a
// stable storage format.
type member struct {
	Path          string       `json:"path"`
	Language      api.Language `json:"language"`
	Files         []file       `json:"files"`
	Data          []file       `json:"data,omitempty"`
	Namespaces    []string     `json:"namespaces,omitempty"`
	AllNamespaces bool         `json:"all_namespaces,omitempty"`
	InputShape    string       `json:"input_shape,omitempty"`
	Contract      string       `json:"contract,omitempty"`
	BuiltinErrors string       `json:"builtin_errors,omitempty"`
	Decision      bool         `json:"decision,omitempty"`
}

func newMember(s policy.Source, decision bool) member {
	return member{s.Path, s.Language, convertFiles[file](s.Files), convertFiles[file](s.Rego.Data), s.Rego.Namespaces,
		s.Rego.AllNamespaces, s.Rego.InputShape, s.Rego.Contract, s.Rego.BuiltinErrors, decision}
}

func (m member) policySource() policy.Source {
	return policy.Source{Path: m.Path, Language: m.Language, Stored: true, Files: convertFiles[policy.File](m.Files), Rego: policy.RegoOptions{
		Data: convertFiles[policy.File](m.Data), Namespaces: m.Namespaces, AllNamespaces: m.AllNamespaces, InputShape: m.InputShape,
		Contract: m.Contract, RunOptions: policy.RunOptions{BuiltinErrors: m.BuiltinErrors}}}
}

func convertFiles[To, From file | policy.File](from []From) (to []To) {
	for _, f := range from {
		to = append(to, To(f))
	}
	return to
}

func readBundle(content []byte) (b bundle, ok bool) {
	err := json.Unmarshal(content, &b)
	return b, err == nil && b.Format == bundleFormat
}
