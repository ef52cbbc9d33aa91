package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
)

// supplementPlan returns the facts that a new plan needs to tell drift from a refresh, and if it
// is compared, those for that too. A fact that cannot be read is left out, which is the safe side.
func (s *Stack) supplementPlan(ctx context.Context, p *plan.Plan, compared bool) (facts plan.Supplement) {
	if supplement.DriftNeedsSchemas(p) || compared && supplement.ComparisonNeedsSchemas(p) {
		if schemas, err := s.Session().SchemasInUse(ctx); err == nil {
			facts.ReadOnly, _ = supplement.ReadOnly(p, schemas)
		}
	}
	if compared {
		if sources, err := s.Work.Sources(); err == nil {
			facts.Blocks = supplement.TraceBlocks(p, sources)
		}
	}
	return facts
}
