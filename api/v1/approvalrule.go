package v1

// The outcomes of a [RuleDecision]. A rollout has only the first two.
const (
	RuleApproved    = "approved"
	RuleNeedsReview = "needs_review"
	RuleNotCovered  = "not_covered" // no rule concerns the author and the stacks, or the plans have no changes
	RuleUndecided   = "undecided"   // a plan is missing
)

// The holds of a [RuleDecision].
const (
	HoldChecksPending = "checks_pending" // checks that the forge requires have not finished
	HoldChecksFailed  = "checks_failed"
	HoldUnmergeable   = "unmergeable"  // the automatic merge could not follow the apply
	HoldApplyFailed   = "apply_failed" // an apply of the same edits has failed, so a person must start the next
)

// A RuleDecision says whether an approval rule approves the plans of a pull request.
type RuleDecision struct {
	Outcome   string `json:"outcome" doc:"approved or needs_review; a replay also has not_covered and undecided"`
	Rule      string `json:"rule,omitempty" doc:"id of the rule that approves, or that comes closest"`
	Commit    string `json:"commit,omitempty" doc:"of the default branch, from which the rule was read"`
	Stack     string `json:"stack,omitempty" doc:"key of the stack that the reason is about"`
	Reason    string `json:"reason,omitempty" doc:"the first thing that needs a person; a replay also explains its other outcomes"`
	AutoApply bool   `json:"auto_apply,omitempty" doc:"the rule starts the apply once nothing blocks it"`
	Unrelated bool   `json:"unrelated,omitempty" doc:"the rule is for every author and has nothing to do with this change, so the comment omits it"`

	Hold       string `json:"hold,omitempty" doc:"why the rule does not start the apply: checks_pending, checks_failed, unmergeable or apply_failed"`
	HoldReason string `json:"hold_reason,omitempty" doc:"the hold in words"`
}

// Describe returns a rollout's decision as one line of plain text.
func (d RuleDecision) Describe() string {
	switch {
	case d.Outcome == RuleApproved && d.Hold == HoldApplyFailed:
		return "Approved by the rule " + d.Rule + ", but " + d.HoldReason
	case d.Outcome == RuleApproved && d.Hold != "":
		return "Approved by the rule " + d.Rule + ", which waits: " + d.HoldReason
	case d.Outcome == RuleApproved:
		return "Approved by the rule " + d.Rule
	case d.Hold == HoldApplyFailed:
		return "The apply that the rule " + d.Rule + " started has failed, and the rule does not repeat it"
	}
	return "The rule " + d.Rule + " does not approve this: " + d.Reason
}

// ReplayApprovalRules evaluates proposed approval rules against the stored plans of a pull request's rollout.
type ReplayApprovalRules struct {
	Rollout  string `path:"rollout" json:"-" doc:"id of the rollout"`
	Settings string `json:"settings" max:"500000" doc:"the text of an assize.yaml with approval_rules"`
}

// Route returns the method and path.
func (ReplayApprovalRules) Route() string { return "POST /v1/rollouts/{rollout}/replay" }
