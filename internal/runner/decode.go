package runner

import (
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
)

// decodePlan decodes the tool's JSON of a plan and adds the flags, which not every tool records.
func (s *Stack) decodePlan(raw []byte, flags plan.Flags) (*plan.Plan, error) {
	sensitive := s.UnitDetails.SensitiveUses()
	return s.decodeDocument(sensitive.Mark(raw), flags, sensitive)
}

// decodeMarkedPlan is [Stack.decodePlan] for JSON that already has a Terragrunt unit's sensitivity marks,
// such as the Raw field of a decoded plan. Adding the marks again could change the plan's digest.
func (s *Stack) decodeMarkedPlan(marked []byte, flags plan.Flags) (*plan.Plan, error) {
	return s.decodeDocument(marked, flags, s.UnitDetails.SensitiveUses())
}

func (s *Stack) decodeDocument(marked []byte, flags plan.Flags, sensitive unitmarks.Uses) (*plan.Plan, error) {
	p, err := plan.Decode(marked)
	if err != nil {
		return nil, err
	}
	s.Secrets.Learn(flags.Reads)
	p = s.Secrets.Complete(p)
	s.Secrets.NotePlan(p, sensitive)
	p.Flags = flags
	p.Flags.Specification = s.Specified()
	return p, nil
}
