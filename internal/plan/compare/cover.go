package compare

import "github.com/assize-iac/assize/internal/plan"

// Uncovered returns what a plan changes beyond a reviewed one. Equal means that the review covers it.
func Uncovered(reviewed, current *plan.Plan) Result { return Replan(reviewed, current) }
