package run

import (
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// StackInputs are what the server has found out about a repository's stack, and the stack's runner cannot find out
// from its own commit. A rollout's stack, the [Membership] of its run and the runner's manifest all embed them, so a
// new field reaches the runner without further code. An older runner ignores that field; see attempt.Revision.
type StackInputs struct {
	// Moved are the entries of the moved settings that name the stack.
	Moved     []statemove.Entry   `json:"moved,omitempty"`
	Locations statemove.Locations `json:"locations,omitzero"`
	// SensitiveReads names the outputs that the stack's present and former dependencies declare sensitive,
	// PublicReads those that they declare with sensitive = false, and PassedReads those that pass on a secret.
	SensitiveReads []string `json:"sensitive_reads,omitempty"`
	PublicReads    []string `json:"public_reads,omitempty"`
	PassedReads    []string `json:"passed_reads,omitempty"`
	// PresumedReads names those among PassedReads that may hold a sensitive output verbatim.
	PresumedReads []string `json:"presumed_reads,omitempty"`
	// FormerInputs names the inputs of a Terragrunt unit that received a sensitive output in earlier commits.
	FormerInputs []string `json:"former_inputs,omitempty"`
}

// DeclareOutputs returns how the stack's dependencies declare their outputs.
func (i StackInputs) DeclareOutputs() secret.Declarations {
	return secret.Declarations{Sensitive: i.SensitiveReads, Public: i.PublicReads, Passed: i.PassedReads, Presumed: i.PresumedReads}
}

// SetDeclarations is the inverse of [StackInputs.DeclareOutputs].
func (i *StackInputs) SetDeclarations(declared secret.Declarations) {
	declared = declared.Limit(secret.DeclarationsMax)
	i.SensitiveReads = declared.Sensitive
	i.PassedReads = declared.Passed
	i.PresumedReads = declared.Presumed
	i.PublicReads = declared.Public
}
