// Package approvalrule decides whether a rule of the default branch approves a change in place of a person
// (docs/reference/approval-rules.md). [ReadCode] and [Describe] reduce files and plans to facts, and [Decide] decides. It does no I/O.
package approvalrule

import (
	"cmp"
	"fmt"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/settings"
)

// A Change holds the facts about a pull request. A missing fact approves nothing.
type Change struct {
	Author         string
	AuthorIsWriter bool
	Pushers        Pushers
	// Hypothetical means that there is no pull request yet, so the change is assumed to come from an author that each
	// rule accepts.
	Hypothetical bool
	// WithoutBase means that no plan of the base branch can be made, so the causes count as far as they are known.
	WithoutBase bool

	Fork             bool
	OtherBase        string   // the pull request's base branch, if no stack is applied from it
	Objectors        []string // the reviewers who request changes
	WithholdsSecrets bool     // the server withholds secrets until a person approves
	Removed          []string // the keys of the stacks that the change deletes or renames
	AppliedBefore    bool     // earlier plans of the pull request were applied, so the present plans may be empty

	Code   Code
	Stacks []Stack
}

// Pushers says who has pushed to the branch of a pull request, according to the forge. Its JSON is stored.
type Pushers struct {
	Logins   []string `json:"logins,omitempty"`
	Complete bool     `json:"complete,omitempty"` // the pushes lead from the branch's creation to its head, without a gap
	Lagging  bool     `json:"lagging,omitempty"`  // the forge has not recorded the last push yet
}

// A Stack holds the facts about one stack that a change affects.
type Stack struct {
	Key, Environment string
	Edited           bool // the change edits the stack's own inputs, and not only a stack that it depends on
	HidesValues      bool // the setting plan_output is "summary", so messages must not show the plan's values

	Obstacle Obstacle
	Outline  *Outline // nil until the stack is planned

	Base          BasePlan
	BaseUnapplied bool // the plan may also apply commits that others have merged or pushed to the base branch

	ReadsChangedOutputs bool
	UnplannedDependent  string // the key of a stack outside the change that depends on this stack's changing outputs
}

// An Obstacle is a fact about a stack that rules out every approval by rule. It completes a sentence that begins with the stack's key.
type Obstacle string

// The reasons why no rule can approve a stack. Only [Pending] can go away by itself; the others need a person's action
// or a push.
const (
	Failed    Obstacle = "has failed"
	Denied    Obstacle = "is denied by a policy or a check, or needs an override"
	Deferred  Obstacle = "can be planned only after its dependencies are applied"
	Linked    Obstacle = "is a linked stack"
	Operation Obstacle = "has an operation or a skip that a user has requested"
	Requested Obstacle = "has changes, and is planned only on request"
	Relocated Obstacle = "is new, is renamed or gets another state"
	Undoes    Obstacle = "would undo what another pull request has applied"
	Pending   Obstacle = "has unapplied changes on the base branch"
	Held      Obstacle = "reads changed outputs, and is held for a release that hides their effect"
	Exceeds   Obstacle = "has changes that no rule had approved before the merge"
)

// A Decision is the result of [Decide].
type Decision struct {
	Outcome string                // whether a rule approves the change; one of the outcomes of [v1.RuleDecision]
	Rule    settings.ApprovalRule // the rule that approves, or that comes closest
	Stack   string                // the key of the stack that Reason is about, or ""
	Reason  string                // the first reason why a person must approve the change, or what an approval without the base's plan assumes
	// Unrelated means that the rule is for every author, and has nothing to do with this change.
	Unrelated bool

	Waits bool // a rule may still approve later, and no event will announce that

	AwaitsBase []string // the keys of the stacks whose plans of the base branch are all that a rule still needs
}

// Approves reports whether a rule stands in for the required approvals.
func (d Decision) Approves() bool { return d.Outcome == v1.RuleApproved }

// Document returns the public form of the decision. commit is the commit from which the rules were read.
func (d Decision) Document(commit string) v1.RuleDecision {
	return v1.RuleDecision{Outcome: d.Outcome, Rule: d.Rule.ID, Commit: commit, Stack: d.Stack, Reason: d.Reason, Unrelated: d.Unrelated}
}

// Concerns reports whether an approval rule matches both the author of a change and at least one of the change's
// stacks.
func Concerns(rule settings.ApprovalRule, c Change) bool {
	hasAuthor := c.Hypothetical || namesAuthor(rule, c.Author) || (AllowsAnyAuthor(rule) && c.AuthorIsWriter)
	return hasAuthor && slices.ContainsFunc(c.Stacks, func(s Stack) bool { return SelectsStack(rule, s.Key, s.Environment) })
}

