package policy

import (
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/input"
)

// A Run holds the plan's provenance and the input size limits. Only policies of the decision
// contract see it. It belongs to the run, so policy digests exclude it
// (docs/reference/decision.md#run-details).
type Run struct {
	From   input.Provenance // a manual run without a repository's id gets one
	Bounds input.Bounds     // zero for the contract's own
	Now    time.Time        // the value of time.now_ns in conftest-style Rego; zero for the system clock
}

// Of returns the provenance of p. A manual evaluation has no upload ID, so the plan's digest, which
// is equally immutable, replaces it. No commit is invented.
func (r Run) Of(p *plan.Plan) input.Provenance {
	from := r.From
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
