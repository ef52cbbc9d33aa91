package policy

import (
	"maps"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/input"
)

// A Run holds the plan's provenance and the input size limits. Every policy sees the stack, and
// only decisions see the rest. It belongs to the run, so policy digests exclude it
// (docs/reference/decision.md#run-details).
type Run struct {
	From   input.Provenance // [Run.Of] fills in the repository ID of a manual run that has none
	Stack  Stack
	Bounds input.Bounds // zero for the contract's own
	Now    time.Time    // the value of time.now_ns in conftest-style Rego; zero for the system clock
}

// A Stack identifies a stack within its repository. The zero value means that the stack is not known.
type Stack struct {
	Key, Instance, Environment string
}

// subject returns the stack as policies see it. Metadata that was set by hand takes precedence.
func (r Run) subject() api.InputSubject {
	subject := r.From.Subject
	if r.Stack != (Stack{}) {
		subject.Metadata = map[string]string{"key": r.Stack.Key, "instance": r.Stack.Instance, "environment": r.Stack.Environment}
		maps.Copy(subject.Metadata, r.From.Subject.Metadata)
	}
	return subject
}

// Environment returns the stack's environment as policies see it, or "" if it is not known.
func (r Run) Environment() string { return r.subject().Metadata["environment"] }

// describeStack returns a copy of the plan that tells engines its stack.
func (r Run) describeStack(p *plan.Plan) *plan.Plan {
	subject := r.subject()
	if subject.Metadata == nil {
		return p
	}
	described := *p
	described.Flags.Stack = &subject
	return &described
}

// Of returns the provenance of p. A manual evaluation has no uploaded configuration whose ID could name the source, so
// the plan's digest, which is equally immutable, replaces that ID. No commit is invented.
func (r Run) Of(p *plan.Plan) input.Provenance {
	from := r.From
	from.Subject = r.subject()
	if from.Source.RepositoryID == "" && from.Kind == api.ManualRun {
		digits := strings.TrimPrefix(p.Digest, "sha256:")
		from.Source.RepositoryID = "cfg_" + digits[:min(32, len(digits))]
	}
	return from
}

// Validate returns the run's errors that do not depend on a plan.
func (r Run) Validate() error {
	return r.Of(&plan.Plan{Digest: strings.Repeat("0", 32)}).Validate()
}