// Decide returns whether one rule allows the whole change. Of several rules that do, it takes the first that
// starts the apply. If none does, it gives the reason of the rule that fits the change best.
func Decide(rules []settings.ApprovalRule, c Change) Decision {
	c = withoutDeferred(c)
	best := explainUncovered(rules, c)
	bestRank, waits := -1, false
	for _, rule := range rules {
		if !Concerns(rule, c) {
			continue
		}
		d := decideRule(rule, c)
		d.Rule = rule
		waits = waits || d.Waits
		if rank := rankDecision(d, c); rank > bestRank {
			best, bestRank = d, rank
		}
	}
	if _, isRelated := measureFit(best.Rule, c); best.Rule.ID != "" && !best.Approves() && best.Outcome != v1.RuleUndecided {
		best.Unrelated = !isRelated
	}
	best.Waits = waits
	return best
}

func (s Stack) listChanges() []ResourceChange {
	if s.Outline == nil {
		return nil
	}
	return s.Outline.Changes
}

func needsReview(format string, args ...any) Decision {
	return Decision{Outcome: v1.RuleNeedsReview, Reason: fmt.Sprintf(format, args...)}
}

func (s Stack) refuseFor(o Obstacle) Decision {
	return Decision{Outcome: v1.RuleNeedsReview, Stack: s.Key, Reason: s.Key + " " + string(o), Waits: o == Pending}
}

func (s Stack) needsReview(reason string) Decision {
	return Decision{Outcome: v1.RuleNeedsReview, Stack: s.Key, Reason: "in " + s.Key + ", " + reason}
}

func decideRule(rule settings.ApprovalRule, c Change) Decision {
	if d, refused := checkPullRequest(rule, c); refused {
		return d
	}
	count, outputs := 0, 0
	for _, s := range c.Stacks {
		if d, refused := checkPlan(rule, s, s.listEditedOutputs(c.AppliedBefore)); refused {
			return d
		}
		count += len(s.listChanges())
		outputs += len(s.listEditedOutputs(c.AppliedBefore))
	}
	if count > rule.MaxChanges {
		return needsReview("the plans change more than %d resources (max_changes)", rule.MaxChanges)
	}
	if i := slices.IndexFunc(c.Stacks, func(s Stack) bool { return s.Outline == nil }); i >= 0 {
		return Decision{Outcome: v1.RuleUndecided, Stack: c.Stacks[i].Key, Reason: "the plan of " + c.Stacks[i].Key + " is unfinished, or no longer stored"}
	}
	if d, refused := checkCode(rule, c); refused {
		return d
	}
	if d, refused := checkUnchanged(rule, c); refused && count+outputs == 0 && !c.AppliedBefore {
		return d
	}
	if needsPushers(rule, c) && !c.Pushers.Complete {
		d := needsReview("the forge does not say who has pushed every commit of the branch")
		d.Waits = c.Pushers.Lagging
		return d
	}
	if d, refused := checkCauses(rule, c); refused {
		return d
	}
	return approve(c)
}

// approve returns the approval of a change that has passed all other checks, unless an updated module is uncompared.
func approve(c Change) Decision {
	for _, s := range c.Stacks {
		switch block := s.Outline.Modules.Uncompared; {
		case block == "" || !s.Edited:
		case c.WithoutBase:
			return Decision{Outcome: v1.RuleApproved, Reason: "provided that both versions of " + block + " have the same hidden code"}
		default:
			return s.needsReview("the two versions of " + block + " were not compared")
		}
	}
	return Decision{Outcome: v1.RuleApproved}
}

// checkUnchanged refuses a change whose plans are empty, unless the rule accepts that for each of its edits.
func checkUnchanged(rule settings.ApprovalRule, c Change) (_ Decision, refused bool) {
	if !rule.Accepts(settings.NoChanges) {
		return Decision{Outcome: v1.RuleNotCovered, Reason: "the plans have no changes, and the rule does not accept no_changes"}, true
	}
	for _, e := range c.Code.Edits {
		if !allowsUnseen(rule, e) {
			return needsReview("the pull request edits %s, and no plan shows what that does", e), true
		}
	}
	return Decision{}, false
}

// needsPushers reports whether a rule must check who has pushed to the pull request. A rule that accepts every user
// with write access need not, because only such users can push.
func needsPushers(rule settings.ApprovalRule, c Change) bool {
	return !c.Hypothetical && !AllowsAnyAuthor(rule)
}

