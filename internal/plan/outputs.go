package plan

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan/mark"
)

// OutputsAfter returns the root outputs after the apply, by name, including unchanged ones even if
// the plan is targeted. Null outputs are omitted, as in the tools' states.
func (p *Plan) OutputsAfter() map[string]Output {
	after := map[string]Output{}
	for _, o := range slices.Concat(p.Outputs, p.untouched) {
		if o.Action != Delete && (o.After != nil || o.AfterUnknown == true) {
			o.PassesSecret = (o.Public || !mark.Any(o.AfterSensitive)) && p.HasSecret(o.After)
			after[o.Name] = o
		}
	}
	return after
}
