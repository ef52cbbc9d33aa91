package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// supplementPlan returns the facts that tell real drift from a harmless refresh in a new
// plan. If compared is true, it adds the facts for comparing the plan with another plan. A
// fact that cannot be read is left out, which can only make more differences count.
func (s *Stack) supplementPlan(ctx context.Context, p *plan.Plan, compared bool) plan.Supplement {
	facts := p.Supplement
	hasDrift := supplement.DriftNeedsFacts(p)
	if hasDrift || compared && supplement.ComparisonNeedsSchemas(p) {
		if schemas, err := s.Session().SchemasOf(ctx, supplement.ListTypes(p)); err == nil {
			facts.ReadOnly, _ = supplement.ReadOnly(p, schemas)
		}
	}
	if !hasDrift && !compared {
		return facts
	}

	sources, err := s.Work.Sources()
	if err != nil {
		return facts
	}
	if hasDrift {
		facts.Ignored = supplement.Ignored(p, tfconfig.Loaded(sources, s.Work.Tool().Name))
	}
	if compared {
		facts.Blocks = supplement.TraceBlocks(p, sources)
	}
	return facts
}
