// Package checkspec defines a check and its result as they pass between a checkout, the
// server and a runner (docs/guides/checks.md). It runs nothing and reads no files.
package checkspec

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Definition says how a check runs.
type Definition struct {
	Command    string        `json:"command"`
	Format     check.Format  `json:"format"`
	BeforePlan bool          `json:"before_plan,omitempty"`
	Timeout    time.Duration `json:"timeout"`
	Secrets    []string      `json:"secrets,omitempty"` // names of environment variables
	// Globs are patterns of further files that belong to the check; see [Definition.Owner].
	Globs          []string       `json:"globs,omitempty"`
	Scans          []string       `json:"scans,omitzero"` // see [Definition.IsScanned]; empty differs from nil
	BlockUnchanged bool           `json:"block_unchanged,omitempty"`
	MinSeverity    check.Severity `json:"min_severity,omitempty"`
}

// A Spec is a check's definition with the check's own files, whose paths are relative to the repository's root.
type Spec struct {
	Name string `json:"name"`
	Definition
	Files []policy.File `json:"files,omitempty"`
}

// The file names under which a [policy.Source] holds a check's definition and files.
const (
	definitionFile = "check.json"
	filesPrefix    = "files/"
)

// Source returns the check as a policy, whose digest covers the definition and the files.
func (s Spec) Source(enforcement api.Enforcement) policy.Source {
	definition, _ := json.Marshal(s.Definition) // cannot fail: a Definition holds only plain values
	src := policy.Source{Path: s.Name, Language: api.Checks, Enforcement: enforcement, Files: []policy.File{{Name: definitionFile, Data: definition}}}
	for _, f := range s.Files {
		src.Files = append(src.Files, policy.File{Name: filesPrefix + f.Name, Data: f.Data})
	}
	return src
}

// FromSource reverses [Spec.Source].
func FromSource(src policy.Source) (Spec, error) {
	s := Spec{Name: src.Path}
	if src.Language != api.Checks || len(src.Files) == 0 || json.Unmarshal(src.Files[0].Data, &s.Definition) != nil {
		return s, problem.New(api.Invalid, "cannot read the definition of check %s", src.Path).WithHint("publish the policy set again")
	}
	for _, f := range src.Files[1:] {
		s.Files = append(s.Files, policy.File{Name: strings.TrimPrefix(f.Name, filesPrefix), Data: f.Data})
	}
	return s, nil
}
