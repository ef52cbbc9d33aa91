// Package policy runs policies through their engines and builds verdicts: it turns
// failures into errored verdicts, masks secrets and combines outcomes. It does not
// depend on any engine or read files.
package policy

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// A File is one file of a policy, by its name relative to the policy.
type File struct {
	Name string
	Data []byte
}

// A Source is one policy as it was read: everything its verdict depends on except the plan. It is
// plain data, so that it can be handed to another process.
type Source struct {
	Path        string // as the user named it
	Language    api.Language
	Files       []File // at least one, sorted by name
	Enforcement api.Enforcement
	Rego        RegoOptions
	Bundle      *Bundle // nil for a policy of plain files
	Stored      bool    // a server has built it earlier, so it must still load
	Run         Run
	Mocks       []File // other files that Rego tests may parse; they affect no verdict
}

// RegoOptions mirror the options of conftest test.
type RegoOptions struct {
	Namespaces    []string // packages to evaluate; empty means main
	AllNamespaces bool
	Data          []File // documents below data
	InputShape    string // "" to detect it; root, or the key that holds the plan: plan, tfplan, terraform
	Contract      string // decision contract, such as assize; "" uses the policy's declaration

	RunOptions
}

// RunOptions are the Rego options that a bundle does not store.
type RunOptions struct {
	Facts         []File // documents merged into the input, beside the plan
	BuiltinErrors string // "" to block, or BuiltinErrorsWarn
	Combine       bool   // the input is a list of plans
}

// BuiltinErrorsWarn reports a failing built-in as a warning and treats it as undefined.
const BuiltinErrorsWarn = "warn"

func (o RunOptions) isZero() bool { return len(o.Facts) == 0 && o.BuiltinErrors == "" && !o.Combine }

// wrapperKey returns the configured key of the input that holds the plan, or "". The shape "root" only turns off
// detection of that key, so it gives "" and the same policy digest as the default.
func (o RegoOptions) wrapperKey() string {
	if o.InputShape == "root" {
		return ""
	}
	return o.InputShape
}

// IsZero reports whether no Rego option is set.
func (o RegoOptions) IsZero() bool {
	return len(o.Data) == 0 && len(o.Namespaces) == 0 && !o.AllNamespaces && o.wrapperKey() == "" && o.Contract == "" && o.isZero()
}

// Digest identifies the policy: the digest of the file's bytes for one file
// without options (as `sha256sum` prints it), else of the list of everything. A
// bundle has the digest of the files it was built from (docs/reference/bundle.md#digests).
func (s Source) Digest() string {
	h := sha256.New()
	if len(s.Files) == 1 && s.Rego.IsZero() {
		h.Write(s.Files[0].Data)
		return "sha256:" + hex.EncodeToString(h.Sum(nil))
	}
	// Lengths precede contents, so that no two lists write the same bytes.
	fmt.Fprintf(h, "assize.policy/v1\n%q %t %q\n", s.Rego.Namespaces, s.Rego.AllNamespaces, s.Rego.wrapperKey())
	if s.Rego.Contract != "" {
		fmt.Fprintf(h, "contract %q\n", s.Rego.Contract)
	}
	groups := [][]File{s.Files, s.Rego.Data}
	if !s.Rego.RunOptions.isZero() {
		fmt.Fprintf(h, "run %q %t\n", s.Rego.BuiltinErrors, s.Rego.Combine)
		groups = append(groups, s.Rego.Facts)
	}
	for _, group := range groups {
		fmt.Fprintf(h, "%d\n", len(group))
		for _, f := range group {
			fmt.Fprintf(h, "%q %d\n", f.Name, len(f.Data))
			h.Write(f.Data)
		}
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil))
}

// An Engine evaluates policies of one language against plans.
type Engine interface {
	// Language returns the engine's policy language.
	Language() api.Language
	// Evaluator returns the engine's name and version, on which verdicts depend.
	Evaluator() string
	// Check compiles a policy and returns nil if it can be evaluated.
	Check(Source) error
	// Evaluate fills in the findings, counts and notes of a verdict; an error means the plan could not
	// be evaluated. The outcome and the policy and plan identifiers are filled in by [Evaluate], which
	// removes secrets too.
	Evaluate(Source, *plan.Plan) (api.Verdict, error)
}
