// Package shown records the changes that a pull request's job has shown, and compares a later plan
// with them (docs/reference/ci.md#reviews). A record is public, so it has digests of the published diff
// and of the code, but none from which a secret could be guessed.
package shown

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

// A Change outlines one item of a diff. The maps have a digest for each attribute or argument.
type Change struct {
	Address string `json:"address"`
	Kind    string `json:"kind"` // one of [review.Kinds]
	// Object, for a change that destroys an object, is a digest of the object's ID, if the review showed the ID.
	Object string            `json:"object,omitempty"`
	Values map[string]string `json:"values,omitempty"` // the new values; "" for an unknown one

	// Old has the values that the change overwrites, or the values of the object that it destroys. A masked value is
	// "". Old is nil if the old values are not recorded.
	Old map[string]string `json:"old,omitzero"`
	// Code has the code behind the values that the diff does not show. It is nil if that is not recorded.
	Code map[string]string `json:"code,omitzero"`

	// Retries is set if the change destroys a tainted or deposed object. It is the earlier change whose failure would
	// have left such an object.
	Retries *Change `json:"-"`

	// PrecedesUnreviewedEdit is set for a recorded change if its stack was edited afterwards without a review.
	PrecedesUnreviewedEdit bool `json:"-"`

	planned *facts // nil for a change that was read from a record
}

// facts describe the resource of a change in the current plan. They also apply to the reviewed change with the same
// address.
type facts struct {
	resourceType string
	readOnly     []string
	ignored      []string
	// arguments holds the source of every argument, with digests as in [Change.Code]; nil if the block is not traced.
	arguments    map[string]plan.Trace
	maskedObject string // if the diff hides part of the address: a salted digest of the real address and ID
}

// digestCode returns the digest of each argument's source code, by argument name, for [Change.Code].
func (f *facts) digestCode() map[string]string {
	if f.arguments == nil {
		return nil
	}
	code := map[string]string{}
	for name, trace := range f.arguments {
		code[name] = trace.Digest
	}
	return code
}

// IsLoss reports whether the change destroys an object.
func (c Change) IsLoss() bool { return c.Kind == "destroy" || c.Kind == "replace" }

func (c Change) String() string { return c.Kind + " " + c.Address }

func digest(texts ...string) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%q", texts)))
}

// Unreviewed compares the current changes, a result of [Outline], with the reviewed changes. It returns the destroys
// that no reviewed change showed as losses, and the remaining changes that differ from the reviewed ones as others.
func Unreviewed(reviewed, current []Change) (losses, others []Change) {
	byAddress := map[string][]Change{}
	for _, c := range reviewed {
		byAddress[c.Address] = append(byAddress[c.Address], c)
	}

	for _, now := range current {
		shown := byAddress[now.Address]
		isRetry := now.Retries != nil && slices.ContainsFunc(byAddress[now.Retries.Address], func(c Change) bool {
			return c.Kind == "replace" || c.Kind == now.Retries.Kind
		})
		switch {
		case now.IsLoss() && now.planned.maskedObject != "":
			losses = append(losses, now)
		case slices.ContainsFunc(shown, now.isCoveredBy):
		case now.IsLoss() && !isRetry && !slices.ContainsFunc(shown, now.hasLossOf):
			losses = append(losses, now)
		default:
			others = append(others, now)
		}
	}
	return losses, others
}

// hasLossOf reports whether c destroys the same object as the shown change, whatever replaces that object.
func (c Change) hasLossOf(shown Change) bool {
	c.Values = nil
	shown.Values = nil
	return c.isCoveredBy(shown)
}

func (c Change) isCoveredBy(shown Change) bool {
	if shown.Kind != c.Kind {
		return false
	}
	c.Old = selectComparable(c.Old, shown.Old)
	shown.Old = selectComparable(shown.Old, c.Old)
	c.Code = c.planned.digestCode()

	// The record of a reviewed plan has no digest of the stack's files, and a record of an earlier release has no
	// digest of the stack's code. Files and code count as unchanged as long as every edit of the stack has had its own
	// review.
	isReviewed := !shown.PrecedesUnreviewedEdit
	inputs := compare.Inputs{SameConfiguration: isReviewed, SameFiles: isReviewed}
	return compare.Uncovered(shown.asPlan(c.planned), c.asPlan(c.planned), inputs).Equal
}

// selectComparable returns a copy of the old values own, in which each value that is masked in other becomes "". It
// returns nil if either side has no recorded old values.
func selectComparable(own, other map[string]string) map[string]string {
	if own == nil || other == nil {
		return nil
	}
	selected := map[string]string{}
	for name, sum := range own {
		if otherSum, listed := other[name]; listed && otherSum == "" {
			sum = ""
		}
		selected[name] = sum
	}
	return selected
}

// asPlan returns a plan that contains only the change c, with digests in place of attribute values.
func (c Change) asPlan(resource *facts) *plan.Plan {
	before, after, unknown := map[string]any{}, map[string]any{}, map[string]any{}
	for name, sum := range c.Old {
		if _, isEdited := c.Values[name]; isEdited || c.Kind == "destroy" {
			before[name] = "old " + sum
		}
	}
	for name, sum := range c.Values {
		if sum == "" {
			unknown[name] = true
		} else {
			after[name] = sum
		}
	}
	if c.IsLoss() {
		before["id"] = c.Object
	}
	if _, isEdited := c.Values["id"]; !isEdited && c.IsLoss() {
		after["id"] = c.Object
	}

	change := plan.Change{Address: "shown.change", Type: resource.resourceType, Action: plan.Update, Before: before, After: after, AfterUnknown: unknown}
	switch c.Kind {
	case "create":
		change.Action, change.Actions = plan.Create, []string{"create"}
	case "replace":
		change.Action, change.Actions = plan.Replace, []string{"delete", "create"}
	case "destroy":
		change.Action, change.Actions = plan.Delete, []string{"delete"}
	}

	p := &plan.Plan{Changes: []plan.Change{change}}
	p.Supplement.ReadOnly = map[string][]string{change.Type: resource.readOnly}
	if c.Code != nil {
		block := plan.TracedBlock{Arguments: map[string]plan.Trace{}, Ignored: resource.ignored}
		for name, sum := range c.Code {
			block.Arguments[name] = plan.Trace{Digest: sum, ReadsFiles: resource.arguments[name].ReadsFiles}
		}
		p.Supplement.Blocks = map[string]plan.TracedBlock{change.Address: block}
	}
	return p
}

// AcceptCode returns the code that accepts exactly these losses of a stack, until it is applied beyond base.
func AcceptCode(key, base string, losses []Change) string {
	var lines []string
	for _, c := range losses {
		line := c.String() + " " + c.Object
		if c.planned != nil {
			line += c.planned.maskedObject
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return digest(key, base, strings.Join(lines, "\n"))
}