func checkPullRequest(rule settings.ApprovalRule, c Change) (_ Decision, refused bool) {
	stranger := slices.IndexFunc(c.Pushers.Logins, func(login string) bool { return !namesAuthor(rule, login) })
	switch {
	case c.Fork:
		return needsReview("the pull request comes from a fork"), true
	case c.OtherBase != "":
		return needsReview("the pull request targets %s, from which no stack is applied", c.OtherBase), true
	case c.WithholdsSecrets:
		return needsReview("the server withholds this repository's secrets until a person approves"), true
	case len(c.Objectors) > 0:
		return needsReview("%s has requested changes", c.Objectors[0]), true
	case needsPushers(rule, c) && stranger >= 0:
		return needsReview("%q has pushed to the branch", c.Pushers.Logins[stranger]), true
	case len(c.Removed) > 0:
		return needsReview("the stack %s is deleted or renamed", c.Removed[0]), true
	}
	return Decision{}, false
}

func checkPlan(rule settings.ApprovalRule, s Stack, outputs []OutputChange) (_ Decision, refused bool) {
	switch {
	case s.Obstacle != "":
		return s.refuseFor(s.Obstacle), true
	case s.Outline == nil:
		return Decision{}, false
	case s.Outline.Obstacle != "":
		return s.needsReview(s.Outline.Obstacle), true
	}

	if !SelectsStack(rule, s.Key, s.Environment) && (s.Edited || len(s.Outline.Changes)+len(outputs) > 0) {
		return Decision{Outcome: v1.RuleNeedsReview, Stack: s.Key, Reason: "the change affects " + s.Key + ", which is not one of the rule's stacks"}, true
	}
	if excess := findWorstExcess(rule, s); excess != "" {
		return s.needsReview(excess), true
	}
	for _, o := range outputs {
		if excess := findOutputExcess(rule, o); excess != "" {
			return s.needsReview(excess), true
		}
	}
	if s.UnplannedDependent != "" {
		return s.needsReview("outputs change, and the dependent " + s.UnplannedDependent + " is not planned"), true
	}
	return Decision{}, false
}

// checkCode refuses an approval by rule if the change's edits may have effects that its plans do not show. Every stack
// in c must have a non-nil Outline.
func checkCode(rule settings.ApprovalRule, c Change) (_ Decision, refused bool) {
	if c.Code.Obstacle != "" {
		return needsReview("%s", c.Code.Obstacle), true
	}
	if excess := findUpdateExcess(rule, c.Code); excess != "" {
		return needsReview("%s", excess), true
	}
	for _, s := range c.Stacks {
		if s.Edited && s.Outline.HiddenEdit != "" {
			return s.needsReview(s.Outline.HiddenEdit), true
		}
		if excess := findStackExcess(rule, s.Outline); s.Edited && excess != "" {
			return s.needsReview(excess), true
		}
		if s.ReadsChangedOutputs && s.Outline.HiddenRead != "" {
			return s.needsReview("the changed outputs of another stack may change " + s.Outline.HiddenRead + ", which no plan shows"), true
		}
	}
	for _, name := range c.Code.Files {
		if !slices.ContainsFunc(c.Stacks, func(s Stack) bool { return s.Edited && slices.Contains(s.Outline.Files, name) }) {
			return needsReview("the pull request changes %s, which is not part of a planned stack", name), true
		}
	}
	for _, e := range c.Code.Edits {
		if !allowsCode(rule, e) {
			return needsReview("the pull request edits %s", e), true
		}
	}
	return Decision{}, false
}

// findUpdateExcess says which of the change's updates and Markdown files a rule does not accept, or returns "".
func findUpdateExcess(rule settings.ApprovalRule, code Code) string {
	if excess := findProviderExcess(rule, code.Providers); excess != "" {
		return excess
	}
	for _, e := range code.Edits {
		if e.Update != nil && findStepExcess(rule, e.Update.Step) != "" {
			return "the update of " + e.Block + " in " + e.File + " " + findStepExcess(rule, e.Update.Step)
		}
	}
	if len(code.Markdown) > 0 && !rule.Accepts(settings.Markdown) {
		return "the pull request changes " + code.Markdown[0] + ", and the rule does not accept markdown"
	}
	return ""
}

// findStackExcess is [findUpdateExcess] for what only a stack's plan can tell.
func findStackExcess(rule settings.ApprovalRule, o *Outline) string {
	if o.UnitEdit != "" && !rule.Accepts(settings.TerragruntInputs) {
		return "the pull request changes " + o.UnitEdit + ", and the rule does not accept terragrunt_inputs"
	}
	return cmp.Or(o.Unverified, findModuleExcess(rule, o.Modules))
}
