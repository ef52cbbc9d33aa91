package rollout

// A Step is the next thing to do for one stack of a rollout that is being applied.
type Step int

// The steps. The zero value changes nothing.
const (
	Skip          Step = iota
	ApplySaved         // apply the saved plan
	ReplanSaved        // plan again and compare with the saved plan
	ReplanPreview      // plan again and compare with the preview
	PlanDeferred       // make a deferred stack's first plan, and stop for the user's confirmation
)

// A PlanKind classifies the plan that is available for a stack's apply.
type PlanKind int

// The kinds of plan.
const (
	AbsentPlan   PlanKind = iota // the stack is applied, or has no usable plan
	EmptyPlan                    // a plan without changes
	SavedPlan                    // a plan that can be applied
	PreviewPlan                  // a plan against upstream outputs that were not applied yet
	DeferredPlan                 // no plan is possible until the stack's dependencies are applied
)

// StepFacts decide a stack's [Step], in a checkout and in a pull request alike.
type StepFacts struct {
	Plan     PlanKind
	Outdated bool // a dependency was applied after the plan was made
	Replan   bool // apply.from_plan is false, and the plan predates the apply
}

// NextStep returns the step needed to apply the stack once its dependencies are done.
func (f StepFacts) NextStep() Step {
	switch {
	case f.Plan == DeferredPlan:
		return PlanDeferred
	case f.Plan == PreviewPlan, f.Plan == EmptyPlan && f.Outdated:
		return ReplanPreview
	case f.Plan == SavedPlan && (f.Outdated || f.Replan):
		return ReplanSaved
	case f.Plan == SavedPlan:
		return ApplySaved
	}
	return Skip
}
