// Package input builds and validates the sanitised, size-limited input of decision
// policies (docs/reference/policy-input.md). An input that exceeds a limit is an error, never
// truncated.
package input

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// An Input is a policy input that has been validated, with its canonical text. Only [Build] and
// [Read] make one.
type Input struct {
	Contract Contract
	Document api.PolicyInput
	Text     []byte   // canonical: RFC 8785 with exact numbers (docs/reference/policy-input.md#canonical-form)
	Digest   string   // "sha256:..." of Text
	Notes    []string // what a policy cannot see although the plan shows it; set by Build
}

// A Provenance holds run details that a plan does not contain. The caller asserts them.
type Provenance struct {
	Kind    api.RunKind
	Source  api.InputSource
	Subject api.InputSubject
	Secrets Canaries // values that must not be in the input
}

// Validate returns any error that [Build] would report for this provenance with every plan.
func (from Provenance) Validate() error {
	if err := checkSource(from.Kind, from.Source); err != nil {
		return err
	}
	subject := from.Subject
	if subject.Metadata == nil {
		subject.Metadata = map[string]string{}
	}
	if err := Assize().checkSubject(&subject); err != nil {
		return err
	}
	for _, c := range from.Secrets {
		if err := c.validate(); err != nil {
			return err
		}
	}
	return nil
}

// Build creates the policy input for a plan. Errors name every bound that is exceeded (too_large) or
// the first rule that does not hold; none quotes a value.
func Build(c Contract, p *plan.Plan, from Provenance, b Bounds) (*Input, error) {
	limits, err := b.withDefaults()
	if err != nil {
		return nil, err
	}
	// Reject an oversized plan before projecting it.
	if err := (Bounds{Changes: len(p.Changes)}).checkWithin(limits); err != nil {
		return nil, err
	}
	if err := c.checkExpressible(p); err != nil {
		return nil, err
	}
	d, removed := projectInput(c, p, from, nil)
	// Apply the same checks as for parsed input, so that every Input is validated.
	if err := c.checkDocument(&d); err != nil {
		return nil, err
	}
	tree, err := treeOf(&d)
	if err != nil {
		return nil, err
	}
	text, err := canonicalJSON(tree)
	if err != nil {
		return nil, err
	}
	if err := measureDocument(tree, len(text)).checkWithin(limits); err != nil {
		return nil, err
	}
	// Check the final bytes last, so that no later step can add a secret.
	if err := from.Secrets.Refuse("the policy input", text); err != nil {
		return nil, err
	}
	return &Input{Contract: c, Document: d, Text: text, Digest: canonicalDigest(text), Notes: c.omissionNotes(p, removed)}, nil
}

const hint = "docs/reference/policy-input.md lists the fields; `assize policy input PLAN.json` prints a document that has them all"
