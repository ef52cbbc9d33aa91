package rollout

// A Step is the next thing to do for one stack of a rollout that is being applied.
type Step int

// The steps. The zero value changes nothing.
const (
	Skip          Step = iota
	ApplySaved         // apply the saved plan
	ReplanSaved        // plan again and compare with the saved plan
	ReplanPreview      // plan again and compare with the preview
	PlanDeferred       // make the first plan, and stop for confirmation
)

// A planKind classifies the plan that is available for a stack's apply.
type planKind int

const (
	noPlan       planKind = iota // it is applied, or has no usable plan
	emptyPlan                    // a plan without changes
	savedPlan                    // a plan that can be applied
	previewPlan                  // a plan against upstream outputs that were not applied yet
	deferredPlan                 // none is possible until its dependencies are applied
)

// stepFacts decide a stack's [Step], in a checkout and in a pull request alike.
type stepFacts struct {
	plan     planKind
	outdated bool // a dependency was applied after the plan was made
	replan   bool // apply.from_plan is false, and the plan predates the apply
}

// nextStep returns the step needed to apply the stack once its dependencies are done.
func (f stepFacts) nextStep() Step {
	switch {
	case f.plan == deferredPlan:
		return PlanDeferred
	case f.plan == previewPlan, f.plan == emptyPlan && f.outdated:
		return ReplanPreview
	case f.plan == savedPlan && (f.outdated || f.replan):
		return ReplanSaved
	case f.plan == savedPlan:
		return ApplySaved
	}
	return Skip
}
