package approvalrule

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
)

// This file keeps a rule to the changes that the pull request causes (docs/concepts/causes.md#approval-rules).

// Causes hold what rules need of a plan's [plan.Causes]. Their JSON is stored.
type Causes struct {
	Compared    bool `json:"compared,omitempty"`      // the base's plan was among the evidence
	BaseIsEmpty bool `json:"base_is_empty,omitempty"` // that plan has no changes

	Inherited map[string][]api.InheritedEdit `json:"inherited,omitempty"` // by address
	Outputs   []string                       `json:"outputs,omitempty"`   // the names of the inherited outputs
	// Deferred lists, by address, the attributes that are unknown only because a data source is read during the apply.
	Deferred map[string][]string `json:"deferred,omitempty"`

	ChangesOutputs bool `json:"changes_outputs,omitempty"`
}

// A BasePlan is the progress of the base branch's plan for one stack.
type BasePlan int

// The states of a [BasePlan]. Once the plan has been read, the stack's outline says so.
const (
	BaseAwaited  BasePlan = iota // it has not been read yet
	BaseFailed                   // it could not be made
	BaseNeedless                 // the stack's apply has been started
)

func describeCauses(p *plan.Plan) Causes {
	found := p.Flags.Causes
	if found == nil {
		found = &plan.Causes{}
	}
	causes := Causes{Compared: found.Compared, BaseIsEmpty: found.BaseIsEmpty}
	causes.ChangesOutputs = slices.ContainsFunc(p.Outputs, func(o plan.Output) bool { return o.Action != plan.NoOp })
	for _, name := range found.Outputs {
		causes.Outputs = append(causes.Outputs, p.Redact(name))
	}
	for i := range p.Changes {
		c := &p.Changes[i]
		address := p.RedactAddress(c.Address)
		if attributes := found.Deferred[c.Key()]; len(attributes) > 0 {
			causes.Deferred = appendAt(causes.Deferred, address, attributes)
		}
		// Only the base's plan tells whether a helper changes in every plan.
		mayRecur := found.Recurring[c.Key()] || !found.Compared && c.HelperTriggers() != nil && c.Has("create")
		if cause := p.CauseOf(c); cause != nil && len(cause.Edits) > 0 && !mayRecur {
			causes.Inherited = appendAt(causes.Inherited, address, cause.Edits)
		}
	}
	return causes
}

func appendAt[T any](lists map[string][]T, key string, items []T) map[string][]T {
	if lists == nil {
		lists = map[string][]T{}
	}
	lists[key] = append(lists[key], items...)
	return lists
}

// withoutDeferred returns a change without the edits that only a deferred data source makes unknown, and without the
// updates that have no other edits. Until the base's plan has confirmed them, [checkCauses] approves nothing.
func withoutDeferred(c Change) Change {
	c.Stacks = slices.Clone(c.Stacks)
	for i, s := range c.Stacks {
		if s.Outline == nil || len(s.Outline.Causes.Deferred) == 0 {
			continue
		}
		rest := *s.Outline
		rest.Changes = nil
		for _, change := range s.Outline.Changes {
			deferred := s.Outline.Causes.Deferred[change.Address]
			change.Values = slices.DeleteFunc(slices.Clone(change.Values), func(v Value) bool {
				at, err := plan.ParsePath(v.Path)
				return err == nil && v.Unknown && slices.Contains(deferred, at[0].Key)
			})
			if len(change.Values) > 0 || len(deferred) == 0 {
				rest.Changes = append(rest.Changes, change)
			}
		}
		c.Stacks[i].Outline = &rest
	}
	return c
}

// checkCauses refuses an approval by rule if a plan has an inherited edit that the rule does not allow as such. It leaves
// the decision open until the plans of the base are known. Every stack in c must have a non-nil Outline.
func checkCauses(rule settings.ApprovalRule, c Change) (_ Decision, refused bool) {
	var awaited []string
	for _, s := range c.Stacks {
		if reason := findInherited(rule, s); reason != "" {
			return s.needsReview(reason), true
		}
		switch {
		// An unapplied commit may have edited hidden code, such as a helper's provisioner. An empty plan of the base shows
		// that the branch's record only lags, as it does just after a merge.
		case !s.needsBase() && s.BaseUnapplied && !s.Outline.Causes.BaseIsEmpty && !allowsInherited(rule):
			return s.refuseFor(Pending), true
		case !s.needsBase() || c.WithoutBase:
		case s.Base == BaseFailed:
			return s.needsReview("the plan of the base branch has failed, so the causes of the changes are unknown"), true
		default:
			awaited = append(awaited, s.Key)
		}
	}
	return Decision{Outcome: v1.RuleUndecided, AwaitsBase: awaited}, len(awaited) > 0
}

// needsBase reports whether a rule cannot approve a stack before it has seen the plan of the base.
func (s Stack) needsBase() bool {
	o := s.Outline
	hasChanges := len(o.Changes)+len(o.Causes.Deferred) > 0 || o.Causes.ChangesOutputs
	updatesModule := s.Edited && o.Modules.Uncompared != ""
	return (hasChanges || updatesModule) && !o.Causes.Compared && s.Base != BaseNeedless
}

// allowsInherited reports whether an entry of a rule accepts inherited changes.
func allowsInherited(rule settings.ApprovalRule) bool {
	return slices.ContainsFunc(rule.Allow, func(a settings.Allowance) bool { return a.AllowInherited })
}

// findInherited names an inherited edit of a stack that the rule does not allow, or returns "".
func findInherited(rule settings.ApprovalRule, s Stack) string {
	tolerant := rule
	tolerant.Allow = slices.DeleteFunc(slices.Clone(rule.Allow), func(a settings.Allowance) bool { return !a.AllowInherited })
	allowsSome := false
	for _, change := range s.Outline.Changes {
		for _, e := range s.Outline.Causes.Inherited[change.Address] {
			part := change
			if e.Path != "" {
				part.Values = slices.DeleteFunc(slices.Clone(change.Values), func(v Value) bool { return v.Path != e.Path })
			} else if change.Action != plan.Create {
				part.Values = nil
			}
			if findExcess(tolerant, part, s.HidesValues) != "" {
				return describeInherited(change, e, s.HidesValues)
			}
			allowsSome = true
		}
	}
	// An output may follow an inherited change that the rule allows.
	if outputs := s.Outline.Causes.Outputs; len(outputs) > 0 && !allowsSome {
		return "the change of the output " + outputs[0] + " is inherited: the base branch would make it too"
	}
	return ""
}

func describeInherited(c ResourceChange, e api.InheritedEdit, hidesValues bool) string {
	subject := "the change of " + c.Address
	if at, err := plan.ParsePath(e.Path); err == nil {
		if hidesValues {
			at = at[:1]
		}
		subject = "the change of " + at.String() + " of " + c.Address
	}
	return subject + " is inherited: " + e.Origin.Describe()
}
